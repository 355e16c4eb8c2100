import t from 'tap';
import { Simulation } from '../machine/sim-world.ts';
import { Pending, pipeline } from '../scene.ts';
import { addressOf, ShardedCluster, sharded } from './sharded-cluster.ts';

/** The slot of `{b}`, which the first of two groups has. */
const SLOT = 3300;
const replicaOf = (node) => node.server.node.replica;
const departure = (s, node) => s.view(node)?.state.departure ?? null;

function startMove(s, from = 0, to = 1, slots = `${SLOT}`) {
  return new Pending(s.client(s.leader(from)), 'RAFT.SLOTS', 'MOVE', s.id(to), slots);
}

t.test(
  'keys of all types and databases arrive with their deadlines, and leave the source',
  async (t) => {
    const s = new ShardedCluster(new Simulation({ seed: 1 }));
    const machines = [s.start(3), s.start(3)].flatMap(({ nodes }) =>
      nodes.map((node) => node.machine),
    );
    const wall = ({ world }) => world.clock.wall();
    // With equal clocks, deadlines stay exactly as they are.
    for (const machine of machines) machine.stepWallClock(wall(machines[0]) - wall(machine));
    s.form([3, 3]);
    const writes = [
      ['SET', '{b}s', 'v', 'PX', '500000'],
      ['HSET', '{b}h', 'f', '1', 'g', '2'],
      ['HPEXPIRE', '{b}h', '400000', 'FIELDS', '1', 'f'],
      ['ZADD', '{b}z', '1.5', 'm'],
      ['XADD', '{b}x', '1-1', 'f', 'v'],
      ['XGROUP', 'CREATE', '{b}x', 'g', '0'],
      ['XREADGROUP', 'GROUP', 'g', 'c', 'STREAMS', '{b}x', '>'],
      ['SETRANGE', '{b}large', '900000', 'end'],
      ['PEXPIRE', '{b}large', '600000'],
      ['SET', 'stays{f}', '1'],
      ['SELECT', '3'],
      ['RPUSH', '{b}l', 'a', 'b'],
    ];
    const reads = [
      ...['s', 'h', 'z', 'x', 'large'].flatMap((key) => [
        ['DUMP', `{b}${key}`],
        ['PEXPIRETIME', `{b}${key}`],
      ]),
      ['SELECT', '3'],
      ['LRANGE', '{b}l', '0', '-1'],
    ];
    pipeline(s.groups[0], s.client(s.leader(0)), ...writes);
    const before = pipeline(s.groups[0], s.client(s.leader(0)), ...reads);
    t.equal(s.move(0, 1, SLOT), 'OK');
    t.same(pipeline(s.groups[0], s.client(s.leader(1)), ...reads), before);
    t.equal(s.call(s.leader(0), 'GET', '{b}s'), `-MOVED ${SLOT} ${addressOf(s.leader(1))}`);
    s.settle();
    t.same(
      s.groups[0].nodes.map((node) => replicaOf(node).keyspace.size),
      [1, 1, 1],
    );
    t.equal(new Set(s.groups[1].converge()).size, 1);
  },
);

t.test('a copy under way is hidden, and survives FLUSHALL at the target', async (t) => {
  const s = sharded(2, [1, 1]);
  const [a, b] = [s.leader(0), s.leader(1)];
  s.must(
    a,
    'EVAL',
    'for i = 1, 400 do redis.call("SET", "{b}" .. i, string.rep("x", 20000)) end',
    1,
    'b',
  );
  s.must(b, 'SET', 'foo', 1);
  const move = startMove(s);
  s.groups[0].until('keys arrive', () => replicaOf(b).keyspace.size > 1);
  const asked = [
    ['DBSIZE'],
    ['KEYS', '*'],
    ['SCAN', '0', 'COUNT', '1000'],
    ['RANDOMKEY'],
    ['FLUSHALL'],
    ['DBSIZE'],
  ];
  t.same(pipeline(s.groups[0], s.client(b), ...asked), [
    1,
    ['foo'],
    ['0', ['foo']],
    'foo',
    'OK',
    0,
  ]);
  s.groups[0].until('it has moved', () => move.reply === 'OK');
  t.equal(s.call(b, 'DBSIZE'), 400);
});

for (const victim of [0, 1]) {
  t.test(
    `the leader of the ${victim === 0 ? 'source' : 'target'} dies just after the release`,
    async (t) => {
      const s = sharded(3 + victim, [3, 3]);
      const a = s.leader(0);
      s.must(a, 'SET', 'b', 'kept');
      const doomed = s.leader(victim);
      startMove(s);
      s.groups[0].until('released', () => departure(s, a) !== null);
      doomed.crash('power');
      s.pass(3000);
      s.settle();
      t.equal(s.call(s.leader(1), 'GET', 'b'), 'kept');
    },
  );
}

t.test('with raft.election-hold 0 a command still waits for a hand-over', async (t) => {
  const s = sharded(5, [1, 1]);
  const a = s.leader(0);
  s.must(a, 'CONFIG', 'SET', 'raft.election-hold', 0);
  s.must(a, 'SET', 'b', 'kept');
  startMove(s);
  s.groups[0].until('released', () => departure(s, a) !== null);
  t.equal(s.call(a, 'GET', 'b'), `-MOVED ${SLOT} ${addressOf(s.leader(1))}`);

  startMove(s, 0, 1, '3168');
  s.groups[0].until('released again', () => departure(s, a) !== null);
  s.groups[1].node(0).crash('power');
  t.match(s.call(a, 'GET', 'f'), /^-CLUSTERDOWN Hash slot is being moved/, 'but not for ever');
});

t.test(
  'slots that were released to a lost group wait, until they are seized with their keys',
  async (t) => {
    const s = sharded(5, [1, 1]);
    const [a, lost] = [s.leader(0), s.id(1)];
    s.must(a, 'SET', 'b', 'kept');
    const move = startMove(s);
    s.groups[0].until('released', () => departure(s, a) !== null);
    s.groups[1].node(0).crash('power');
    t.match(s.call(a, 'GET', 'b'), /^-CLUSTERDOWN /);
    t.equal(s.call(a, 'SET', 'f', 1), 'OK', 'other slots go on');
    s.groups[0].until('the operator is told', () => move.reply === 'ERR');
    t.match(s.call(a, 'RAFT.SLOTS', 'SEIZE', lost), /Add ACCEPT-DATA-LOSS/);
    t.equal(s.call(a, 'RAFT.SLOTS', 'SEIZE', lost, 'ACCEPT-DATA-LOSS'), 'OK');
    t.same([s.call(a, 'GET', 'b'), s.call(a, 'SET', 'foo', 1)], ['kept', 'OK']);
  },
);

t.test('a full target, or one with fewer databases, refuses before anything moves', async (t) => {
  const s = sharded(6, [1, 1]);
  const a = s.leader(0);
  s.must(
    a,
    'EVAL',
    'for i = 1, 1200 do redis.call("SET", "{" .. KEYS[1] .. "}" .. i, string.rep("x", 9000)) end',
    1,
    'b',
  );
  s.must(s.leader(1), 'CONFIG', 'SET', 'maxmemory', '8mb');
  t.match(s.move(0, 1, '0-8191'), /^-ERR cannot move slots to group \w+: OOM it is too full/);
  s.must(s.leader(1), 'CONFIG', 'SET', 'maxmemory-policy', 'volatile-lru');
  t.match(s.move(0, 1, '0-8191'), /OOM it is too full/, 'it evicts nothing for them');
  s.link(s.start(1, ['--databases', '2']));
  t.match(s.move(0, 2, '0-8191'), /it has 2 databases, and the source has 16/);
  s.settle();
  t.same(
    s.call(a, 'CLUSTER', 'SLOTS').map(([first, last]) => [first, last]),
    [
      [0, 8191],
      [8192, 16383],
    ],
  );
});

t.test(
  'a blocked cluster client is sent on, and WATCH notices a move there and back',
  async (t) => {
    const s = sharded(7, [1, 1]);
    const a = s.leader(0);
    const blocked = new Pending(s.client(a), 'BLPOP', '{b}q', '0');
    const watcher = s.client(a);
    pipeline(s.groups[0], watcher, ['WATCH', '{b}missing']);
    s.move(0, 1, SLOT);
    // The two replies take different connections, and either may arrive first.
    s.pass(5);
    t.equal(blocked.reply, 'MOVED');
    s.must(s.leader(1), 'SET', '{b}missing', 1);
    s.must(s.leader(1), 'DEL', '{b}missing');
    s.move(1, 0, SLOT);
    const transaction = [['MULTI'], ['SET', 'b', '1'], ['EXEC']];
    t.same(pipeline(s.groups[0], watcher, ...transaction).at(-1), null);
    t.same(pipeline(s.groups[0], watcher, ['WATCH', '{b}missing'], ...transaction).at(-1), ['OK']);
  },
);

t.test('MIGRATESLOTS runs in the background, is listed, and can be cancelled', async (t) => {
  const s = sharded(8, [1, 1]);
  const a = s.leader(0);
  const name = s.call(s.leader(1), 'CLUSTER', 'MYID');
  const migrate = (first, last) => [
    'CLUSTER',
    'MIGRATESLOTS',
    'SLOTSRANGE',
    `${first}`,
    `${last}`,
    'NODE',
    name,
  ];
  const replies = pipeline(s.groups[0], s.client(a), migrate(0, 9), migrate(5, 20), [
    'CLUSTER',
    'CANCELSLOTMIGRATIONS',
  ]);
  t.same(replies, ['OK', 'ERR', 'OK']);
  t.equal(s.call(a, ...migrate(100, 199)), 'OK');
  s.pass(500);
  s.settle();
  t.same(
    s.call(a, 'CLUSTER', 'GETSLOTMIGRATIONS').map((move) => [move[5], move[15]]),
    [
      ['100-199', 'success'],
      ['0-9', 'cancelled'],
    ],
  );
  t.same(
    s.call(a, 'CLUSTER', 'SLOTS').map(([first]) => first),
    [0, 100, 200, 8192],
  );
});

t.test('a move causes no keyspace notifications', async (t) => {
  const s = sharded(9, [1, 1], ['--notify-keyspace-events', 'EAn']);
  s.must(s.leader(0), 'SET', 'b', 1);
  const messages = [];
  for (const node of s.nodes) {
    const client = s.groups[0].client([node.address], 0, false, [['HELLO', '3']], (push) =>
      messages.push(push.items),
    );
    client.send(['PSUBSCRIBE', '*'], () => {});
  }
  s.pass(100);
  s.move(0, 1, SLOT);
  s.settle();
  s.must(s.leader(1), 'DEL', 'b');
  s.pass(100);
  t.same(
    messages.filter(([kind]) => kind === 'pmessage').map((items) => items.slice(2)),
    [['__keyevent@0__:del', 'b']],
  );
});

t.test('slots that move one by one cost two entries at each side, and share sweeps', async (t) => {
  const s = sharded(21, [1, 1]);
  const [a, b] = [s.leader(0), s.leader(1)];
  s.must(a, 'SET', '{b}', 'moves');
  const before = [a, b].map((node) => replicaOf(node).raft.last);
  const began = s.simulation.now;
  for (let slot = SLOT - 20; slot < SLOT + 20; slot++) t.equal(s.move(0, 1, slot), 'OK');
  const sweeps = (s.simulation.now - began) / 100 + 2;
  t.ok(sweeps < 20);
  t.ok(replicaOf(a).raft.last - before[0] <= 80 + sweeps);
  t.equal(replicaOf(b).raft.last - before[1], 80);
  s.settle();
  t.equal(replicaOf(a).keyspace.size, 0);
});

t.test(
  'an attempt of a later term, which a recovered source has forgotten, gives way',
  async (t) => {
    const s = sharded(22, [1, 1]);
    const [a, b] = [s.leader(0), s.leader(1)];
    s.must(a, 'SET', 'b', 'kept');
    const slots = [{ first: SLOT, last: SLOT, epoch: 1 }];
    const piece = { source: s.id(0), attempt: [99, 1], number: 0, slots, isLast: false, clock: 0 };
    s.pass(1000);
    t.equal(
      s.call(b, 'RAFT.SLOTS', 'PIECE', s.id(1), JSON.stringify({ piece, needs: null }), ''),
      'stored',
    );
    const began = s.simulation.now;
    t.equal(s.move(0, 1, SLOT), 'OK');
    t.ok(s.simulation.now - began < 5000);
    t.equal(s.call(b, 'GET', 'b'), 'kept');
  },
);

t.test(
  'of two moves that fit a target only singly, one is refused and evicts nothing',
  async (t) => {
    const s = sharded(8, [1, 1, 1]);
    const fill =
      'for i = 1, ARGV[1] do redis.call("SETEX", KEYS[1] .. i, 900, ("x"):rep(9000)) end';
    const target = s.leader(2);
    s.must(s.leader(0), 'EVAL', fill, 1, '{b}', 550);
    s.must(s.leader(1), 'EVAL', fill, 1, '{c}', 550);
    s.must(target, 'EVAL', fill, 1, '{a}', 100);
    s.must(target, 'CONFIG', 'SET', 'maxmemory', '8mb', 'maxmemory-policy', 'volatile-lru');
    const moves = ['3300', '7365'].map(
      (slot, i) => new Pending(s.client(s.leader(i)), 'RAFT.SLOTS', 'MOVE', s.id(2), slot),
    );
    s.pass(5000);
    t.same(moves.map(({ reply }) => reply).sort(), ['ERR', 'OK']);
    t.equal(s.call(target, 'DBSIZE'), 650);
  },
);

t.test('a deposed leader that applies its own release runs no read that came later', async (t) => {
  const s = sharded(1, [3, 1], ['--raft.follower-reads', 'yes']);
  const old = s.leader(0);
  const mates = s.groups[0].nodes.filter((node) => node !== old).map(({ machine }) => machine.name);
  const { network } = s.simulation;
  s.must(old, 'SET', '{b}', 'old');
  const { last } = replicaOf(old).raft;
  startMove(s);
  s.groups[0].until('the release is appended', () => replicaOf(old).raft.last > last);
  // The others get the entry, and commit it under a new leader.
  for (const mate of mates) network.cut(mate, old.machine.name);
  s.groups[0].until('the target serves the slot', () => s.view(s.leader(1)).serves(SLOT));
  s.must(s.leader(1), 'SET', '{b}', 'new');
  // With a slow disk, it follows its successor for a while before it applies anything.
  old.machine.disk.slowSyncs(300);
  for (const mate of mates) network.heal(mate, old.machine.name);
  const reads = Array.from({ length: 100 }, () => {
    s.pass(20);
    return new Pending(s.client(old), 'GET', '{b}');
  });
  s.pass(5000);
  t.notMatch(JSON.stringify(reads.map(({ reply }) => reply)), /old/);
  t.match(JSON.stringify(reads.at(-1).reply), /MOVED/);
});
