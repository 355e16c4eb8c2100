import t from 'tap';
import { AGAIN } from '../../../../src/features/sharding/cross-group/result.ts';
import { Batches } from '../../../../src/features/sharding/pipelines/batches.ts';
import { MAX_BYTES, MAX_OPERATIONS } from '../../../../src/features/sharding/pipelines/stretch.ts';
import {
  newSession,
  nodeWith,
  queued,
  READS,
  scriptTransactions,
  VIEW,
  WRITES,
} from './fixture.ts';

const FAILED = { kind: 'failed' };
/** Writes to the same groups as {@link WRITES}, in other slots. */
const OTHER_WRITES = ['INCR d', 'INCR f', 'INCR g', 'INCR d'];
const LONG_READS = [...READS, ...READS, ...READS];

function node(store = {}) {
  const base = nodeWith();
  const batches = new Batches(base.parts, { view: VIEW, isApart: false, ...store });
  /** Clients send these pipelines in one turn. Returns how many batches start at its end. */
  const turn = (...pipelines) => {
    const before = base.runs.length;
    for (const one of pipelines)
      if (!batches.take(Array.isArray(one) ? queued(one) : one)) throw new Error('no stretch');
    batches.flush();
    return base.runs.length - before;
  };
  /** Returns the effects of a tick after this time. */
  const pass = (time) => {
    base.clock.now += time;
    for (const tick of base.parts.host.events.tick) tick();
    return base.log.splice(0);
  };
  return { ...base, batches, turn, pass };
}

const asUser = (user, lines) => lines.map((line) => [line, { user }]);

t.test(
  'only a socket that may cross groups gets batches, in a linked group of level 4',
  async (t) => {
    const takes = ({ batches }, session = {}, lines = WRITES) =>
      batches.take(queued(lines, newSession(session)));
    t.ok(takes(node()));
    t.notOk(takes(node(), {}, ['INCR a', 'INCR a']), 'without a saving');
    for (const session of [{ mode: {} }, { transport: { kind: 'proxy' } }])
      t.notOk(takes(node(), session));
    for (const store of [{ view: null }, { isApart: true }]) t.notOk(takes(node(store)));
    const older = node();
    older.parts.host.node.level = 3;
    t.notOk(takes(older));
  },
);

t.test('the stretches of a turn share a batch, and ask for the end of the turn once', async (t) => {
  const { turn, runs, clock } = node();
  t.same([turn(WRITES, WRITES), clock.touches], [1, 1]);
  runs[0].done(FAILED);
  t.equal(clock.touches, 1, 'nothing waits for its end');
});

t.test('the stretches of two users never share a batch, and each runs as its own', async (t) => {
  const { turn, runs, log } = node();
  turn(asUser('one', READS), asUser('other', READS.toReversed()), asUser('one', READS));
  t.same(
    runs.map(({ principal }) => principal.user),
    ['one', 'other'],
  );
  runs[1].done({ kind: 'done', replies: [3, 2, 1] });
  t.same(log, [
    ['GET c', 3],
    ['GET b', 2],
    ['GET a', 1],
  ]);
});

t.test('a batch has at most so many operations and bytes', async (t) => {
  const withKeys = (count) => [...READS, `MGET${' a'.repeat(count - READS.length)}`];
  const half = MAX_OPERATIONS / 2;
  t.same(
    [0, 1].map((excess) => node().turn(withKeys(half), withKeys(half + excess))),
    [1, 2],
  );
  const withBytes = (bytes) => {
    const queue = queued(READS);
    const [first, ...rest] = queue.waiting;
    first.body = Buffer.concat(
      [first.body],
      bytes - rest.reduce((sum, { body }) => sum + body.length, 0),
    );
    return queue;
  };
  t.same(
    [0, 1].map((excess) =>
      node().turn(withBytes(MAX_BYTES / 2), withBytes(MAX_BYTES / 2 + excess)),
    ),
    [1, 2],
  );
});

t.test('a stretch waits while a running batch locks one of its slots', async (t) => {
  const { turn, runs } = node();
  t.same([turn(WRITES), turn(OTHER_WRITES), turn(READS), turn()], [1, 1, 0, 0]);
  runs[0].done(FAILED);
  t.same([turn(), turn(WRITES), turn(OTHER_WRITES)], [1, 1, 0]);
});

t.test(
  'reads lock nothing, a message has no slot, and slot 0 is locked like any other',
  async (t) => {
    const reading = node();
    t.equal(reading.turn(READS), 1);
    reading.runs[0].done(FAILED);
    t.same([reading.turn(READS), reading.turn(WRITES)], [1, 1]);
    for (const [shared, started] of [
      ['PUBLISH a 1', 1],
      [['INCR zero', { slot: 0 }], 0],
    ]) {
      const { turn } = node();
      t.same([turn([...WRITES, shared]), turn([...OTHER_WRITES, shared])], [1, started]);
    }
  },
);

t.test('a waiting stretch is not overtaken on its slots', async (t) => {
  const { turn, runs } = node();
  t.same([turn(WRITES), turn([...OTHER_WRITES, 'INCR a']), turn(OTHER_WRITES)], [1, 0, 0]);
  runs[0].done(FAILED);
  t.equal(turn(), 1);
});

t.test(
  'a batch that may have had an effect is answered, and any other is sent singly',
  async (t) => {
    const after = (result) => {
      const { turn, runs, log } = node();
      turn([...WRITES, ...WRITES, ...WRITES]);
      runs[0].done(result);
      return [runs.length, log[0]];
    };
    t.same(after({ kind: 'done', replies: [7] }), [1, ['INCR a', 7]]);
    t.same(after({ kind: 'unanswered', error: 'unknown' }), [1, ['INCR a', 'unknown']]);
    for (const result of [FAILED, AGAIN]) t.same(after(result), [1, 'singly from INCR a']);
  },
);

t.test(
  'a long read persists if it is alone, or once the round of its batch has met a change',
  async (t) => {
    scriptTransactions(t);
    const firstStep = ({ steps }) => steps.next().value;
    const alone = (lines) => {
      const { turn, runs } = node();
      turn(lines);
      return firstStep(runs[0]);
    };
    t.same([alone(LONG_READS), alone(LONG_READS.slice(1))], ['prepare', 'read once']);
    const { turn, runs, log } = node();
    turn(LONG_READS, READS.toReversed());
    runs[0].done(AGAIN);
    t.same([runs.map(firstStep), log.splice(0)], [['read once', 'prepare'], ['singly from GET c']]);
    runs[1].done(AGAIN);
    t.same([runs.length, log], [2, ['singly from GET a']]);
  },
);

t.test('long reads that have failed for another cause are sent singly', async (t) => {
  const { turn, runs, log } = node();
  turn(LONG_READS, LONG_READS);
  runs[0].done(FAILED);
  t.same([runs.length, log.length], [1, 2]);
});

t.test('long writes that have met a lock are sent singly', async (t) => {
  const { turn, runs, log } = node();
  turn([...LONG_READS, 'INCR a'], [...LONG_READS, 'INCR a']);
  runs[0].done(AGAIN);
  t.same([runs.length, log.length], [1, 2]);
});

t.test(
  'a batch is given up after an election timeout, and its late result is ignored',
  async (t) => {
    const { turn, pass, runs } = node();
    t.same([turn(WRITES), turn(READS)], [1, 0]);
    t.same([pass(100), pass(1)], [[], ['singly from INCR a']]);
    runs[0].done({ kind: 'done', replies: [] });
    t.same([pass(0), turn()], [[], 1]);
  },
);

t.test(
  'a batch that is being decided stays, and those behind it go singly after their own timeout',
  async (t) => {
    scriptTransactions(t);
    const { turn, pass, runs } = node();
    turn(WRITES);
    t.same([runs[0].steps.next().value, runs[0].steps.next().value], ['prepare', 'decide']);
    turn(READS);
    pass(1);
    turn(READS.toReversed());
    t.same([pass(100), pass(1), pass(1)], [['singly from GET a'], ['singly from GET c'], []]);
  },
);

t.test('a stretch goes on waiting while the batches before it end in time', async (t) => {
  const { turn, pass, runs } = node();
  turn(WRITES, asUser('second', WRITES), asUser('third', WRITES));
  pass(50);
  runs[0].done({ kind: 'done', replies: [] });
  t.same([turn(), pass(0).length, pass(100)], [1, WRITES.length, []]);
});

t.test('long reads that share a batch get one round together', async (t) => {
  scriptTransactions(t);
  const { turn, runs } = node();
  turn(LONG_READS, LONG_READS);
  t.equal(runs[0].steps.next().value, 'read once');
});

t.test('the commands of a batch leave their queue, and count as run when it is done', async (t) => {
  const { turn, runs, tracked, parts, clock } = node();
  const queue = Object.assign(queued(READS), { failedBatches: 2 });
  turn(queue);
  t.same(queue.waiting, [], 'or they would also be sent singly');
  runs[0].done({ kind: 'done', replies: [1, 2, 3] });
  t.same([tracked, queue.failedBatches, parts.counters.retries], [READS, 0, 0]);
  turn(READS);
  runs[1].done(FAILED);
  t.same([parts.counters.retries, clock.touches], [1, 2]);
});
