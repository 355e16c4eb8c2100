import t from 'tap';
import { closedError, GroupCommit } from '../../../raftlog/group/commit.ts';
import { FaultyFiles, systemError } from '../../support/faulty-files.ts';

const CLOSED = closedError('/log');

/** The queue of one file, whose batches take 100 bytes each. */
function queueOf(fsync = true) {
  const files = new FaultyFiles();
  const seen: string[] = [];
  const clock = { now: 0, syncs: [] };
  const commit = new GroupCommit({
    file: files.open('/log', { create: true }),
    path: '/log',
    identity: 7,
    end: 0,
    allocated: 0,
    preallocate: 0,
    fsync,
    microseconds: () => clock.now,
    synced: (took) => clock.syncs.push(took),
    written: () => {},
    durable: () => seen.push('durable'),
  });
  const push = (first: number, truncates = false): void => {
    const body = { pieces: [Buffer.alloc(36)], bytes: 36, hardState: { term: 1, vote: 0 } };
    const done = (error) => seen.push(`${first} ${error?.code ?? 'ok'}`);
    commit.push({ ...body, first, count: 1, truncates, chain: 0, done });
  };
  return {
    files,
    commit,
    clock,
    push,
    note: (text) => () => seen.push(text),
    taken: () => seen.splice(0),
  };
}

t.test('once fsync is switched on, a batch waits for its sync', async (t) => {
  const { files, commit, clock, push, taken } = queueOf(false);
  push(1);
  t.same([taken(), commit.durableEnd], [['durable', '1 ok'], 0]);
  commit.setFsync(true);
  push(2);
  clock.now = 30;
  t.same([taken(), commit.syncingFor], [[], 30]);
  files.completeSyncs();
  t.same([taken(), commit.durableEnd], [['durable', '2 ok'], 200]);
  t.same([commit.syncingFor, clock.syncs], [0, [30]]);
});

t.test('the lowest truncation among the waiting batches is known', async (t) => {
  const { commit, push } = queueOf();
  push(8);
  push(9);
  t.equal(commit.truncatesFrom, Infinity);
  push(5, true);
  push(6, true);
  t.equal(commit.truncatesFrom, 5);
});

t.test('a held queue is drained only after its release, and says so once', async (t) => {
  const { commit, push, note, taken } = queueOf(false);
  commit.hold(note('held'));
  commit.whenDrained(note('drained'));
  push(1);
  t.same(taken(), ['held']);
  commit.release();
  t.same(taken(), ['durable', '1 ok', 'drained']);
  commit.release();
  t.same(taken(), []);
});

t.test('a hold that is released while a sync runs never begins', async (t) => {
  const { files, commit, push, note, taken } = queueOf();
  push(1);
  commit.hold(note('held'));
  commit.release();
  files.completeSyncs();
  t.same(taken(), ['durable', '1 ok']);
});

t.test('an abandoned queue fails each batch once, and makes nothing durable', async (t) => {
  const { files, commit, push, taken } = queueOf();
  push(1);
  push(2);
  commit.abandon(CLOSED);
  commit.abandon(closedError('/other'));
  commit.giveUpQueue(CLOSED);
  files.completeSyncs();
  push(3);
  t.same(taken(), ['1 RAFTLOG_CLOSED', '2 RAFTLOG_CLOSED']);
  t.same([commit.failure === CLOSED, commit.end, commit.durableEnd], [true, 100, 0]);
});

t.test('a failure drains a queue that is held, and ends the wait for space', async (t) => {
  const { files, commit, push, note, taken } = queueOf();
  files.space = 0;
  push(1);
  commit.hold(() => {});
  commit.whenDrained(note('drained'));
  commit.abandon(CLOSED);
  t.same([taken(), commit.full], [['1 RAFTLOG_CLOSED', 'drained'], null]);
});

t.test('the disk counts as full until all that waited is written', async (t) => {
  const { files, commit, push } = queueOf();
  files.space = 0;
  push(1);
  push(2);
  const { full } = commit;
  files.space = 200;
  commit.retry();
  t.equal(commit.full, full);
  files.completeSyncs();
  t.equal(commit.full, null);
});

t.test('batches that were given up are never written', async (t) => {
  const { files, commit, push, taken } = queueOf();
  files.space = 0;
  push(1);
  commit.giveUpQueue(commit.full);
  files.space = 200;
  commit.retry();
  t.same([taken(), commit.end, commit.queuedEnd], [['1 RAFTLOG_FULL'], 0, 0]);
});

t.test('a settled file is durable, unless its tail cannot be cut off', async (t) => {
  const { files, commit, push } = queueOf(false);
  const results = [];
  const settle = () => commit.settleFile((error) => results.push(error?.code ?? 'ok'));
  files.failTruncate = systemError('EIO', 'truncate');
  push(1);
  settle();
  files.completeSyncs();
  t.same([results, commit.durableEnd], [['ok'], 100]);
  commit.file.write([Buffer.alloc(1)], 100);
  settle();
  t.same(results, ['ok', 'RAFTLOG_FAILED']);
});
