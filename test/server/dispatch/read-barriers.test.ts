import t from 'tap';
import { Args } from '../../../src/resp/args.ts';
import { ErrorReply } from '../../../src/resp/reply.ts';
import { REPLY_OF_READ } from '../../../src/server/session/reply-state.ts';
import { PendingReply } from '../../../src/server/session/session.ts';
import { TABLE } from '../proxy/commands.ts';
import { ALL_HERE, ReadsRig } from './reads-rig.ts';

t.test('the reads of a turn share a barrier, and a later read needs a later one', async (t) => {
  const rig = new ReadsRig();
  rig.read('get a');
  rig.read('get b', 'yes', rig.newSession());
  t.same([rig.asked, rig.turn(), rig.raft.barriers, rig.reads.waiting], [['turn'], [], 1, 2]);
  rig.read('get c');
  rig.raft.readConfirmed = 1;
  t.same(rig.after('readsConfirmed'), ['A', 'B']);
  t.same([rig.confirm(), rig.reads.waiting], [['C'], 0]);
});

t.test(
  'only a held lease, a confirming follower or the setting `no` spares the barrier',
  async (t) => {
    const isAtOnce = (how, isHeld, confirmsLeader = false) => {
      const rig = new ReadsRig();
      rig.replica.liveness.lease.isHeld = isHeld;
      rig.read('get a', how, rig.newSession({ remote: { confirmsLeader } }));
      const answers = rig.turn().length;
      t.equal(answers + rig.raft.barriers, 1);
      return answers === 1;
    };
    t.same(
      [isAtOnce('lease', true), isAtOnce('no', false), isAtOnce('yes', false, true)],
      [true, true, true],
    );
    t.same([isAtOnce('lease', false), isAtOnce('yes', true)], [false, false]);
  },
);

t.test('a read under a lease neither takes nor spoils the barrier of its turn', async (t) => {
  const rig = new ReadsRig();
  rig.read('get a', 'lease', rig.newSession());
  rig.replica.liveness.lease.isHeld = true;
  rig.read('get b', 'lease');
  rig.replica.liveness.lease.isHeld = false;
  rig.read('get c', 'lease');
  t.same([rig.turn(), rig.confirm()], [['B'], ['A', 'C']]);
});

t.test('a read waits for what was committed, and for what its client has written', async (t) => {
  const rig = new ReadsRig();
  rig.raft.commit = 12;
  rig.read('get a');
  rig.read('get b', 'no', rig.newSession());
  rig.read('get c', 'no', rig.newSession({ lastWrite: 13 }));
  t.same(rig.confirm(), ['B']);
  t.same(
    [11, 12, 13].map((applied) => rig.turn({ applied })),
    [[], ['A'], ['C']],
  );
});

t.test('a settled lone server waits only for what it has shown', async (t) => {
  const indexAfter = (change) => {
    const rig = new ReadsRig();
    Object.assign(rig.raft, {
      commit: 12,
      configuration: { members: [1] },
      configurationIndex: 10,
    });
    change(rig);
    return rig.read('get a').index;
  };
  t.equal(
    indexAfter(() => {}),
    10,
  );
  t.equal(
    indexAfter((rig) => rig.shard(ALL_HERE)),
    12,
  );
  t.equal(
    indexAfter(({ raft }) => raft.configurationIndex++),
    12,
  );
  t.equal(
    indexAfter(({ raft }) => raft.term++),
    12,
  );
});

t.test(
  'a caching client also waits for evictions, and a search or script for settings',
  async (t) => {
    const rig = new ReadsRig();
    t.equal(rig.read('get a', 'yes', rig.newSession({ tracking: {} })).index, 14);
    rig.replica.appender.announceLimits = () => 15;
    t.equal(rig.read('get a').index, 10);
    const indexes = () => ['ft.search i *', 'eval_ro return 0'].map((line) => rig.read(line).index);
    t.same(indexes(), [15, 15]);
    rig.replica.space.isStuck = true;
    t.same(indexes(), [10, 10]);
    rig.replica.space.isStuck = rig.raft.acceptsProposals = false;
    t.same(indexes(), [10, 10]);
  },
);

t.test('no read runs while a snapshot is loaded, or beyond the share of its client', async (t) => {
  const rig = new ReadsRig();
  rig.replica.snapshots.isLoading = true;
  rig.replica.readIndexes.allowed = 1;
  rig.read('get a', 'stale');
  rig.read('get b', 'follower', rig.newSession());
  rig.read('get c', 'no', rig.newSession());
  t.same(rig.turn(), []);
  rig.replica.snapshots.isLoading = false;
  rig.session.share.isSpent = true;
  t.same(rig.turn(), ['B', 'C']);
});

/** By the node's clock `a` has expired, but no entry says so. */
function withDueKey(): ReadsRig {
  const rig = new ReadsRig();
  rig.data.call('PEXPIRE', 'a', '5');
  rig.data.now += 10;
  return rig;
}

t.test('a read that may see an expired key waits for an entry with the time', async (t) => {
  const needsTime = (line, db = 0, rig = withDueKey()) => {
    const args = Args.of(line.split(' '));
    return rig.reads.needsTime(TABLE.resolveInternal(args), args, db);
  };
  for (const line of ['get a', 'mget b a', 'dbsize', 'eval_ro return 1 b', 'sort_ro b by w*'])
    t.ok(needsTime(line), line);
  t.notOk(needsTime('get b') || needsTime('get a', 16) || needsTime('dbsize', 0, new ReadsRig()));
  const rig = withDueKey();
  t.same(
    ['get b', 'get a', 'get a'].map((line) => rig.read(line).index),
    [10, 11, 11],
  );
  t.same(rig.confirm(), ['B']);
  rig.data.apply();
  t.same(rig.turn({ applied: 11 }), ['null', 'null']);
  rig.data.call('PEXPIRE', 'c', '5');
  rig.data.now += 10;
  t.equal(rig.read('get c').index, 12, 'the next turn has its own entry');
});

t.test(
  'under a lease each read has its own time, and shares only an entry of that time',
  async (t) => {
    const rig = withDueKey();
    rig.replica.liveness.lease.isHeld = true;
    const indexAfter = (time) => {
      rig.data.now += time;
      return rig.read('get a', 'lease').index;
    };
    t.same([0, 0, 1].map(indexAfter), [11, 11, 12]);
  },
);

t.test('without such an entry a key does not expire, since it could come back', async (t) => {
  for (const change of [{ space: { isStuck: true } }, { raft: { acceptsProposals: false } }]) {
    const rig = withDueKey();
    for (const [name, fields] of Object.entries(change)) Object.assign(rig.replica[name], fields);
    rig.read('pttl a');
    t.same(rig.confirm(), ['5']);
  }
  const follower = withDueKey();
  follower.replica.readIndexes.allowed = 1;
  follower.read('pttl a', 'follower');
  t.same(follower.turn(), ['5']);
});

t.test('every kind of read runs at the time of its arrival', async (t) => {
  const rig = new ReadsRig();
  rig.data.call('PEXPIRE', 'a', '100');
  rig.data.call('PEXPIRE', 'b', '1');
  rig.replica.readIndexes.allowed = 1;
  for (const how of ['yes', 'follower', 'stale']) {
    rig.data.now += 10;
    rig.read('pttl a', how);
  }
  t.same(rig.confirm(), ['90', '80', '70']);
});

t.test("a follower's read waits for the leader's index and its client's writes", async (t) => {
  const rig = new ReadsRig();
  rig.raft.readConfirmed = 5;
  rig.read('get a', 'follower');
  rig.read('get b', 'follower', rig.newSession({ lastWrite: 11 }));
  t.same([rig.asked, rig.reads.onFollower, rig.turn()], [['turn', 'turn'], 2, []]);
  rig.replica.readIndexes.allowed = 1;
  t.same([rig.turn(), rig.turn({ applied: 11 })], [['A'], ['B']]);
});

t.test('it is checked again against rights that have changed meanwhile', async (t) => {
  const rig = new ReadsRig();
  rig.replica.readIndexes.allowed = 1;
  rig.access.refuseLate = () => new ErrorReply('NOPERM no more');
  rig.read('get a', 'follower');
  t.same(rig.turn(), ['A']);
  rig.access.restricts = () => true;
  rig.read('get a', 'follower');
  rig.read('get b');
  rig.read('get c', 'follower').sent = null;
  t.same(rig.confirm(), ['NOPERM', 'B', 'C']);
});

t.test('a search runs with the rights of its user', async (t) => {
  const rig = new ReadsRig();
  rig.access.restricts = () => true;
  const reads = [rig.read('get a'), rig.read('ft.search i *')];
  rig.confirm();
  t.same(
    reads.map(({ isRestricted }) => isRestricted),
    [false, true],
  );
});

t.test('a stale read waits only for what its client has seen', async (t) => {
  const rig = new ReadsRig();
  rig.raft.commit = 20;
  rig.read('get a', 'stale', rig.newSession({ lastWrite: 10 }));
  t.same(rig.asked, []);
  rig.read('get b', 'stale', rig.newSession({ lastWrite: 11 }));
  t.same([rig.asked.splice(0), rig.turn(), rig.turn({ applied: 11 })], [['commits'], ['A'], ['B']]);
});

t.test('a node has caught up once it has applied the log that it started with', async (t) => {
  const { reads, replica } = new ReadsRig();
  const isCaughtUp = (lastIndex) => {
    replica.store = { log: { recovered: { lastIndex } } };
    return reads.isCaughtUp;
  };
  t.same([10, 11].map(isCaughtUp), [true, false]);
});

t.test('nothing is read before there is a dataset', async (t) => {
  const rig = new ReadsRig(false);
  const pending = rig.read('get a');
  rig.read('get b', 'follower');
  rig.release(() => true);
  t.same([rig.reads.isReady(pending), rig.reads.isCaughtUp], [false, false]);
  rig.reads.attach(rig.replica);
  t.same(rig.asked, ['attach']);
  t.equal(
    rig.reads.run(new PendingReply(rig.session, REPLY_OF_READ, { kind: 'local' })),
    null,
    'nor for a local command',
  );
});

t.test('to ask who has stored the log hurries the spared nodes', async (t) => {
  const { keyspace, replica, raft, asked } = new ReadsRig();
  Object.assign(raft, { durable: 9, progress: () => [] });
  Object.assign(replica, { settings: { raftLogFsync: true }, expedite: () => asked.push('hurry') });
  t.same([keyspace.storedBy(), asked], [[9], ['hurry']]);
});

t.test('a client is flushed when its reads are over, and forgotten when it has gone', async (t) => {
  const rig = new ReadsRig();
  rig.read('get a', 'yes', rig.newSession({ gone: true }));
  rig.read('get b');
  rig.session.replies.isDirty = true;
  rig.session.replies.enqueue(new PendingReply(rig.session, 99));
  t.same([rig.confirm(), rig.reads.waiting, rig.asked], [['B'], 0, ['turn', 'flush']]);
});

t.test('a barrier from a lost leadership proves nothing in the next', async (t) => {
  const rig = new ReadsRig();
  rig.read('get a');
  rig.read('get b', 'follower', rig.newSession({ name: 'plain', lastWrite: 50 }));
  t.same([rig.follow(1), rig.turn(), rig.raft.barriers], [[], [], 1]);
  rig.follow(0);
  rig.read('get c', 'stale');
  t.same([rig.confirm(), rig.turn(), rig.reads.waiting], [[], [], 3]);
  rig.raft.commit = 12;
  rig.asked.length = 0;
  t.same([rig.follow(1), rig.turn(), rig.asked, rig.reads.waiting], [[], [], ['turn'], 2]);
  t.same([rig.confirm(), rig.turn({ applied: 12 })], [[], ['A', 'C', 'B']]);
  t.equal(rig.raft.barriers, 2);
});

t.test('a resumed read waits for its new barrier, and a later read keeps its own', async (t) => {
  const rig = new ReadsRig();
  rig.read('get a');
  rig.follow(0);
  rig.confirm();
  rig.follow(1);
  rig.session.lastWrite = 11;
  rig.read('get b');
  t.same([rig.turn(), rig.turn(), rig.confirm()], [[], [], ['A']]);
});

t.test('reads go to the next leader, each in the way of its client', async (t) => {
  const rig = new ReadsRig();
  const forwarded = rig.read('get a', 'follower');
  rig.read('get a', 'yes', rig.newSession({ transport: { kind: 'proxy' } }));
  for (const [line, how] of [
    ['get b', 'yes'],
    ['mget c b', 'stale'],
    ['dbsize', 'yes'],
  ])
    rig.read(line, how, rig.newSession()).sent = null;
  const dismissed = rig.newSession({ id: 2 });
  rig.host.clients.set(2, { role: 'dismissed' });
  rig.read('get a', 'yes', dismissed);
  const moved = [3300, 7365, 0].map((slot) => `MOVED ${slot} node2:1`);
  t.same(rig.follow(2), ['forwarded', 'not run', ...moved, 'TIMEOUT']);
  t.same(
    [forwarded.isFollowerRead, rig.reads.waiting, dismissed.replies.out.length],
    [false, 0, 0],
  );
  t.ok(rig.asked.includes('flush'));
});

t.test('a client whose reads were forwarded is flushed', async (t) => {
  const rig = new ReadsRig();
  rig.read('get a');
  t.same([rig.follow(2), rig.asked], [['forwarded'], ['turn', 'flush']]);
});

t.test('without a leader, reads are given up after the hold time of their client', async (t) => {
  const rig = new ReadsRig();
  rig.read('get a');
  rig.read('get b', 'yes', Object.defineProperty(rig.newSession(), 'outageHold', { value: 700 }));
  rig.session.replies.isDirty = true;
  rig.follow(0);
  const after = (time) => {
    rig.now += time;
    return rig.after('tick');
  };
  t.same([499, 1, 199].map(after), [[], ['CLUSTERDOWN'], []]);
  t.same([rig.reads.waiting, rig.asked.at(-1), after(1)], [1, 'flush', ['CLUSTERDOWN']]);
  rig.settings.raftElectionHold = 0;
  rig.read('get a');
  t.same(rig.follow(0), ['TIMEOUT']);
});

t.test('a follower that stalls sends its waiting reads to the leader, once', async (t) => {
  for (const event of ['turnEnded', 'memberTick']) {
    const rig = new ReadsRig();
    rig.settings.raftElectionHold = 0;
    rig.follow(2);
    rig.read('get a', 'follower');
    t.same(rig.after(event), []);
    rig.replica.readIndexes.isStalled = true;
    t.same(rig.after(event), ['forwarded']);
    rig.read('get b', 'follower', rig.newSession());
    t.same(rig.after(event), []);
  }
});

t.test('a stall without a leader is an election, and a leader does not stall', async (t) => {
  const rig = new ReadsRig();
  rig.settings.raftElectionHold = 0;
  rig.replica.readIndexes.isStalled = true;
  rig.read('get a');
  t.same(rig.after('memberTick'), []);
  Object.assign(rig.replica, { isLeader: false, leader: 0 });
  t.same(rig.after('memberTick'), ['TIMEOUT']);
});
