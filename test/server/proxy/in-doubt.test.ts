import t from 'tap';
import { InDoubt, judge } from '../../../src/server/proxy/in-doubt.ts';
import { proxied } from './commands.ts';

const session = () => ({ outcomeHold: 0 });
const write = (client, fate = 'unseen', isTraced = true) =>
  proxied(client, 'INCR a', { fate, isTraced });

t.test('a write is sent again only if the log proves that it has not run', async (t) => {
  const verdict = (fate, isTraced = true, isFenced = true) =>
    judge([write({}, fate, isTraced)], isFenced)[0];
  t.same(
    ['unseen', 'ended', 'parked', 'unknown'].map((fate) => verdict(fate)),
    ['resend', 'answer', 'blocked', 'unknown'],
  );
  t.same([verdict('unseen', false), verdict('unseen', true, false)], ['unknown', 'unknown']);
});

t.test(
  'nothing is repeated behind a later write that may have run, except a message',
  async (t) => {
    const before = (fate) => {
      const client = {};
      const reads = [proxied(client, 'GET a'), proxied(client, 'GET a', { fate: 'ended' })];
      const message = proxied(client, 'PUBLISH a 1', { isWrite: false });
      return judge([...reads, message, write(client), write(client, fate)], true).slice(0, -1);
    };
    t.same(before('unseen'), ['resend', 'answer', 'resend', 'resend']);
    for (const fate of ['ended', 'unknown'])
      t.same(before(fate), ['unknown', 'answer', 'resend', 'refused']);
  },
);

/** Commands that went to the leader of term 2 at time 100. `taken` returns the events since its last call. */
function doubting(commands, limits = {}) {
  const events: string[] = [];
  const hold = { hasEnded: true };
  const inDoubt = new InDoubt({
    decided: (_, verdict) => events.push(verdict),
    expired: () => events.push('expired'),
    changed: () => events.push('changed'),
    holdHasEnded: () => hold.hasEnded,
  });
  for (const command of commands) {
    command.queue.term = 2;
    inDoubt.add(command, { fence: Number.POSITIVE_INFINITY, since: 100, keptUntil: 0, ...limits });
  }
  const taken = () => events.splice(0);
  const resolved = (applied, term, isLoading = false) => {
    inDoubt.resolve({ raft: { termAt: () => term }, applied, snapshots: { isLoading } });
    return taken();
  };
  const expired = (now) => {
    inDoubt.expire(now);
    return taken();
  };
  return { inDoubt, hold, taken, resolved, expired };
}

t.test('writes are decided in their order, once an entry of a later term is applied', async (t) => {
  const client = session();
  const { inDoubt, resolved } = doubting([write(client, 'ended'), write(client)].reverse());
  t.same(
    [resolved(99, 2), resolved(99, 3, true), inDoubt.isEmpty, inDoubt.count],
    [[], [], false, 2],
  );
  t.same([resolved(99, 3), inDoubt.isEmpty], [['answer', 'resend', 'changed'], true]);
});

t.test('a fence of their own term decides them when it is applied', async (t) => {
  const { inDoubt, resolved } = doubting([write(session())]);
  inDoubt.fenced(1, 5);
  inDoubt.fenced(2, 10);
  t.same([resolved(9, 2), resolved(10, 2)], [[], ['resend', 'changed']]);
});

t.test('commands that the log cannot tell of are decided at once', async (t) => {
  const client = session();
  t.same(doubting([write(client, 'unseen', false), proxied(client, 'GET a')]).resolved(0, 2), [
    'unknown',
    'resend',
    'changed',
  ]);
});

t.test('commands are given up only when every hold is over', async (t) => {
  const kept = doubting([write(session())], { keptUntil: 200 });
  t.same([kept.expired(199), kept.expired(200)], [[], ['unknown', 'changed']]);
  const patient = doubting([write({ outcomeHold: 50 })]);
  t.same([patient.expired(149), patient.expired(150)], [[], ['unknown', 'changed']]);
  const electing = doubting([write(session())]);
  electing.hold.hasEnded = false;
  t.same(electing.expired(999), []);
});

t.test('a pop that may yet take an element expires once, and stays until its fence', async (t) => {
  const pop = (fields) =>
    doubting([proxied(session(), 'BLPOP a 0', { isTraced: true, ...fields })]);
  const { resolved, expired } = pop({});
  t.same([expired(200), expired(300), resolved(9, 3)], [['expired'], [], ['resend', 'changed']]);
  for (const fields of [{ isTraced: false }, { fate: 'unknown' }])
    t.same(pop(fields).expired(200), ['unknown', 'changed']);
});

t.test('a pop that waits in the log stays beyond its fence, until the node stops', async (t) => {
  const { inDoubt, resolved, taken } = doubting([
    proxied(session(), 'BLPOP a 0', { isTraced: true, fate: 'parked' }),
  ]);
  t.same(resolved(9, 3), []);
  inDoubt.close();
  t.same([taken(), inDoubt.isEmpty], [['unknown'], true]);
});

t.test("a client's commands wait for the last of their fences, its reads included", async (t) => {
  const client = session();
  const { inDoubt, resolved } = doubting([write(client), proxied(client, 'GET a')], { fence: 10 });
  inDoubt.add(write(client), { fence: 11 });
  t.same([resolved(10, 2), resolved(11, 2)], [[], ['resend', 'resend', 'resend', 'changed']]);
});
