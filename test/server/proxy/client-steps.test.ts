import t from 'tap';
import { LIMITS } from '../../../src/base/limits.ts';
import { interruption } from '../../../src/replica/outcomes/interruption.ts';
import { ErrorReply } from '../../../src/resp/reply.ts';
import { ANSWERED_LATE, NOT_RUN } from '../../../src/server/proxy/protocol.ts';
import { REPLY_FROM_ELSEWHERE } from '../../../src/server/session/reply-state.ts';
import { proxied } from './commands.ts';
import { ProxyRig } from './proxy-rig.ts';

const BY_SLOT = { isBySlot: true };
const TIMEOUT = new ErrorReply('TIMEOUT silence');

t.test('a command asks for the end of the turn, at which all links are flushed', async (t) => {
  const rig = new ProxyRig().send('INCR a');
  t.equal(rig.leader.commands[0].pending.state, REPLY_FROM_ELSEWHERE);
  rig.proxy.flush();
  t.same(rig.steps, ['touch', 'flush batches', 'flush leader', 'flush groups']);
  const gathering = new ProxyRig();
  gathering.session.transport.hasMoreInput = true;
  t.same(gathering.send('INCR a', BY_SLOT).steps, ['touch']);
});

t.test('the policy may send any command by its slot', async (t) => {
  const rig = Object.assign(new ProxyRig(), { wantsSlots: true });
  t.same(rig.send('INCR a').taken(), ['other: INCR a']);
});

t.test(
  'a waiting command goes when a leader is known, and at the latest with a tick',
  async (t) => {
    for (const event of ['leadershipChanged', 'tick']) {
      const rig = new ProxyRig();
      rig.leader.isOpen = false;
      rig.send('INCR a').leader.isOpen = true;
      t.same(rig.emit(event).taken(), ['leader: INCR a']);
      rig.proxy.outstanding = LIMITS.proxiedCommands - 1;
      t.notOk(rig.proxy.isFullFor(rig.session), 'it no longer counts as waiting');
    }
  },
);

t.test('a client is flushed once its last waiting command is given up', async (t) => {
  const rig = new ProxyRig();
  rig.leader.isOpen = false;
  rig.send('INCR a').holdHasEnded = true;
  t.ok(rig.emit('tick').session.isDirty);
});

t.test('each command is counted by how it ends', async (t) => {
  const rig = new ProxyRig();
  for (let i = 0; i < 4; i++) rig.send('INCR a');
  t.equal(rig.proxy.outstanding, 4);
  for (const verdict of ['answer', 'refused', 'unknown', 'resend'])
    rig.decide(rig.leader, verdict, TIMEOUT);
  rig.reply(rig.leader);
  t.same(rig.proxy.stats, {
    requests: 4,
    failedRequests: 1,
    failedResponses: 1,
    resent: 1,
    recovered: 1,
  });
  t.same([rig.proxy.outstanding, rig.steps.at(-1)], [0, 'answered']);
});

t.test("a deposed leader's proposals count as sent, and the log tells their fate", async (t) => {
  const { proxy, leader } = new ProxyRig();
  const command = proxied({}, 'SET a 1', { isTraced: true });
  leader.takeOver = () => leader.unanswered.set(1, command);
  proxy.takeOver([]);
  proxy.fates.ended(1, 'OK');
  t.same([proxy.outstanding, command.fate], [1, 'ended']);
});

t.test('the commands of a batch count as sent, and wait anew if it fails', async (t) => {
  const rig = new ProxyRig();
  rig.other.isOpen = false;
  const commands = [...rig.send('INCR a', BY_SLOT).session.proxied.waiting];
  rig.proxy.handOver(commands, {});
  t.equal(rig.proxy.outstanding, 1);
  rig.now = 1500;
  rig.proxy.sendSingly(commands);
  t.equal(commands[0].waitsSince, 1500);
});

t.test('after a pause, a refused command is sent again or given up', async (t) => {
  const after = (holdHasEnded) => {
    const rig = new ProxyRig().send('INCR a');
    rig.reply(rig.leader, NOT_RUN).reply(rig.leader, NOT_RUN).taken();
    Object.assign(rig, { holdHasEnded, now: 9000 }).timers[0].call();
    return rig.taken().some((line) => line === 'leader: INCR a');
  };
  t.same([false, true].map(after), [true, false]);
});

t.test('an answer ends a series of refusals', async (t) => {
  const rig = new ProxyRig().send('INCR a');
  rig.reply(rig.leader, NOT_RUN).reply(rig.leader).send('INCR b');
  t.same(rig.reply(rig.leader, NOT_RUN).timers, []);
});

t.test('a message that was in doubt as a read is a write again when it is resent', async (t) => {
  const rig = new ProxyRig().send('PUBLISH c m');
  rig.decide(rig.leader, 'resend', null, { isWrite: false });
  t.equal(rig.leader.commands[0].isWrite, true);
});

t.test(
  'an interrupted read goes on at its position, as a command that has not waited',
  async (t) => {
    const rig = new ProxyRig().send('XREAD BLOCK 0 STREAMS s $');
    rig.now = 1500;
    rig.reply(rig.leader, ANSWERED_LATE, '+INTERRUPTED 1-1\r\n');
    const [{ body, pending, waitsSince }] = rig.leader.commands;
    t.match(`${body}`, /1-1\r\n$/);
    t.same([pending.sent, pending.hasWaited, waitsSince], [body, false, 1500]);
  },
);

t.test('the outcome of one attempt is not taken for that of the next', async (t) => {
  const rig = new ProxyRig().send('BLPOP q 0');
  rig.decide(rig.leader, 'answer', null, { fate: 'ended', reply: interruption() });
  t.equal(rig.leader.commands[0].fate, 'unseen');
});

t.test('leaders forget a client that has left', async (t) => {
  const rig = new ProxyRig().send('INCR a');
  rig.reply(rig.leader).taken();
  rig.session.gone = true;
  t.same(rig.emit('sessionClosed', rig.session).taken(), ['leader forgets']);
});

t.test('a node that stops closes its links, and decides what is in doubt', async (t) => {
  const rig = new ProxyRig().send('INCR a').send('INCR b');
  const [ran, unseen] = rig.leader.commands;
  Object.assign(ran, { fate: 'ended', reply: 'done' });
  for (const command of [ran, unseen]) rig.leader.inDoubt.add(command, { error: TIMEOUT });
  rig.taken();
  t.same(rig.emit('closing').taken(), ['INCR a = done', 'gives up', 'INCR b = TIMEOUT']);
  t.same(rig.steps.slice(-2), ['close leader', 'close groups']);
});
