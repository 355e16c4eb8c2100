import t from 'tap';
import {
  FRAME_OUTCOME,
  FRAME_READY,
  FRAME_SETTLED,
} from '../../../../src/features/sharding/proxy/frames.ts';
import { GroupLink } from '../../../../src/features/sharding/proxy/group-link.ts';
import {
  FRAME_ALIVE,
  FRAME_PROXY_CLOCK,
  FRAME_PROXY_EVENT,
  FRAME_PROXY_PING,
  FRAME_PROXY_REPLY,
} from '../../../../src/replica/links/frame.ts';
import { FIRST_FOREIGN_NODE } from '../../../../src/replica/outcomes/outcomes.ts';
import { ErrorReply } from '../../../../src/resp/reply.ts';
import { NEVER_SLOW } from '../../../../src/server/proxy/observation.ts';
import { ANSWERED, NOT_LEADING } from '../../../../src/server/proxy/protocol.ts';
import { decoded } from '../../../../src/server/session/decoded.ts';
import { HIDES_OUTAGES, STANDALONE, TRACK } from '../../../../src/server/session/observation.ts';
import { NO_SLOT } from '../../../../src/slots/key-slot.ts';
import { CallerRig } from '../../../server/proxy/caller-rig.ts';
import { frameOf } from '../../../server/proxy/wire.ts';

/** A node's link to a group of the nodes a and b. */
class Rig extends CallerRig {
  declare link: GroupLink;
  hosts = ['a', 'b'];
  isOwnGroup = false;
  hasLeft = false;
  /** The slots that the link's group still has. */
  slots = [0, 1];
  /** What a new connection must answer first. */
  check = undefined;
  /** What the link tells others than the proxy. */
  readonly events: string[] = [];

  constructor(fields = {}) {
    super();
    Object.assign(this, fields);
    const { world, settings, proxy, events } = this;
    const own = { deliver: () => events.push('deliver') };
    const host = { world, settings, proxy, own, now: () => this.now, touch: () => {} };
    const calls = {
      addresses: () => this.hosts.map((name) => ({ host: name, port: 1 })),
      linkCommand: (group, origin) => ['RAFT.SLOTS', 'PROXY', group, ...origin],
      introduction: () => this.check,
    };
    this.link = new GroupLink(host, calls, 'g', {
      isOwnGroup: () => this.isOwnGroup,
      hasLeft: () => this.hasLeft,
      hasMoved: (slot) => !this.slots.includes(slot),
      ready: () => events.push('ready'),
      frame: ({ type }) => events.push(`frame ${type}`),
      lost: (hasTracked) => events.push(hasTracked ? 'lost tracking' : 'lost'),
    });
  }

  /** The newest connection is established, and its greeting gets this reply. */
  greet(reply = '+OK'): this {
    this.wire.events.connected();
    this.wire.bytes();
    this.wire.events.data(Buffer.from(`${reply}\r\n`));
    return this;
  }

  ready(term = 3, applied = 10, droppedUpTo = 0): this {
    this.wire.hear(FRAME_READY, [term, applied, droppedUpTo]);
    return this;
  }

  /** The connection breaks, and the next one is accepted. */
  reconnect(): this {
    this.link.renew('broken');
    return this.pass(30).greet();
  }

  /** With `isHeard`, the leader has just sent something. */
  tick(time: number, isHeard = false): this {
    this.pass(time);
    if (isHeard) this.wire.hear(FRAME_PROXY_CLOCK, [this.now]);
    this.link.tick(this.now);
    return this;
  }

  flushed(): string[] {
    this.link.flush();
    return this.sent();
  }
}

function opened(): Rig {
  const rig = new Rig().greet().ready();
  rig.taken();
  rig.events.length = 0;
  return rig;
}

t.test('a link introduces itself with an origin that no member has', async (t) => {
  const { link, wire } = new Rig();
  wire.events.connected();
  t.ok(`${wire.bytes()}`.includes(`${link.origin}`) && link.origin >= FIRST_FOREIGN_NODE);
  t.same([link.usedAt, link.readyAt], [1000, 1000], 'it counts as fresh');
});

t.test('nothing is sent before the leader is ready', async (t) => {
  const rig = new Rig().greet();
  const command = rig.command('get a');
  rig.link.forget(command.queue);
  rig.link.unblock(command.queue, 'error');
  t.same([rig.link.accepts(command), rig.flushed()], [false, []]);
  t.same([rig.ready().link.accepts(command), rig.events, rig.link.applied], [true, ['ready'], 10]);
  rig.link.forget(command.queue);
  t.same(rig.sent(), []);
  rig.link.unblock(command.queue, 'error');
  t.same(rig.sent(), ['close 7', 'unblock 7 1']);
  rig.link.tell(FRAME_ALIVE, [], Buffer.from('body'));
  t.same(
    rig.wire.frames().map(({ body }) => `${body}`),
    ['body'],
  );
});

t.test('the user is named when it changes', async (t) => {
  const rig = opened();
  for (const user of ['', 'ann', 'ann', '']) rig.send('get a', { user });
  t.same(rig.flushed(), ['get a', 'user ann', 'get a', 'get a', 'user', 'get a']);
});

t.test('a new connection inherits no user, modes or unsent commands', async (t) => {
  const rig = opened();
  rig.session.mode.isStandalone = true;
  const send = (line) => rig.send(line, { user: 'ann', observation: TRACK });
  send('get a');
  rig.reconnect().ready();
  send('get b');
  t.same(rig.flushed(), ['user ann', `observe ${TRACK} ${NEVER_SLOW}`, 'get b']);
  t.same([rig.wires[0].ending, rig.events], ['reset', ['lost tracking', 'ready']]);
  t.same(rig.reconnect().ready().reconnect().events.slice(2), ['lost tracking', 'ready', 'lost']);
});

t.test(
  'the threshold of the slow log is told when it changes, and to a new connection',
  async (t) => {
    const rig = opened();
    Object.assign(rig.settings, { raftStandalonePort: 1, slowlogLogSlowerThan: 50 });
    rig.send('get a');
    rig.send('get b');
    t.same([rig.flushed(), rig.link.hasTracked], [['observe 0 50', 'get a', 'get b'], false]);
    rig.reconnect().ready().send('get c');
    t.same(rig.flushed(), ['observe 0 50', 'get c']);
  },
);

t.test('an observed command is sent in the name of its client, while that is there', async (t) => {
  const sentFor = (fields) => {
    const rig = opened();
    const command = rig.command('get a', { observation: TRACK | STANDALONE });
    command.client = Object.assign(rig.newSession(8), fields);
    rig.send(command);
    const isRemembered = command.client.proxied?.destinations.has(rig.link) === true;
    return [rig.flushed()[0], rig.heads[0].session, isRemembered];
  };
  const observe = `observe ${TRACK} ${NEVER_SLOW}`;
  t.same(sentFor({}), ['get a', 7, false]);
  t.same(sentFor({ tracking: {} }), [observe, 8, true]);
  t.same(sentFor({ tracking: {}, gone: true }), [observe, 7, false]);
});

t.test('outages are hidden unless the client holds locks', async (t) => {
  const rig = opened();
  rig.session.hidesOutages = true;
  rig.send('get a');
  rig.session.holdsLocks = true;
  rig.send('get b');
  const modes = rig.flushed().filter((line) => line.startsWith('observe'));
  t.same(modes, [`observe ${HIDES_OUTAGES} ${NEVER_SLOW}`, `observe 0 ${NEVER_SLOW}`]);
});

t.test('a command has the term and clock of the leader, and a write acknowledges', async (t) => {
  const rig = opened();
  rig.wire.hear(FRAME_PROXY_CLOCK, [5000]);
  rig.send('get a');
  rig.send('incr n');
  rig.wire.hear(FRAME_SETTLED, [12]);
  rig.send('incr n');
  rig.flushed();
  t.same(
    rig.heads.map(({ origin }) => origin?.acknowledged),
    [undefined, 10, 12],
  );
  t.has(rig.heads[2], { request: 3, term: 3, deadline: 6000 });
  t.same([rig.link.applied, rig.link.leaderTime(1001)], [12, 5001]);
});

t.test('replies go to the proxy, and other frames to the owner', async (t) => {
  const rig = opened();
  rig.send('get a');
  rig.wire.hear(FRAME_PROXY_EVENT, [1]);
  for (const header of [[1], [1, ANSWERED, 15], [1, ANSWERED, 14]])
    rig.wire.hear(FRAME_PROXY_REPLY, header);
  t.same([rig.taken(), rig.link.applied], [['get a: reply 0'], 15]);
  t.same(rig.events, [`frame ${FRAME_PROXY_EVENT}`, 'deliver']);
  rig.wire.hear(FRAME_PROXY_PING, []);
  t.same(rig.sent(), ['get a', 'ping']);
});

t.test('after a refusal by a former leader, nothing more of its connection is read', async (t) => {
  const rig = opened();
  rig.send('get a');
  const refusal = frameOf(FRAME_PROXY_REPLY, [1, NOT_LEADING, 0]);
  rig.wire.events.data(Buffer.concat([refusal, frameOf(FRAME_READY, [3, 10, 0])]));
  t.same([rig.taken(), rig.link.isReady], [['get a: reply 1'], false]);
  t.same([rig.link.failure, rig.pass(30).wire.host], ['a:1: it no longer leads', 'b']);
});

t.test('the next connection tells which writes have run', async (t) => {
  const rig = opened();
  const ran = rig.send('incr a');
  rig.send('incr b', {}, rig.newSession(8));
  const lost = rig.send('incr c');
  rig.reconnect().wire.hear(FRAME_OUTCOME, [1], ':5\r\n');
  rig.wire.hear(FRAME_OUTCOME, [2]);
  t.same(rig.ready(4, 20, 10).taken(), [
    'incr a: answer',
    'incr c: resend',
    'advance 7',
    'incr b: unknown',
    'advance 8',
    'advance all',
  ]);
  t.same([decoded(ran.reply), lost.waitsSince], [5, 1030]);
});

t.test('no write is sent again if outcomes may have been dropped', async (t) => {
  const rig = opened();
  rig.send('incr a');
  t.equal(rig.reconnect().ready(4, 20, 11).taken()[0], 'incr a: unknown');
});

t.test('an outcome counts only on its own connection', async (t) => {
  const rig = opened();
  rig.send('incr a');
  rig.reconnect().wire.hear(FRAME_OUTCOME, [1]);
  t.equal(rig.reconnect().ready().taken()[0], 'incr a: resend');
});

t.test('a command is given up when the leader would refuse it as late', async (t) => {
  const rig = opened();
  rig.send('blpop q 0', {}, rig.newSession(8));
  rig.send('incr n');
  t.same(rig.tick(999, true).taken(), []);
  t.same(rig.tick(1, true).taken(), ['incr n: unknown', 'advance 7']);
  t.same([rig.sent().at(-1), rig.link.readyAt], ['alive', 2000]);
  t.same(rig.tick(5000, true).taken(), [], 'a blocking one stays');
});

t.test('in a long outage a blocked client is closed, but its command stays', async (t) => {
  const rig = opened().reconnect().ready();
  rig.taken();
  rig.send('blpop q 0');
  rig.send('blpop r 0', {}, Object.assign(rig.newSession(8), { outcomeHold: 1500 }));
  rig.link.renew('broken');
  t.same([rig.tick(999).taken(), rig.tick(1).taken()], [[], ['close 7']]);
  t.same(rig.tick(500).taken(), ['close 7', 'close 8']);
  rig.hasLeft = true;
  t.same(rig.tick(1).taken(), [
    'blpop q 0: unknown',
    'advance 7',
    'blpop r 0: unknown',
    'advance 8',
  ]);
});

t.test('while the link is down, the reads of a slot that has moved are routed again', async (t) => {
  const rig = opened();
  const reads = [rig.send('get a', { slot: 0 }), rig.send('get b', { slot: 0 })];
  rig.send('get c', { slot: 1 }, rig.newSession(8));
  rig.send('dbsize', { slot: NO_SLOT }, rig.newSession(9));
  rig.slots = [1];
  t.same(rig.tick(10).taken(), [], 'a link that works will answer them');
  rig.link.renew('broken');
  t.same(rig.tick(10).taken(), ['get a: resend', 'get b: resend', 'advance 7']);
  t.same(
    reads.map(({ waitsSince }) => waitsSince),
    [rig.now, rig.now],
  );
  rig.hasLeft = true;
  t.same(rig.tick(1).taken(), ['get c: resend', 'advance 8', 'dbsize: resend', 'advance 9']);
});

t.test('such a read does not overtake the other commands of its client', async (t) => {
  for (const [line, slot] of [
    ['incr a', 0],
    ['get b', 1],
  ]) {
    const rig = opened();
    rig.send(line, { slot });
    rig.send('get a', { slot: 0 });
    rig.slots = [1];
    rig.link.renew('broken');
    t.same(rig.tick(10).taken(), [], line);
  }
});

t.test('a node that stops gives no error for a write that may still run', async (t) => {
  for (const isOwnGroup of [false, true]) {
    const rig = Object.assign(opened(), { isOwnGroup });
    rig.send('get a');
    rig.send('incr n');
    rig.link.abandon();
    t.same(rig.taken(), ['get a: unknown', `incr n: ${isOwnGroup ? 'unknown' : 'dropped'}`]);
    t.same([rig.wire.ending, rig.flushed()], ['reset', []]);
  }
});

t.test('a closed link does not connect again', async (t) => {
  const rig = opened();
  rig.link.renew('broken');
  rig.link.close();
  t.same([rig.tick(500).tick(500).wires.length, rig.events], [1, ['lost']]);
  const connecting = new Rig();
  connecting.link.close();
  connecting.wire.events.closed(null);
  t.equal(connecting.pass(500).wires.length, 1);
});

t.test('the next attempt comes sooner or later, by the refusal', async (t) => {
  const retry = (reply) => {
    const rig = new Rig().greet(reply);
    while (rig.wires.length === 1 && rig.now < 2000) rig.pass(1);
    return [rig.now - 1000, rig.wire.host, rig.link.failure];
  };
  t.same(retry('-MOVED 0 c:1'), [2, 'c', 'a:1: MOVED 0 c:1']);
  t.same(retry('-NOLEADER'), [30, 'b', 'a:1: NOLEADER']);
  t.same(retry(':1'), [100, 'b', 'a:1: malformed greeting']);
});

t.test('a connection that breaks, or brings no frames, is replaced', async (t) => {
  const broken = opened();
  broken.wire.events.closed(null);
  t.same([broken.pass(30).wires.length, broken.link.failure], [2, 'a:1: connection closed']);
  const garbled = opened();
  garbled.wire.events.data(Buffer.alloc(20, 255));
  t.equal(garbled.link.failure, 'a:1: malformed');
});

t.test('the link waits for an address, and follows news of a leader', async (t) => {
  const rig = new Rig({ hosts: [] });
  t.same([rig.wires, rig.link.failure], [[], 'no address is known']);
  rig.hosts = ['a', 'b'];
  rig.pass(10).greet().ready().hosts.reverse();
  t.equal(rig.tick(1).pass(2).wire.host, 'b');
});

t.test('a node that must be checked gets no link before it has passed', async (t) => {
  const judge = (reply) => (reply === 1 ? null : new ErrorReply('ERR a stranger'));
  const check = { question: ['RAFT.WHO'], judge };
  const passed = new Rig({ check }).pass(100).greet(':1');
  t.match(`${passed.wire.bytes()}`, /RAFT.SLOTS/);
  const stranger = new Rig({ check }).greet(':0');
  t.same([`${stranger.wire.bytes()}`, stranger.link.failure], ['', 'a:1: ERR a stranger']);
  const closed = new Rig({ check });
  closed.link.close();
  t.equal(closed.pass(500).wires.length, 1);
});

/** The milliseconds for which the newest connection survives silence, in steps of 10. */
function patienceOf(rig: Rig): number {
  const { now, wire } = rig;
  while (wire.ending === null && rig.now < now + 5000) rig.tick(10);
  return rig.now - now;
}

t.test('silence counts from the last step of a connection', async (t) => {
  t.equal(patienceOf(new Rig()), 160);
  const connected = new Rig().pass(100);
  connected.wire.events.connected();
  t.equal(patienceOf(connected), 160);
  const checked = new Rig({ check: { question: ['RAFT.WHO'], judge: () => null } });
  checked.wire.events.connected();
  checked.pass(100).wire.events.data(Buffer.from(':1\r\n'));
  t.equal(patienceOf(checked), 160);
});

t.test('a leader that may have been busy with a read gets twice as long for it', async (t) => {
  const again = (lines, term = 3) => {
    const rig = opened();
    for (const line of lines) rig.send(line);
    patienceOf(rig);
    return rig.pass(40).greet().ready(term);
  };
  const busy = () => again(['incr n', 'get a']);
  t.equal(patienceOf(busy()), 400);
  t.equal(patienceOf(again(['incr n'])), 160, 'not for a write');
  t.equal(patienceOf(again(['get a'], 4)), 160, 'nor in another term');
  t.equal(patienceOf(busy().tick(100, true)), 160, 'nor if it has gone on answering');
  t.equal(patienceOf(busy().tick(90, true).tick(60, true)), 160);
  t.equal(patienceOf(busy().tick(160).tick(50, true)), 190, 'but for several reads in a row');
  t.equal(patienceOf(busy().reconnect()), 160, 'on that connection only');
  t.equal(patienceOf(busy().reconnect().ready()), 160);
});

t.test('connections that never became ready count as part of that silence', async (t) => {
  const rig = opened();
  rig.send('get a');
  patienceOf(rig);
  patienceOf(rig.pass(30));
  t.equal(patienceOf(rig.pass(50).greet().ready()), 800);
});
