import t from 'tap';
import { EXEC_WRITE } from '../../../../src/commands/transactions/exec.ts';
import { ABORTED, AGAIN } from '../../../../src/features/sharding/cross-group/result.ts';
import { Batch } from '../../../../src/features/sharding/pipelines/batch.ts';
import { ErrorReply } from '../../../../src/resp/reply.ts';
import { NO_TOUCH } from '../../../../src/server/session/observation.ts';
import { SlotView } from '../../../../src/slots/slot-view.ts';
import { stateWith } from '../../../slots/fixture.ts';
import {
  newSession,
  nodeWith,
  queued,
  RANGES,
  READS,
  scriptTransactions,
  stretchOf,
  WRITES,
} from './fixture.ts';

const DONE = { kind: 'done', replies: [] };
const IN_ONE_GROUP = ['GET c', 'INCR c', 'GET g', 'INCR g'];

/** A batch that has made its first step. */
function started(lines, { isPersistent = false, view, session } = {}) {
  const node = nodeWith(view);
  const batch = new Batch(node.parts, [stretchOf(queued(lines, session))]);
  const results = [];
  batch.run(isPersistent, (result) => results.push(result));
  const [{ steps, done }] = node.runs;
  /** Returns the next step, or the result. */
  const next = (result?) => {
    const step = steps.next(result);
    if (step.done) done(step.value);
    return step.value;
  };
  return { ...node, batch, results, next, first: next() };
}

t.test('a read gets one round, unless it is persistent', async (t) => {
  scriptTransactions(t);
  const firsts = [started(READS), started(READS, { isPersistent: true }), started(WRITES)];
  t.same(
    firsts.map(({ first }) => first),
    ['read once', 'prepare', 'prepare'],
  );
});

t.test('only an attempt that has had no effect is repeated, and at most twice', async (t) => {
  scriptTransactions(t);
  for (const result of [DONE, { kind: 'unanswered' }, { kind: 'failed' }]) {
    const { next, results } = started(WRITES);
    t.same([next(), next(result), results], ['decide', result, [result]]);
  }
  const { next, parts } = started(WRITES);
  t.same(
    [next(AGAIN), next(AGAIN), next(AGAIN), parts.counters.retries],
    ['prepare', 'prepare', AGAIN, 2],
  );
});

t.test('a batch that is given up never decides, tries again or answers', async (t) => {
  scriptTransactions(t);
  for (const [answer, end] of [
    [undefined, { kind: 'failed', error: ABORTED }],
    [AGAIN, AGAIN],
  ]) {
    const { batch, next, results } = started(WRITES);
    t.same([batch.giveUp(), next(answer), results], [true, end, []]);
  }
});

t.test('a write cannot be given up while it is being decided, and a read always can', async (t) => {
  scriptTransactions(t);
  for (const lines of [WRITES, IN_ONE_GROUP]) {
    const { batch, next } = started(lines);
    t.same([next(), batch.giveUp()], ['decide', false]);
    t.same([next(AGAIN), batch.giveUp()], ['prepare', true]);
  }
  const read = started(READS, { isPersistent: true });
  t.same([read.next(), read.batch.giveUp()], ['decide', true]);
});

t.test("a write across groups is decided in the node's own group, if that has slots", async (t) => {
  const transactions = scriptTransactions(t);
  const elsewhere = ['INCR a', 'INCR c', 'INCR a', 'INCR c'];
  const view = new SlotView(stateWith({ ranges: RANGES.slice(1) }));
  const homeOf = (lines, options?) => [
    started(lines, options).batch.takesLocks,
    transactions.at(-1).transaction.needs.home,
  ];
  t.same(homeOf(elsewhere), [true, 'b']);
  t.same(homeOf(elsewhere, { view }), [true, undefined]);
  t.same(
    homeOf([...elsewhere, 'PUBLISH a 1'], { view }),
    [true, 'b'],
    'a message is published there',
  );
  for (const lines of [READS, IN_ONE_GROUP]) t.same(homeOf(lines), [false, undefined]);
});

t.test('the commit goes on without its client, unless it needs the modes of that', async (t) => {
  const transactions = scriptTransactions(t);
  started(WRITES);
  started(WRITES, { session: newSession({ tracking: {} }) });
  started(WRITES.map((line) => [line, { observation: NO_TOUCH }]));
  t.same(
    transactions.map(({ transaction }) => transaction.detach !== null),
    [true, false, false],
  );
});

t.test('each command of each client gets the replies of its own operations', async (t) => {
  const transactions = scriptTransactions(t);
  const { parts, runs, log } = nodeWith();
  const lines = ['INCRBY a x', `${EXEC_WRITE} 0 0 2 INCR a 0 2 DECR b`, ...WRITES];
  const batch = new Batch(parts, [stretchOf(queued(lines)), stretchOf(queued(WRITES))]);
  batch.run(false, () => {});
  runs[0].steps.next();
  const { operations } = transactions[0].work;
  t.same(
    operations.map(({ args }) => args.strings().join(' ')),
    ['INCR a', 'DECR b', ...WRITES, ...WRITES],
  );
  batch.answer([...operations.keys()]);
  t.match(log.shift(), ['INCRBY a x', { text: /not an integer/ }]);
  t.same(
    log.map(([, reply]) => reply),
    [[0, 1], 2, 3, 4, 5, 6, 7, 8, 9],
  );
  t.same(parts.counters, { reads: 0, writes: 1, retries: 0, failures: 0 });
});

t.test('one error stands for all replies, but for errors in arguments', async (t) => {
  scriptTransactions(t);
  const { batch, parts, log } = started([...READS, 'LINDEX a x', 'GETRANGE a x y']);
  const error = new ErrorReply('TIMEOUT silence');
  batch.answer(error);
  t.same([log[0][1] === error, log.at(-1)[1] === error], [true, false]);
  t.same(parts.counters, { reads: 1, writes: 0, retries: 0, failures: 1 });
});

t.test('a batch within one group is not counted as one across groups', async (t) => {
  scriptTransactions(t);
  const { batch, parts } = started(IN_ONE_GROUP);
  batch.answer([1, 2, 3, 4]);
  t.equal(parts.counters.writes, 0);
});

t.test('a standalone node counts the commands that it does not run itself', async (t) => {
  scriptTransactions(t);
  const counted = (lines, isLeader, session?) => {
    const { batch, parts, observed } = started(lines, { session });
    parts.host.node.replica.isLeader = isLeader;
    batch.answer(lines.map(() => 1));
    return observed.map(([name]) => name).join(' ');
  };
  const reads = ['GET a', 'TTL b', 'STRLEN c', 'MGET a b'];
  t.equal(counted(reads, false), 'get ttl strlen mget');
  t.equal(counted(reads, true), 'get strlen');
  t.equal(counted([...reads, 'DECR b'], false), 'get strlen');
  t.equal(counted(READS, false, newSession({ mode: { crossesGroups: true } })), '');
});

t.test('slot 0 of another group is counted like any other', async (t) => {
  scriptTransactions(t);
  const view = new SlotView(stateWith({ ranges: RANGES.slice(1) }));
  const { batch, observed } = started([...WRITES, ['DECR zero', { slot: 0 }]], { view });
  batch.answer([1, 1, 1, 1, 1]);
  t.same(observed.at(-1), ['decr', false]);
});
