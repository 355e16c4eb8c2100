import t from 'tap';
import { LIMITS } from '../../../src/base/limits.ts';
import {
  FRAME_PROXY_OBSERVE,
  FRAME_PROXY_UNBLOCK,
  FRAME_PROXY_USER,
} from '../../../src/replica/links/frame.ts';
import { FIRST_FOREIGN_NODE } from '../../../src/replica/outcomes/outcomes.ts';
import { NOT_RUN_HERE } from '../../../src/server/errors.ts';
import { MAX_UNREAD_REPLY_BYTES } from '../../../src/server/session/bounds.ts';
import { NO_LOOP, STANDALONE } from '../../../src/server/session/observation.ts';
import { LeaderRig } from './leader-rig.ts';

/** The size of `echo a` and its like in RESP. */
const ECHO_BYTES = 21;

t.test('commands run in order, and each reply names its request', async (t) => {
  const rig = new LeaderRig().send('incr n').send('echo a').send('echo b', { session: 8 });
  t.same(rig.sent(), ['3 answered b']);
  t.same(rig.answer('one').sent(), ['1 answered one', '2 answered a']);
  t.same(rig.send('echo c').sent(), ['4 answered c']);
  t.same(rig.ran, ['incr n', 'echo a', 'echo b', 'echo c']);
  t.same(rig.inputs, [100, 100, 101, 100]);
  t.same([rig.session.commands, rig.host.statistics.proxiedCommands], [3, 4]);
  rig.session.reply('unasked');
  t.same(rig.sent(), [], 'a reply without a request is not sent');
});

t.test('a command runs as the user that the link had named when it arrived', async (t) => {
  const rig = new LeaderRig().send('incr n').hear(FRAME_PROXY_USER, 'ann').send('incr n');
  rig.meet('lock', 'incr n').hear(FRAME_PROXY_USER, 'bob').send('incr n');
  rig.hear(FRAME_PROXY_USER, '').send('incr n').hear(FRAME_PROXY_USER, 'eve');
  rig.session.transport.release();
  t.same(
    rig.entries.map(({ user }) => user),
    ['', 'ann', 'ann', 'bob', ''],
  );
  t.same([rig.session.authenticated, rig.session.user], [true, 'bob']);
});

t.test('a command brings its database, protocol and origin', async (t) => {
  const origin = { incarnation: 5, acknowledged: 6, waited: 70, timeOffset: 80 };
  const rig = new LeaderRig().send('echo a').send('incr n', { db: 4, protocol: 3, origin });
  const { remote } = rig.session;
  t.has(rig.entries[0], { db: 4, protocol: 3 });
  t.has(remote.header, { node: 2, sequence: 2, protocol: 3, ...origin });
  t.same(remote.source, { origin: 2, id: 7 });
  t.same([remote.idOn(rig.link), remote.idOn({})], [7, 0]);
  rig.send('incr n');
  t.equal(remote.header, null);
});

t.test('a body that is not one whole command does not run', async (t) => {
  const rig = new LeaderRig().send(Buffer.from('*2\r\n$4\r\necho\r\n'));
  t.same([rig.sent(), rig.ran], [['1 answered -ERR malformed command from a proxy'], []]);
});

const REFUSALS = {
  'is late': ['not run', (rig) => rig.send('echo a', { deadline: 999 })],
  'is for another term': ['not leading', (rig) => rig.send('echo a', { term: 2 })],
  'is bounced': ['not run', (rig) => rig.meet('bounce', 'echo a')],
  'is handed back': ['handed back', (rig) => rig.meet('handBack', 'echo a')],
};

for (const [name, [status, refuse]] of Object.entries(REFUSALS)) {
  t.test(`nothing overtakes a command that ${name}`, async (t) => {
    const rig = new LeaderRig().send('incr n');
    refuse(rig);
    t.same(rig.send('echo b').replies(), [`2 ${status}`, '3 not run']);
    t.same(rig.answer().replies(), ['1 answered OK']);
    rig.applied = 20;
    t.equal(rig.link.answeredUpTo, 20, 'no reply is owed');
    t.same(rig.send('echo c', { attempt: 2 }).replies(), ['4 answered c']);
    t.same(rig.ran, ['incr n', 'echo c']);
  });
}

t.test('nothing overtakes a command that turns out not to have run here', async (t) => {
  const rig = new LeaderRig().send('incr n').answer(NOT_RUN_HERE);
  t.same(rig.replies(), ['1 not leading']);
  t.same(rig.send('echo a').replies(), ['2 not run']);
});

t.test('a command runs until its deadline, unless its node was removed', async (t) => {
  const rig = new LeaderRig();
  t.same(rig.send('echo a', { deadline: 1000 }).replies(), ['1 answered a']);
  rig.isRemoved = true;
  t.same(rig.send('echo b').replies(), ['2 not leading']);
});

t.test('commands wait behind a held one, and follow it in order', async (t) => {
  const rig = new LeaderRig().meet('lock', 'echo a');
  rig.now = 2000;
  t.same(rig.send('echo b').send('echo c').sent(), []);
  t.ok(rig.link.backlogBytes > 2 * ECHO_BYTES);
  rig.session.transport.release();
  t.same([rig.ran, rig.link.backlogBytes], [['echo a', 'echo b', 'echo c'], 0]);
  rig.session.transport.release();
  t.same(rig.sent(), ['1 answered a', '2 answered b', '3 answered c']);
});

const CHANGES = {
  'its deadline has passed': [(rig) => rig.now++, ['1 not run', '2 not run']],
  'the term has ended': [(rig) => rig.replica.raft.term++, ['2 not leading', '1 not leading']],
  'its link is closed': [(rig) => rig.link.close(), []],
};

for (const [name, [change, replies]] of Object.entries(CHANGES)) {
  t.test(`a held command does not run once ${name}, nor those behind it`, async (t) => {
    const rig = new LeaderRig().meet('lock', 'echo a', { deadline: 1000 }).send('echo b');
    change(rig);
    rig.session.transport.release();
    t.same([rig.replies(), rig.ran], [replies, []]);
  });
}

t.test('a new command displaces a held one that its node has given up', async (t) => {
  const rig = new LeaderRig().meet('lock', 'echo a').send('echo b');
  rig.now = 2001;
  rig.send('echo c', { attempt: 2, deadline: 3000 });
  t.same(rig.replies(), ['1 not run', '2 not run', '3 answered c']);
  t.equal(rig.session.waiter, null);
});

t.test('a paused command goes back to its node well before its deadline', async (t) => {
  const rig = new LeaderRig().meet('pause', 'echo a').send('echo b');
  rig.meet('lock', 'echo c', { session: 8 }).send('echo d', { session: 9 }).sent();
  rig.sessions[2].waiter = { wait: { reason: 'pause' } };
  rig.now = 1600;
  rig.link.returnPaused();
  t.same(rig.replies(), []);
  rig.now++;
  rig.link.returnPaused();
  t.same(rig.replies(), ['1 not run', '2 not run']);
});

t.test('a blocking command that is unblocked before it began goes back', async (t) => {
  const rig = new LeaderRig().meet('lock', 'echo a').send('blpop q 0');
  t.same(rig.hear(FRAME_PROXY_UNBLOCK, [7, 0]).replies(), ['2 not run'], 'from the backlog');
  t.same(rig.hear(FRAME_PROXY_UNBLOCK, [7, 0]).replies(), ['1 not run'], 'from the hold');
  t.same([rig.hear(FRAME_PROXY_UNBLOCK, [7, 0]).replies(), rig.told], [[], []]);
});

t.test('what does not fit into the backlog is refused, with the rest of its attempt', async (t) => {
  const rig = new LeaderRig().meet('lock', 'echo a');
  rig.link.backlogBytes = LIMITS.proxiedBytes - ECHO_BYTES;
  t.same(rig.send('echo b').send('echo c').replies(), ['3 not run']);
  rig.session.transport.release();
  rig.link.backlogBytes = 0;
  t.same(rig.send('echo d').replies(), ['4 not run', '1 answered a', '2 answered b']);
  t.same(rig.send('echo c', { attempt: 2 }).replies(), ['5 answered c']);
});

/** A client that has used up its share with 16 writes, and has sent two more commands. */
function overShare(): LeaderRig {
  const rig = new LeaderRig();
  for (let i = 0; i < 16; i++) rig.send('incr n');
  rig.ran.length = 0;
  return rig.send('incr a').send('incr b');
}

t.test('commands beyond the share of their client wait for replies, in order', async (t) => {
  const rig = overShare();
  t.same(rig.ran, []);
  rig.answer().send('incr c');
  t.same(rig.ran, [], 'a new command does not take the free place');
  rig.sent();
  t.same(rig.ran, ['incr a']);
  rig.host.fairTurns.windowOf = () => 100;
  rig.session.transport.proceed();
  t.same(rig.ran, ['incr a', 'incr b', 'incr c'], 'a cheap client gets more');
});

t.test('a client with credit is not checked, and its replies renew that', async (t) => {
  const rig = new LeaderRig();
  rig.host.fairTurns.windowOf = () => 0;
  for (let i = 0; i < 20; i++) rig.send('echo a');
  t.equal(rig.ran.length, 16);
  rig.sent();
  t.equal(rig.ran.length, 20);
});

t.test('when the backlog is full, the share does not count', async (t) => {
  const rig = overShare();
  rig.link.backlogBytes += LIMITS.proxiedBytes;
  t.same([rig.send('incr c').replies(), rig.ran], [[], ['incr a', 'incr b', 'incr c']]);
});

t.test('nothing runs from the backlog of a closed link', async (t) => {
  const rig = overShare();
  rig.session.transport.close();
  t.same([rig.answer().sent(), rig.ran, rig.socket.ending], [[], [], 'destroyed']);
});

t.test('a client is abandoned while its node has no link', async (t) => {
  const { link, session } = new LeaderRig().send('echo a');
  t.equal(session.remote.isAbandoned, false);
  link.close();
  t.equal(session.remote.isAbandoned, true);
  link.isReplaced = true;
  t.equal(session.remote.isAbandoned, false);
});

t.test('so is a blocked client that was dropped with its removed node', async (t) => {
  const { link, sessions } = new LeaderRig().send('blpop q 0').send('echo a', { session: 8 });
  const [blocked, other] = sessions;
  other.gone = true;
  t.equal(other.remote.isAbandoned, false);
  other.gone = false;
  link.dropBlocked();
  t.same([blocked.remote.isAbandoned, other.remote.isAbandoned], [true, false]);
});

t.test(
  'only a member confirms the leader, for the term of its command, from level 3',
  async (t) => {
    const confirms = (from, change = (_rig) => {}) => {
      const rig = new LeaderRig(from).send('echo a');
      rig.replica.raft.isConfirmedBy = (node, term) => node !== 5 && term === 3;
      change(rig);
      return rig.session.remote.confirmsLeader;
    };
    t.same([confirms(2), confirms(5), confirms(FIRST_FOREIGN_NODE)], [true, false, false]);
    t.notOk(confirms(2, (rig) => rig.send('echo b', { term: 2 })));
    t.notOk(confirms(2, (rig) => rig.replica.keyspace.level--));
    t.notOk(confirms(2, (rig) => Object.assign(rig.host.node, { replica: null })));
  },
);

t.test('a link has answered up to the arrival of its oldest open command', async (t) => {
  const rig = new LeaderRig().send('incr n');
  rig.applied = 11;
  rig.send('incr n').send('blpop q 0');
  rig.applied = 20;
  t.equal(rig.link.answeredUpTo, 10);
  t.equal(rig.answer().link.answeredUpTo, 10, 'its reply is not written yet');
  rig.sent();
  t.equal(rig.link.answeredUpTo, 11);
  rig.answer().sent();
  t.equal(rig.link.answeredUpTo, 20, 'a command that blocks is ended by a later entry');
  t.equal(rig.answer().link.answeredUpTo, 11);
  t.same(rig.send('echo a').sent(), ['3 answered late OK', '4 answered a']);
  t.equal(rig.session.unsent, null);
});

t.test('a write with NOLOOP reports its entry ahead of its reply', async (t) => {
  const rig = new LeaderRig().hear(FRAME_PROXY_OBSERVE, [NO_LOOP, 50]).send('echo a');
  t.has(rig.session.remote, { observation: NO_LOOP, slowFrom: 50 });
  t.same(rig.send('incr n').sent(), ['proposed for 7: 16,3', '1 answered a']);
  t.same(rig.hear(FRAME_PROXY_OBSERVE, [0, 50]).send('incr n').answer().sent(), ['2 answered OK']);
});

t.test(
  'an early invalidation keeps its place among the replies, and others follow them',
  async (t) => {
    const rig = new LeaderRig().send('echo a');
    const invalidate = (key, isEarly) =>
      rig.session.remote.report({ kind: 'invalidation', words: [key], isEarly });
    invalidate('late', false);
    invalidate('early', true);
    t.same(rig.send('echo b').sent(), [
      '1 answered a',
      'invalidation for 7: early',
      '2 answered b',
      'invalidation for 7: late',
    ]);
    rig.socket.buffered = 8 * 1024 * 1024;
    invalidate('k', false);
    t.same(rig.sent(), ['invalidation for 7: k'], 'even over a congested link');
  },
);

t.test('other events are dropped when 8 MB wait for the link', async (t) => {
  const rig = new LeaderRig().send('incr n');
  const report = (word) => rig.session.remote.report({ kind: 'script-call', words: [word], db: 0 });
  rig.socket.buffered = 8 * 1024 * 1024;
  report('a');
  rig.socket.buffered--;
  report('b');
  report('c');
  t.same(rig.sent(), ['script-call for 7: b']);
  report('d');
  t.same(rig.sent(), ['script-call for 7: d']);
});

t.test('a long reply leaves at once, and the next does not overwrite it', async (t) => {
  const long = 'x'.repeat(20_000);
  const rig = new LeaderRig().send('echo a');
  rig.session.transport.flush(rig.session);
  t.same(rig.frames(), []);
  rig.send(`echo ${long}`).session.transport.flush(rig.session);
  t.same(rig.frames(), ['1 answered a', `2 answered ${long}`]);
  t.same(rig.send('echo b').sent(), ['3 answered b']);
});

t.test('replies wait while too many are unread', async (t) => {
  const rig = new LeaderRig().send('incr a').send('incr b').send('incr c').send('incr d');
  rig.answer('x'.repeat(MAX_UNREAD_REPLY_BYTES)).answer();
  t.equal(rig.sent().length, 1);
  t.same(rig.sent(), ['2 answered OK'], 'behind a huge reply');
  rig.socket.buffered = MAX_UNREAD_REPLY_BYTES + 1;
  rig.answer().sent();
  t.same(rig.answer().sent(), []);
  rig.link.drained();
  t.same(rig.sent(), ['4 answered OK']);
});

t.test('a client sees all groups while its own node says that it is standalone', async (t) => {
  const rig = new LeaderRig();
  const modeAfter = (flags) =>
    rig.hear(FRAME_PROXY_OBSERVE, [flags, 50]).send('echo a').session.mode;
  const modes = [0, STANDALONE, STANDALONE, 0].map(modeAfter);
  t.same(
    modes.map((mode) => mode.seesAllGroups),
    [false, true, true, false],
  );
  t.equal(modes[1], modes[2], 'the mode is not computed again for each command');
});
