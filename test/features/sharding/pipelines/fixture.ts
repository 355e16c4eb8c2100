import { slotOfCommand } from '../../../../src/commands/slots/slot-of.ts';
import { Transaction } from '../../../../src/features/sharding/cross-group/transaction.ts';
import { firstStretch } from '../../../../src/features/sharding/pipelines/stretch.ts';
import { ProxiedCommand } from '../../../../src/server/proxy/client-queue.ts';
import { SlotView } from '../../../../src/slots/slot-view.ts';
import { pendingOf, TABLE } from '../../../server/proxy/commands.ts';
import { held, stateWith } from '../../../slots/fixture.ts';

/** The keys `a`, `b` and `c` are in the groups of their names, `g` is in `c` too, and `x` in none. */
export const RANGES = [held('b', 0, 5460), held('c', 5461, 10922), held('a', 10923, 16000)];
/** The map of a node in group `b`. */
export const VIEW = new SlotView(stateWith({ ranges: RANGES }));
/** The fewest commands for which a transaction, or a read, saves enough round trips. */
export const WRITES = ['INCR a', 'INCR b', 'INCR c', 'INCR a'];
export const READS = ['GET a', 'GET b', 'GET c'];

let sessions = 0;

/** A client of the standalone port. */
export function newSession(fields = {}) {
  const usual = { tracking: null, mode: { isStandalone: true, crossesGroups: true } };
  return { id: ++sessions, transport: { kind: 'socket' }, ...usual, ...fields };
}

/** Puts a client's commands into its queue. A pair has a line, and what differs in its pending reply. */
export function queued(lines, session = newSession()) {
  for (const [line, fields] of lines.map((one) => [one].flat())) {
    const usual = { user: 'default', protocol: 2, observation: 0, rulesVersion: 0 };
    const { pending, args, body } = pendingOf(session, line, { ...usual, ...fields });
    pending.slot ??= slotOfCommand(TABLE, pending.command, args, VIEW, 0);
    const command = new ProxiedCommand(pending, body, 0);
    command.queue.wait(command);
  }
  return session.proxied;
}

export function stretchOf({ waiting }, isReachable = () => true) {
  return firstStretch({ table: TABLE, view: VIEW, isReachable }, waiting);
}

/** What batches need of their node. `runs` has the flows that they start, and `log` their effects. */
export function nodeWith(view = VIEW) {
  const [runs, log, observed, tracked] = [[], [], [], []];
  const clock = { now: 0, touches: 0 };
  const proxy = {
    handOver: (commands) => commands[0].queue.waiting.splice(0, commands.length),
    finish: ({ pending }, reply) => log.push([pending.line, reply]),
    sendSingly: ([{ pending }]) => log.push(`singly from ${pending.line}`),
  };
  const host = {
    table: TABLE,
    now: () => clock.now,
    touch: () => clock.touches++,
    events: { tick: new Set() },
    node: { level: 4, replica: { isLeader: false } },
    proxy,
    pubsub: { tracking: { hasReadElsewhere: ({ line }) => tracked.push(line) } },
    statistics: {
      observer: { ranElsewhere: ({ name }, _, hasFailed) => observed.push([name, hasFailed]) },
    },
  };
  const parts = {
    host,
    cluster: { view, electionTimeout: 100 },
    sessions: { isReachable: () => true },
    counters: { reads: 0, writes: 0, retries: 0, failures: 0 },
    caller: { run: (steps, principal, done) => runs.push({ steps, principal, done }) },
  };
  return { parts, runs, log, observed, tracked, clock };
}

/**
 * Until the test ends, a transaction yields `prepare` and then `decide`, and ends with the result that it
 * is sent; one round of a read yields `read once`. Returns the transactions and their work.
 */
export function scriptTransactions(t) {
  const started = [];
  t.capture(Transaction.prototype, 'run', function* (work, complete) {
    started.push({ transaction: this, work });
    const early = yield 'prepare';
    const part = early ?? complete({});
    return 'kind' in part ? part : yield 'decide';
  });
  t.capture(Transaction.prototype, 'readOnce', function* (work) {
    started.push({ transaction: this, work });
    return yield 'read once';
  });
  return started;
}
