import t from 'tap';
import {
  FRAME_ALIVE,
  FRAME_PROXY_CLOCK,
  FRAME_PROXY_EVENT,
  FRAME_PROXY_FENCE,
  FRAME_PROXY_PING,
  FRAME_PROXY_REPLY,
} from '../../../src/replica/links/frame.ts';
import { MemberRig } from './member-rig.ts';

/** A follower whose write awaits its reply. */
function writing(): MemberRig {
  const rig = new MemberRig();
  rig.send('incr n');
  rig.flushed();
  rig.observed.length = 0;
  return rig;
}

t.test('the link follows the leader, and opens once that has told its clock', async (t) => {
  const rig = new MemberRig().learn(4, 0);
  t.same([rig.takes(), rig.wire.ending], [false, null], 'it is kept through an election');
  t.ok(rig.learn(4, 2).takes());
  rig.learn(5, 3).accept(true).wire.hear(FRAME_PROXY_CLOCK, []);
  rig.wire.hear(FRAME_ALIVE, [1]);
  t.same([rig.takes(), rig.taken()], [false, []]);
  rig.wire.hear(FRAME_PROXY_CLOCK, [1]);
  t.same([rig.takes(), rig.taken()], [true, ['advance all']]);
  t.equal(rig.learn(6, 1).tick().link.connections.current, null, 'a leader has no link');
  rig.learn(7, 9).learn(8, 0);
  t.same(
    rig.wires.map(({ host }) => host),
    ['node2', 'node3'],
    'nor is there one to an unknown node',
  );
});

t.test('a connection that is not open yet is dropped with its leader', async (t) => {
  const rig = new MemberRig().learn(4, 3).learn(5, 2);
  t.same(
    rig.wires.map(({ ending }) => ending),
    [null, 'reset', null],
  );
});

t.test('deadlines follow the clock of the present leader only', async (t) => {
  const rig = new MemberRig();
  rig.wire.hear(FRAME_PROXY_CLOCK, [6000]);
  rig.send('get a');
  t.same([rig.flushed(), rig.taken()], [['get a'], []]);
  rig.learn(4, 3).accept().wires[0].hear(FRAME_PROXY_CLOCK, [9000]);
  rig.send('get b', {}, rig.newSession(8));
  rig.flushed();
  t.same(
    rig.heads.map(({ deadline }) => deadline),
    [7000, 6000],
  );
});

t.test('a former leader gets what was queued, and a short time to answer', async (t) => {
  const rig = writing();
  rig.send('incr m');
  const [old] = rig.learn(4, 3).wires;
  t.same([rig.sent(old), rig.observed], [['incr m'], ['announce', 'lost']]);
  rig.tick(39);
  old.hear(FRAME_PROXY_REPLY, [1, 0, 11]);
  t.same([rig.taken(), old.ending, rig.link.inDoubt.count], [['incr n: reply 0'], null, 0]);
  rig.tick(1);
  t.same([old.ending, rig.link.inDoubt.count, rig.link.connections.hasOld], ['reset', 1, false]);
});

t.test('the connection to a former leader ends when it breaks, and no other', async (t) => {
  const rig = writing().learn(4, 3).accept();
  rig.send('incr m', {}, rig.newSession(8));
  rig.learn(5, 2).accept().wires[0].events.closed(null);
  t.same([rig.link.inDoubt.count, rig.takes('get a', rig.newSession(9))], [1, true]);
});

t.test('a broken connection may deliver until the leader accepts the next', async (t) => {
  const rig = writing().cut().tick(10);
  t.same([rig.link.inDoubt.count, rig.takes('get a', rig.newSession(8))], [0, false]);
  rig.accept(true).cut().tick(10).accept();
  t.same([rig.link.inDoubt.count, rig.wire.ending, rig.link.connections.hasOld], [1, null, false]);
});

t.test('or until its commands are late', async (t) => {
  const rig = writing().cut();
  t.same(rig.tick(999).taken(), []);
  t.same(rig.tick(1).taken(), ['incr n: unknown', 'advance 7']);
});

t.test('or until a later term has a leader, which may be this node', async (t) => {
  t.equal(writing().cut().learn(4, 0).link.inDoubt.count, 0);
  t.equal(writing().cut().learn(4, 3).link.inDoubt.count, 1);
  const rig = writing().cut().learn(4, 1);
  t.equal(rig.emit('turnEnded').link.inDoubt.count, 0);
  rig.replica.servesReads = true;
  t.equal(rig.emit('turnEnded').link.inDoubt.count, 1);
});

t.test('a write is sent again once the fence is applied without it', async (t) => {
  const rig = writing().cut().pass(10).accept();
  const turns = rig.turns;
  rig.wire.hear(FRAME_PROXY_FENCE, [3]);
  rig.wire.hear(FRAME_ALIVE, [3, 10]);
  rig.wire.hear(FRAME_PROXY_FENCE, [3, 11]);
  t.same([rig.emit('turnEnded').taken(), rig.turns - turns], [['advance all'], 1]);
  rig.replica.applied = 11;
  t.same(rig.emit('turnEnded').taken(), ['incr n: resend', 'advance 7']);
});

t.test('a fence counts only from the present link', async (t) => {
  const rig = writing().cut().pass(10).accept();
  const { wire } = rig;
  rig.learn(4, 3).taken();
  wire.hear(FRAME_PROXY_FENCE, [3, 10]);
  t.same(rig.emit('turnEnded').taken(), []);
});

t.test('pings are answered, and events passed on', async (t) => {
  const rig = new MemberRig();
  rig.wire.hear(FRAME_PROXY_PING, []);
  rig.wire.hear(FRAME_PROXY_EVENT, []);
  t.same([rig.sent(), rig.observed], [['ping'], ['received']]);
});

t.test('only a link that awaits replies sends signs of life', async (t) => {
  t.same(new MemberRig().tick().sent(), []);
  const rig = writing();
  t.same([rig.tick().sent(), rig.observed.splice(0)], [['alive'], ['probe']]);
  t.notOk(rig.cut().tick().observed.includes('probe'));
});

t.test('a silent link is replaced, and sooner if others to its node are dead', async (t) => {
  const isReplaced = (rig, silence, isSuspect) =>
    Object.assign(rig, { silence, isSuspect }).tick().observed.includes('no answer');
  t.same([isReplaced(writing(), 1, false), isReplaced(writing(), 1.1, false)], [false, true]);
  t.same([isReplaced(writing(), 0.2, true), isReplaced(writing(), 0.3, true)], [false, true]);
  t.ok(isReplaced(new MemberRig(), 0, true), 'at once if it is idle');
});

t.test(
  'a change of TLS reopens the link when it is idle, and commands wait for that',
  async (t) => {
    const rig = writing();
    rig.settings.raftTlsEnabled = true;
    t.equal(rig.tick().wire.ending, null);
    rig.wire.hear(FRAME_PROXY_REPLY, [1, 0, 11]);
    t.same([rig.tick().wire.ending, rig.link.holdHasEnded(0)], ['destroyed', false]);
    rig.now += 719;
    t.notOk(rig.emit('memberTick').link.holdHasEnded(0));
    rig.now++;
    t.ok(rig.link.holdHasEnded(0), 'but not for ever');
    const quick = new MemberRig();
    quick.settings.raftTlsEnabled = true;
    t.ok(quick.tick().pass(10).accept().link.holdHasEnded(0), 'nor once it is open again');
  },
);

t.test('closing ends every connection for good', async (t) => {
  const rig = writing();
  rig.link.connections.close();
  t.same(
    [rig.wire.ending, rig.link.inDoubt.count, rig.link.connections.current],
    ['reset', 1, null],
  );
  const connecting = new MemberRig().learn(4, 3);
  connecting.link.connections.close();
  t.same(
    connecting.wires.map(({ ending }) => ending),
    ['reset', 'reset'],
  );
});
