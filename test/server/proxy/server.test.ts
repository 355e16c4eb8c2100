import t from 'tap';
import {
  FRAME_ALIVE,
  FRAME_PROXY_CLOSE,
  FRAME_PROXY_COMMAND,
  FRAME_PROXY_PING,
  FRAME_PROXY_UNBLOCK,
} from '../../../src/replica/links/frame.ts';
import { LeaderRig } from './leader-rig.ts';

t.test('a new link is told the clock, and a fence behind all that is appended', async (t) => {
  t.same(new LeaderRig().greeting, ['clock 1000', 'fence 3 15']);
  const follower = new LeaderRig(2, ({ replica }) =>
    Object.assign(replica.raft, { role: 'follower' }),
  );
  t.same(follower.greeting, ['clock 1000'], 'only a leader knows a fence');
});

t.test('a command that may have been late is refused at once, with the clock', async (t) => {
  const rig = new LeaderRig();
  t.same(rig.send('echo a', { deadline: 0 }).frames(), ['clock 1000', '1 not run']);
  t.same(rig.send('echo a', { attempt: 2, term: 2 }).frames(), ['2 not leading']);
});

t.test('data is acknowledged once', async (t) => {
  const rig = new LeaderRig();
  rig.link.acknowledge();
  t.same(rig.frames(), []);
  rig.send('incr n').link.acknowledge();
  rig.link.acknowledge();
  t.same(rig.frames(), ['alive']);
});

t.test('malformed data closes the link, and nothing runs after it', async (t) => {
  for (const send of [
    (rig) => rig.link.data(Buffer.alloc(20, 255)),
    (rig) => rig.hear(FRAME_PROXY_COMMAND, [7, 1]),
  ]) {
    const rig = new LeaderRig();
    send(rig);
    t.same([rig.send('echo a').ran, rig.socket.ending], [[], 'destroyed']);
  }
});

t.test('frames that are not about commands are passed on', async (t) => {
  const rig = new LeaderRig();
  const types = [];
  rig.link.onOtherFrame = ({ type }) => types.push(type);
  rig.hear(FRAME_PROXY_PING, []).hear(FRAME_ALIVE, []);
  t.same(types, [FRAME_ALIVE]);
});

t.test('a client that has left is closed once, and its backlog never runs', async (t) => {
  const rig = new LeaderRig().meet('lock', 'echo a').send('echo b');
  rig.hear(FRAME_PROXY_CLOSE, [7]).hear(FRAME_PROXY_CLOSE, [7]);
  t.same([rig.told, rig.session.gone, rig.replies()], [['100 closed'], true, ['2 not run']]);
  t.equal(rig.link.backlogBytes, 0);
});

t.test('the end of the link closes its clients', async (t) => {
  const rig = new LeaderRig().send('incr n');
  rig.link.closed();
  rig.link.close();
  t.same([rig.told, rig.session.gone], [['link closed', '100 closed'], true]);
  rig.applied = 20;
  t.same(
    [rig.send('echo a').ran, rig.link.answeredUpTo, rig.socket.ending],
    [['incr n'], 20, null],
  );
});

t.test('a blocked client is unblocked in the way that its node asks for', async (t) => {
  const rig = new LeaderRig().send('blpop q 0');
  for (const header of [
    [8, 0],
    [7, 9],
    [7, 0],
    [7, 1],
  ])
    rig.hear(FRAME_PROXY_UNBLOCK, header);
  t.same(rig.told.splice(0), ['16 unblocked: timeout', '16 unblocked: error']);
  rig.hear(FRAME_PROXY_UNBLOCK, [7, 2]);
  t.same([rig.told, rig.session.hasHungUp], [['100 stops waiting'], true]);
});

t.test('only blocked clients are dropped when their node is removed', async (t) => {
  const rig = new LeaderRig().send('incr n').send('blpop q 0', { session: 8 });
  rig.link.dropBlocked();
  t.same(rig.told, ['101 closed']);
});

t.test('the pops of a silent node are interrupted once, from level 2 on', async (t) => {
  const rig = new LeaderRig().send('blpop q 0').send('xread block 0 streams s $', { session: 8 });
  rig.send('incr n', { session: 9 }).sessions[2].blockedOn = rig.entries[2];
  const tick = () => {
    rig.now += 100;
    rig.link.interruptIfSilent(rig.replica);
    return rig.told.splice(0);
  };
  rig.replica.raft.acceptsProposals = true;
  t.same([tick(), tick(), tick()], [[], [], []]);
  rig.replica.keyspace.level = 1;
  t.same(tick(), []);
  rig.replica.keyspace.level = 2;
  const { end } = rig.replica.blocked;
  rig.replica.blocked.end = () => false;
  tick();
  rig.replica.blocked.end = end;
  t.same([tick(), tick()], [['16 is interrupted'], []], 'as soon as the entry can be appended');
  t.equal(rig.socket.ending, null);
});

/** A pop has taken a job for a node that has not been heard for a while. */
function withheld(): LeaderRig {
  const rig = new LeaderRig().hear(FRAME_PROXY_PING, []).send('blpop q 0');
  rig.now += 100;
  return rig.answer('job');
}

t.test('a popped element is sent only after a sign of life', async (t) => {
  const rig = withheld();
  t.same(rig.sent(), ['ping']);
  t.same(rig.hear(FRAME_PROXY_PING, []).frames(), ['1 answered late job']);
  rig.link.closed();
  t.same(rig.told, ['link closed', '100 closed']);
});

t.test('a withheld element is put back if the link ends, whatever still arrives', async (t) => {
  const rig = withheld();
  rig.sent();
  rig.link.close();
  rig.hear(FRAME_PROXY_PING, []).link.closed();
  t.same([rig.told, rig.session.unsent], [['link closed', 'job put back', '100 closed'], null]);
  t.same(rig.frames(), []);
});

t.test('an interruption puts a withheld element back, if the log takes entries', async (t) => {
  const rig = withheld();
  rig.sent();
  rig.link.interrupt(rig.replica);
  t.same([rig.told, rig.socket.ending], [[], null]);
  rig.replica.raft.acceptsProposals = true;
  rig.link.interrupt(rig.replica);
  t.same([rig.told, rig.socket.ending], [['job put back'], 'destroyed']);
});

t.test('an element that its session has put back itself is not put back again', async (t) => {
  const rig = withheld();
  rig.sent();
  rig.session.unsent = null;
  rig.link.requeueWithheld();
  t.same(rig.told, []);
});
