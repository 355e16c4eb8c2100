import t from 'tap';
import { FRAME_PROXY_REPLY } from '../../../src/replica/links/frame.ts';
import { ANSWERED, HANDED_BACK, NOT_LEADING, NOT_RUN } from '../../../src/server/proxy/protocol.ts';
import { REPLY_FROM_ELSEWHERE } from '../../../src/server/session/reply-state.ts';
import { pendingOf } from './commands.ts';
import { MemberRig } from './member-rig.ts';

t.test('the user is named when it changes, and again on a new connection', async (t) => {
  const rig = new MemberRig();
  for (const user of ['', 'ann', 'ann', '', 'ann']) rig.send('get a', { user });
  t.same(rig.flushed(), [
    'get a',
    'user ann',
    'get a',
    'get a',
    'user',
    'get a',
    'user ann',
    'get a',
  ]);
  rig.cut().pass(10).accept().send('get b', { user: 'ann' }, rig.newSession(8));
  t.same(rig.flushed(), ['user ann', 'get b']);
});

t.test('a command names its client, attempt and term, and a write its origin', async (t) => {
  const rig = new MemberRig();
  rig.send('incr n', { db: 4, protocol: 3, timeOffset: 8, waitedUntil: () => 9 });
  rig.flushed();
  const origin = { incarnation: 5, acknowledged: 10, waited: 9, timeOffset: 8 };
  t.same(rig.heads, [
    { session: 7, request: 1, attempt: 1, deadline: 6000, db: 4, term: 3, protocol: 3, origin },
  ]);
});

t.test('only what gets an entry is traced, from level 2 on', async (t) => {
  const isTraced = (line, proxies = 'none', required = 2) => {
    const rig = new MemberRig();
    rig.session.mode.proxies = proxies;
    rig.replica.levels.required = required;
    rig.send(line);
    rig.flushed();
    return rig.heads[0].origin !== null;
  };
  t.same([isTraced('get a', 'all'), isTraced('incr n', 'all', 1)], [false, false]);
  t.same([isTraced('publish c m'), isTraced('publish c m', 'all')], [false, true]);
  t.ok(isTraced('xread block 0 streams s $'));
});

t.test('a read before a write that is not traced is no longer run on this node', async (t) => {
  const readsAfter = (line, required, proxies = 'none') => {
    const rig = new MemberRig();
    rig.replica.levels.required = required;
    rig.session.mode.proxies = proxies;
    rig.send('get a');
    rig.send(line);
    return rig.session.proxied.reads.length;
  };
  t.same(
    [
      readsAfter('incr a', 1),
      readsAfter('incr a', 2),
      readsAfter('publish c m', 2),
      readsAfter('get b', 1, 'all'),
    ],
    [0, 1, 1, 2],
  );
});

t.test('a command follows earlier ones only over their connection and in their term', async (t) => {
  for (const change of [(rig) => rig.learn(4, 2), (rig) => rig.cut().pass(10).accept()]) {
    const rig = new MemberRig();
    rig.send('incr n');
    t.ok(rig.takes());
    change(rig);
    t.same([rig.takes(), rig.takes('get a', rig.newSession(8))], [false, true]);
  }
});

t.test('nothing is sent for a term that this node has left', async (t) => {
  const rig = new MemberRig();
  rig.replica.raft.term++;
  t.notOk(rig.takes());
  t.ok(rig.tick().takes());
});

t.test('a write by slot waits for the reads before it', async (t) => {
  const rig = new MemberRig();
  const takes = (line) => rig.link.accepts(Object.assign(rig.command(line), { isBySlot: true }));
  t.ok(takes('incr n'));
  rig.send('get a');
  t.same([takes('incr n'), takes('get b'), rig.takes('incr n')], [false, true, true]);
});

t.test('an answer tells what the client has seen, and a refusal may close the term', async (t) => {
  const after = (status) => {
    const rig = new MemberRig();
    rig.send('get a');
    rig.wire.hear(FRAME_PROXY_REPLY, [1, status, 20]);
    t.same([rig.taken(), rig.link.unanswered.size], [[`get a: reply ${status}`], 0]);
    return [rig.session.seen, rig.takes(), rig.learn(4, 2).takes()];
  };
  t.same(after(ANSWERED), [20, true, true]);
  t.same(after(NOT_LEADING), [0, false, true]);
  t.same([after(NOT_RUN), after(HANDED_BACK)], Array(2).fill([0, true, true]));
});

t.test('a reply is ignored if it is malformed, unasked, or for a command in doubt', async (t) => {
  const rig = new MemberRig();
  rig.send('incr n');
  rig.cut().pass(10).accept().taken();
  for (const header of [[1], [2, NOT_RUN, 0], [1, NOT_RUN, 0]])
    rig.wire.hear(FRAME_PROXY_REPLY, header);
  t.same([rig.taken(), rig.wire.ending], [[], null]);
});

t.test('a client that is answered from the log has seen what is applied', async (t) => {
  const rig = new MemberRig();
  const other = rig.newSession(8);
  rig.send('incr n').fate = 'ended';
  const lost = rig.send('incr m', {}, other);
  rig.cut().pass(5).learn(4, 3);
  t.equal(rig.turns, 1);
  rig.appliedTerm = 4;
  t.same(rig.tick().taken(), ['incr n: answer', 'advance 7', 'incr m: resend', 'advance 8']);
  t.same([rig.session.seen, other.seen, lost.waitsSince], [10, 0, 1005]);
});

t.test(
  'without a leader, the wait of a command counts from the loss of its connection',
  async (t) => {
    const rig = new MemberRig();
    const read = rig.send('get a');
    rig.pass(5).cut().learn(4, 0).tick(1000);
    t.same([rig.taken(), read.waitsSince], [['get a: resend', 'advance 7'], 1005]);
  },
);

t.test('commands without a reply are given up in time, but not blocking ones', async (t) => {
  const rig = new MemberRig();
  rig.send('blpop q 0', {}, rig.newSession(8));
  rig.send('incr n');
  rig.send('incr m').fate = 'ended';
  rig.send('incr p', {}, Object.assign(rig.newSession(9), { outcomeHold: 1500 }));
  rig.pass(1).send('incr k');
  rig.settings.raftElectionHold = 5000;
  t.same(rig.tick(998).taken(), []);
  t.same(rig.tick(1).taken(), ['incr n: unknown', 'advance 7', 'incr m: answer', 'advance 7']);
  t.same(rig.tick(499).taken(), ['incr k: unknown', 'advance 7']);
  t.same(rig.tick(1).taken(), ['incr p: unknown', 'advance 9']);
});

t.test('through an election, an overdue command is kept for the hold time', async (t) => {
  for (const [term, leader] of [
    [3, 0],
    [4, 2],
  ]) {
    const rig = new MemberRig();
    rig.settings.raftElectionHold = 2000;
    rig.send('incr n');
    t.same(rig.learn(term, leader).tick(1999).taken(), []);
    t.same(rig.tick(1).taken(), ['incr n: unknown', 'advance 7']);
  }
});

t.test('a command in doubt is kept for its own time, with or without a connection', async (t) => {
  const rig = new MemberRig();
  rig.send('blpop q 0', {}, rig.newSession(8));
  rig.send('incr n');
  rig.pass(900).cut().pass(10).accept().taken();
  t.same([rig.tick(100).taken(), rig.cut().tick().taken()], [[], []]);
  t.same(rig.tick(890).taken(), ['close 8', 'incr n: unknown', 'advance 7']);
});

t.test('the leader hears at once of a client that could still take an element', async (t) => {
  const rig = new MemberRig();
  const { queue } = rig.send('get a');
  rig.flushed();
  rig.link.forget(queue);
  t.same([rig.sent(), rig.flushed(), rig.taken()], [[], ['close 7'], ['dirty 7']]);
  rig.send('blpop q 0');
  rig.link.unblock(queue, 'error');
  t.same(rig.sent(), ['blpop q 0', 'unblock 7 1']);
  rig.link.forget(queue);
  t.same(rig.sent(), ['close 7']);
});

t.test('so does a former leader, and a client in doubt is not reported', async (t) => {
  const rig = new MemberRig();
  const { queue } = rig.send('incr n');
  const [old] = rig.learn(4, 3).wires;
  rig.link.forget(queue);
  t.same(rig.sent(old), ['incr n', 'close 7']);
  rig.tick(40).link.forget(queue);
  rig.link.unblock(queue, 'error');
  t.same(rig.sent(old), []);
});

/** This node has lost the lead, with a proposal of term 4 at index 12, and these reads behind it. */
function deposed(line: string, fields = {}, reads = [], before = []) {
  const rig = new MemberRig();
  const { session } = rig;
  rig.send('get earlier');
  rig.wire.hear(FRAME_PROXY_REPLY, [1, ANSWERED, 0]);
  rig.learn(5, 0).taken();
  rig.appliedTerm = 4;
  const pendingFor = (line, fields) => {
    const { pending, body } = pendingOf(session, line);
    return Object.assign(pending, { sent: body, request: {} }, fields);
  };
  const at = { term: 4, index: 12, header: { sequence: 50 }, record: Buffer.alloc(0) };
  const earlier = before.map((read) => pendingFor(read, { sent: null }));
  const write = pendingFor(line, { ...at, ...fields });
  const movable = [...earlier, ...reads.map((read) => pendingFor(...read))];
  const failed = [];
  session.finish = (read, { text }) => failed.push(`${read.line}: ${text}`);
  Object.assign(session, { lastWrite: 12, replies: { movableReads: () => movable } });
  rig.link.takeOver([write], rig.replica);
  return { rig, write, failed };
}

t.test(
  'a deposed leader sends its proposal again once its index is applied without it',
  async (t) => {
    const { rig, write } = deposed('incr n', {}, [['publish c m'], ['get b', { sent: null }]]);
    t.same([write.state, rig.session.lastWrite], [REPLY_FROM_ELSEWHERE, 10]);
    rig.replica.applied = 11;
    t.same(rig.emit('turnEnded').taken(), []);
    rig.replica.applied = 12;
    t.same(rig.emit('turnEnded').taken(), ['incr n: resend', 'publish c m: resend', 'advance 7']);
    t.equal(rig.link.unanswered.size, 0);
  },
);

t.test(
  'a proposal that has blocked is not sent again, and is kept longer than others',
  async (t) => {
    t.same(deposed('incr n').rig.tick().taken(), ['incr n: unknown', 'advance 7']);
    const { rig } = deposed('blpop q 0', { hasWaited: true });
    rig.replica.applied = 12;
    t.same([rig.tick(999).taken(), rig.tick(1).taken()], [[], ['close 7']]);
  },
);

t.test('a read that cannot move fails if the proposal behind it may still run', async (t) => {
  const { failed } = deposed('blpop q 0', {}, [['get b', { sent: null }]], ['llen q']);
  t.same(failed, ['llen q: TIMEOUT not committed yet']);
});

t.test('only the log decides a proposal, and even one of a read counts as a write', async (t) => {
  const { rig } = deposed('get a');
  rig.wire.hear(FRAME_PROXY_REPLY, [50, NOT_RUN, 0]);
  t.same(rig.tick().taken(), ['get a: unknown', 'advance 7']);
});
