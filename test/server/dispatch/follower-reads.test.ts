import t from 'tap';
import { NO_SCRIPT } from '../../../src/commands/scripting/eval.ts';
import { Args } from '../../../src/resp/args.ts';
import { ErrorReply } from '../../../src/resp/reply.ts';
import { FollowerReads } from '../../../src/server/dispatch/follower-reads.ts';
import { Ledger } from '../../../src/slots/commit/ledger.ts';

const SYNTAX = new ErrorReply('ERR syntax error');
const READ = { kind: 'read' };
const SCRIPT = { kind: 'write', runsOthers: true };
/** A follower that has applied entry 10, serves all but slot 0, and has a lock on slot 2. */
const USUAL = {
  command: READ,
  slot: 1,
  request: 'key',
  proven: 8,
  needsEntry: false,
  rights: null,
  pending: 0,
  lastWrite: 10,
  reply: 'value',
};

/** Starts a read. `said` has what its client is told, or that it waits. */
function started(method: 'readStale' | 'readConfirmed', changes = {}) {
  const given = { ...USUAL, ...changes };
  const said: unknown[] = [];
  const nothing = () => {};
  const read = { index: 0, isRestricted: false };
  const steps: string[] = [];
  const step = (name) => () => steps.push(name);
  const reads = {
    prepareStale: step('prepared as stale'),
    prepareOnFollower: step('given a barrier'),
    wait: () => said.push('waits'),
    runner: { tentatively: (run) => run() },
    runStale: (_command, _request, _session, isRestricted) => {
      read.isRestricted = isRestricted;
      return given.reply;
    },
  };
  const large = { reply: (...args) => said.push(args.at(-1)) };
  const host = {
    reads,
    statistics: {
      observer: { refuse: step('refused'), enterNow: step('entered'), leave: step('left'), large },
    },
    staleness: { provenIndex: () => given.proven, refusal: 'MASTERDOWN' },
    access: { rights: () => given.rights },
  };
  const tasks = {
    pending: () => read,
    parse: () => given.request,
    needsEntry: () => given.needsEntry,
  };
  const session = {
    pending: given.pending,
    lastWrite: given.lastWrite,
    replies: { enqueue: step('queued'), addRead: step('a read') },
    reply: (reply) => said.push(reply),
    finish: (_, reply) => said.push(reply),
  };
  const ledger = new Ledger(nothing);
  if (given.isLocked) ledger.lock({ id: 't', slots: [2], isShared: false, index: 8 });
  const keyspace = { slots: { serves: (slot) => slot > 0 }, crossGroup: { ledger } };
  const task = { command: given.command, slot: given.slot, args: Args.of(['GET', 'key']) };
  const follower = new FollowerReads(host, tasks);
  if (method === 'readConfirmed') follower.readConfirmed(session, task);
  else if (!follower.readStale({ applied: 10, keyspace }, session, task))
    said.push('for the leader');
  return { said, read, steps };
}

const stale = (changes) => started('readStale', changes).said.join();

t.test('a confirmed read waits, unless its arguments are wrong', async (t) => {
  t.same(started('readConfirmed').said, ['waits']);
  t.same(started('readConfirmed', { request: SYNTAX }).said, [SYNTAX]);
  t.same(started('readStale', { request: SYNTAX }).said, [SYNTAX]);
});

t.test('a stale read runs at once only behind all that its client has sent and seen', async (t) => {
  t.same([{}, { pending: 1 }, { lastWrite: 11 }].map(stale), ['value', 'waits', 'waits']);
});

t.test('a slot of another group, or a read that needs an entry, is for the leader', async (t) => {
  t.same([{ slot: 0 }, { needsEntry: true }, { slot: -1 }].map(stale), [
    'for the leader',
    'for the leader',
    'value',
  ]);
});

t.test('beyond the bound a read is refused, and a script that may write goes on', async (t) => {
  t.same(
    [READ, SCRIPT].map((command) => stale({ proven: null, command })),
    ['MASTERDOWN', 'for the leader'],
  );
});

t.test('an old lock stops the reads of its slot, and every script', async (t) => {
  const locked = [{ slot: 2 }, { command: SCRIPT }, {}].map((changes) =>
    stale({ isLocked: true, ...changes }),
  );
  t.same(locked, ['for the leader', 'for the leader', 'value']);
});

t.test('only a script that may write is passed on when it cannot run here', async (t) => {
  t.equal(stale({ command: SCRIPT }), 'value');
  t.equal(stale({ command: SCRIPT, reply: NO_SCRIPT }), 'for the leader');
  t.same(started('readStale', { reply: NO_SCRIPT }).said, [NO_SCRIPT]);
});

t.test("a script is checked against its user's rights, if those are limited", async (t) => {
  const cases = [{ command: SCRIPT, rights: {} }, { command: SCRIPT }, { rights: {} }];
  t.same(
    cases.map((changes) => started('readStale', changes).read.isRestricted),
    [true, false, false],
  );
});

t.test('a waiting read has its place among the replies, and all that it waits for', async (t) => {
  const confirmed = started('readConfirmed');
  t.same(confirmed.steps, ['queued', 'given a barrier', 'a read']);
  t.match(`${confirmed.read.sent}`, /GET.*key/s, 'the leader may have to run it');
  const { steps, read } = started('readStale', { pending: 1, command: SCRIPT, rights: {} });
  t.same(steps, ['prepared as stale', 'queued', 'a read']);
  t.same(read, { index: 8, isRestricted: true, request: 'key' });
});

t.test('a read that ends at once is counted', async (t) => {
  t.same(started('readStale').steps, ['entered', 'left']);
  t.same(started('readStale', { proven: null }).steps, ['refused']);
  t.same(started('readConfirmed', { request: SYNTAX }).steps, ['queued', 'refused']);
});
