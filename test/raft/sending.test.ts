import t from 'tap';
import { PIPELINE_DELAY } from '../../src/raft/gathering.ts';
import { configurationOf, Solo } from './support/solo.ts';

/** Appends of this size do not wait. */
const LARGE = 256 * 1024;

/** A leader with one append in flight to each node, which has just left. */
function busy(raft = {}): Solo {
  const node = new Solo({ raft: { maxAppendBytes: 4 * LARGE, ...raft } }).lead().settle(2, 3);
  node.wait(PIPELINE_DELAY).propose().take();
  return node;
}

/** Whether new entries of these sizes leave for the disk while a batch is under way. */
function leavesAtOnce(entryBytes: number, count = 1): boolean {
  const node = busy({ gathers: true });
  node.entryBytes = entryBytes;
  for (let i = 0; i < count; i++) node.propose();
  return node.take().persists.length > 0;
}

t.test('entries gather only while they are less than 256 KB', async (t) => {
  t.same(
    [leavesAtOnce(LARGE - 1), leavesAtOnce(LARGE), leavesAtOnce(LARGE - 1, 2)],
    [false, true, true],
  );
});

t.test('a configuration does not gather, and the entries after it do', async (t) => {
  const node = busy({ gathers: true }).propose(configurationOf([1, 2, 3], [4]));
  t.equal(node.take().persists.length, 1);
  t.equal(node.propose().take().persists.length, 0);
});

t.test('a turn without entries does not delay the next batch', async (t) => {
  const node = busy({ gathers: true });
  node.wait(PIPELINE_DELAY).take();
  t.equal(node.propose().take().persists.length, 1);
});

t.test('an append waits for the previous answer only if it is less than 256 KB', async (t) => {
  for (const [bytes, recipients] of [
    [LARGE - 1, []],
    [LARGE, [2, 3]],
  ]) {
    const node = busy();
    node.entryBytes = bytes;
    t.same(node.propose().recipients('append'), recipients);
  }
});

t.test('a heartbeat goes ahead of a large probe, and of no other append', async (t) => {
  const node = busy();
  node.entryBytes = LARGE;
  t.same(node.propose().recipients('heartbeat'), []);
  node.acknowledged(2, 2, 3).raft.peerReachable(2);
  t.same(
    node.messages().map(({ kind }) => kind),
    ['heartbeat', 'append'],
  );
});

t.test('a node whose clients wait gets each append at once, also when it is overdue', async (t) => {
  const node = busy();
  node.wait(1).acknowledged(2, 2, 3).acknowledged(3, 2, 3).propose().take();
  node.step({ kind: 'commit-request', from: 3, to: 1, term: 2 });
  t.same(node.propose().recipients('append'), [3]);
  t.same(node.wait(PIPELINE_DELAY).recipients('append'), [2]);
  t.same(node.wait(10).propose().recipients('append'), [3]);
});

t.test(
  'a wait for all nodes does not hurry the appends of those that are needed anyway',
  async (t) => {
    const node = busy().propose();
    node.raft.expedite();
    t.same(node.recipients('append'), []);
  },
);

t.test('appends to a distant majority do not wait for answers', async (t) => {
  const node = new Solo({ raft: { gathers: true } }).lead().settle(2, 3).wait(PIPELINE_DELAY);
  node.propose().persist().wait(20).settle(2, 3).wait(5).take();
  // The next choice of spares has seen no answer, and keeps the round trip.
  node.wait(25).take();
  t.ok(node.propose().recipients('append').includes(2));
  t.ok(node.propose().recipients('append').includes(2));
});

t.test('a majority is not taken for distant because no answer was timed', async (t) => {
  const node = new Solo({ raft: { gathers: true } }).lead().settle(2, 3).wait(25);
  node.propose().take();
  t.same(node.propose().take().persists, []);
});
