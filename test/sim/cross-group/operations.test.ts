/** Where commands across groups meet backups, upgrades and new members. */
import t from 'tap';
import { Prng } from '../../../src/base/prng.ts';
import { ShardedCluster } from '../groups/sharded-cluster.ts';
import { Simulation } from '../machine/sim-world.ts';
import { PlainClient, STANDALONE, WITH_ERRORS } from '../standalone/plain-client.ts';
import { restoreGroup } from '../swarm/actions/backups.ts';
import { emptyNodes } from '../swarm/actions/members.ts';
import { admin } from '../swarm/admin.ts';
import { Connection } from '../swarm/connection.ts';
import { story } from '../swarm/story.ts';
import { exec, threeGroups } from './three-groups.ts';

const PORT = { 'raft.standalone-port': '6400' };
const connect = (run, node) =>
  new Connection(run, new Prng(0, 1), { node, isStandalone: true, client: 'operator' });

t.test("a backup's pause ends with its connection, and not with another's", async (t) => {
  const { s, connect } = threeGroups(1, [1, 1, 1]);
  const [first, second] = [0, 1].map(() => s.nodes.map((node) => connect(node, 6379)));
  for (const tool of [...first, ...second]) tool.call('RAFT.SLOTS', 'PAUSE', 10_000);
  const client = connect();
  client.send('MSET', 'a', 1, 'b', 1);
  for (const tool of first) tool.call('RAFT.SLOTS', 'PAUSE', 0);
  s.pass(500);
  t.same(client.heard, []);
  for (const tool of second) tool.close();
  s.pass(100);
  t.same(client.heard, ['OK']);
});

t.test("moves stay paused for a backup when a standby's copy has ended", async (t) => {
  const { s, connect } = threeGroups(1, [1, 1, 1]);
  const [backup, copy, mover] = [0, 1, 2].map(() => connect(s.nodes[1], 6379));
  backup.call('RAFT.SLOTS', 'PAUSE', 10_000);
  copy.call('RAFT.SLOTS', 'PAUSE', 10_000, 'MOVES');
  mover.send('RAFT.SLOTS', 'MOVE', s.id(0), 6000);
  copy.call('RAFT.SLOTS', 'PAUSE', 0);
  s.pass(500);
  t.same(mover.heard, []);
  backup.close();
  s.pass(500);
  t.same(mover.heard, [], 'the pause of moves outlasts its connection');
  copy.call('RAFT.SLOTS', 'PAUSE', 0);
  s.pass(500);
  t.same(mover.heard, ['OK'], 'and then anybody can end it');
});

t.test('a node that is elected while it stops passes the leadership on', async (t) => {
  const { s, connect } = threeGroups(1, [3, 1, 1]);
  const leader = s.leader(0);
  const stopping = s.groups[0].nodes.find((node) => node !== leader);
  const writer = connect(leader);
  // A command for a group that hangs keeps the node from stopping at once.
  s.must(s.leader(1), 'CLIENT', 'PAUSE', 3000);
  const waiting = connect(stopping);
  waiting.send('SET', 'c', 1);
  s.pass(50);
  stopping.machine.call(() => stopping.server.shutdown('graceful'));
  s.must(leader, 'RAFT.TRANSFER_LEADER', stopping.server.node.replica.self);
  s.pass(500);
  t.same([stopping.machine.running, stopping.leads], [true, false]);
  t.equal(writer.call('SET', 'b', 1), 'OK');
  s.pass(3000);
  t.same([waiting.heard, stopping.machine.running], [['OK'], false]);
});

t.test("a group's only node does not wait out a pause when it stops", async (t) => {
  const { s, connect } = threeGroups(1, [1, 1, 1]);
  const node = s.nodes[1];
  const [tool, mover, client] = [connect(node, 6379), connect(node, 6379), connect(node)];
  tool.call('RAFT.SLOTS', 'PAUSE', 30_000);
  mover.send('RAFT.SLOTS', 'MOVE', s.id(0), 6000);
  // The group with more of a script's keys decides, so this node's must prepare.
  client.send('EVAL', "return redis.call('SET', KEYS[1], 1)", 3, 'c', 'a', '{a}2');
  s.pass(200);
  t.same([mover.heard, client.heard], [[], []]);
  node.machine.call(() => node.server.shutdown('graceful'));
  s.pass(1000);
  t.same([mover.heard, client.heard, node.machine.running], [['OK'], ['OK'], false]);
});

async function slowBackup(run, [a, b], command) {
  const client = connect(run, a);
  await client.call('MSET', 'a', '1', 'b', '1');
  for (const node of [a, b]) await run.ask(node, 'CONFIG', 'SET', 'raft.snapshot-delay', '5');
  const backup = admin(run, [...command, '--from', a.at, 'backup']);
  await run.sleep(20);
  return { backup, write: await client.call('MSET', 'a', '2', 'b', '2') };
}

for (const command of [['backup', '--all'], ['export']])
  t.test(`${command[0]}: writes go on while the snapshots are being written`, (t) =>
    story(
      t,
      { groups: [1, 1] },
      async (run, nodes) => {
        const { backup, write } = await slowBackup(run, nodes, command);
        t.equal(write.value, 'OK');
        t.ok(write.end - write.start < 500, `it waited for ${write.end - write.start} ms`);
        const { status, text, start } = await backup;
        t.equal(status, 0);
        t.notMatch(text, /starting over/);
        t.ok(run.now - start > 5000);
      },
      PORT,
    ),
  );

t.test('a backup does not wait for a move that its source has given up', (t) =>
  story(
    t,
    { groups: [1, 1] },
    async (run, [a, b]) => {
      await run.ask(a, 'SET', 'b', '1');
      run.ask(a, 'RAFT.SLOTS', 'MOVE', b.group.id, '3300');
      const hasArrival = () => b.replica.keyspace.slots.state.arrivals.length > 0;
      await run.tasks.until(hasArrival, 1000, 0.05);
      a.crash('kill');
      a.restart();
      await run.sleep(2000);
      t.ok(hasArrival());
      const { status, start } = await admin(run, ['backup', '--all', '--from', a.at, 'backup']);
      t.equal(status, 0);
      t.ok(run.now - start < 1000, `it took ${run.now - start} ms`);
    },
    PORT,
  ),
);

t.test('level 2: a BLMOVE from before sharding pushes to no slot that has left', (t) =>
  story(
    t,
    { groups: [1] },
    async (run, [node]) => {
      const moving = connect(run, node).call('BLMOVE', 'a', 'b', 'LEFT', 'LEFT', '0');
      await run.sleep(100);
      const [other] = await emptyNodes(run, 1);
      await run.ask(other, 'CLUSTER', 'MEET', node.address.host, '6379');
      const { value: name } = await run.ask(node, 'CLUSTER', 'MYID');
      await run.ask(other, 'CLUSTER', 'SETSLOT', '0', 'IMPORTING', name);
      run.fleet.poll();
      t.equal((await run.ask(node, 'RAFT.SLOTS', 'MOVE', other.group.id, '3300')).value, 'OK');
      await run.ask(node, 'RPUSH', 'a', 'job');
      t.match((await moving).error, /^CROSSSLOT/);
      t.same((await run.ask(node, 'LRANGE', 'a', '0', '-1')).value, ['job']);
    },
    { ...PORT, 'raft.max-feature-level': '2' },
  ),
);

t.test('a member that has just joined answers no CROSSSLOT', (t) =>
  story(
    t,
    { groups: [1, 1] },
    async (run, [a]) => {
      await connect(run, a).call('MSET', 'a', '1', 'b', '2');
      const [node] = await emptyNodes(run, 1);
      node.machine.disk.slowSyncs(50);
      await run.ask(node, 'RAFT.CLUSTER', 'JOIN', a.at);
      t.same((await connect(run, node).call('MGET', 'a', 'b')).value, ['1', '2']);
    },
    PORT,
  ),
);

t.test(
  'a client in a loop costs each group one sync per transaction, and leaves no lock',
  async (t) => {
    const { s, connect, ledger } = threeGroups(4, [1, 1, 1]);
    const client = connect();
    const syncs = () => Number(client.info('raft').raft_fsync_count);
    const before = syncs();
    for (let i = 0; i < 100; i++) client.call('MSET', 'a', i, 'b', i);
    s.pass(10);
    t.notOk(ledger(0).hasLocks);
    t.ok(syncs() - before < 130, `${syncs() - before} syncs`);
  },
);

t.test('a leader that is elected again has forgotten the pause', async (t) => {
  const { s, connect, until } = threeGroups(1, [3, 1, 1]);
  const leader = s.leader(0);
  const tool = connect(leader, 6379);
  tool.call('RAFT.SLOTS', 'PAUSE', 10_000);
  tool.call('RAFT.TRANSFER_LEADER');
  until(() => ![leader, undefined].includes(s.groups[0].leader()));
  s.pass(100);
  s.must(s.leader(0), 'RAFT.TRANSFER_LEADER', leader.server.node.replica.self);
  const client = connect(leader);
  client.send('MSET', 'a', 1, 'b', 1);
  s.pass(1000);
  t.same(client.heard, ['OK']);
});

t.test('BLMOVE from an empty list times out during a pause', async (t) => {
  const { s, connect } = threeGroups(1, [1, 1, 1]);
  const [idle, busy] = [connect(), connect()];
  busy.call('RPUSH', 'c', 'job');
  for (const node of s.nodes) connect(node, 6379).call('RAFT.SLOTS', 'PAUSE', 3000);
  idle.send('BLMOVE', 'a', 'b', 'LEFT', 'LEFT', 1);
  busy.send('BLMOVE', 'c', 'b', 'LEFT', 'LEFT', 1);
  s.pass(1200);
  t.same([idle.heard, busy.heard], [[null], []]);
  t.equal(busy.next(), 'job');
});

t.test('RENAME brings no value into a full group, but takes one out', async (t) => {
  const { s, connect } = threeGroups(1, [1, 1, 1]);
  const client = connect();
  client.call('SET', '{a}full', 'x'.repeat(200_000));
  s.must(s.leader(2), 'CONFIG', 'SET', 'maxmemory', '100kb');
  // The size decides which group runs the command.
  for (const size of [1, 100_000]) {
    client.call('SET', 'b', 'x'.repeat(size));
    for (const name of ['RENAME', 'RENAMENX']) t.match(client.call(name, 'b', 'a'), /^-OOM/);
    t.same([client.call('STRLEN', 'b'), client.call('EXISTS', 'a')], [size, 0]);
  }
  t.equal(client.call('RENAME', '{a}full', 'a'), 'OK');
  t.equal(client.call('RENAME', 'a', 'b'), 'OK');
});

t.test('a restarted node does not warn that the cluster has become sharded', async (t) => {
  const { s, connect } = threeGroups(1);
  const { nodes } = s.groups[0];
  s.pass(500);
  for (const node of nodes) node.crash('power');
  for (const node of nodes) node.restart();
  s.pass(100);
  t.equal(connect(nodes[0]).call('MSET', 'a', 1, 'b', 1), 'OK');
  t.equal(nodes[0].server.services.sharding.crossSlotCommand, null);
});

/** The group of `b` is at level 3, and that of `a` at level 2. */
function halfUpgraded() {
  const s = new ShardedCluster(new Simulation({ seed: 3 }), STANDALONE);
  s.start(1);
  s.start(1, ['--raft.max-feature-level', '2']);
  return s.form([1, 1]);
}

t.test('a script that finds a key in a group of level 2 changes nothing', async (t) => {
  const s = halfUpgraded();
  const client = new PlainClient(s.simulation, s.nodes[0]);
  const script = "redis.call('incr', KEYS[1]) redis.call('incr', ARGV[1])";
  t.match(client.call('EVAL', script, 1, 'b', 'a'), /^-CROSSSLOT .* level 3/);
  t.equal(client.call('GET', 'b'), null);
});

t.test('no slot is locked for a group of level 2, which could not resolve the lock', async (t) => {
  const s = halfUpgraded();
  const [coordinator, old] = s.nodes;
  old.crash('power');
  new PlainClient(s.simulation, coordinator).send('MSET', 'a', 1, 'b', 1);
  s.pass(100);
  coordinator.crash('power');
  for (const node of s.nodes) node.restart();
  s.pass(3000);
  t.equal(new PlainClient(s.simulation, coordinator).call('INCR', 'b'), 1);
});

t.test('reads that are under way do not notice a change of the placement rules', async (t) => {
  const { s, connect } = threeGroups(1, [3, 1, 1], ['--raft.follower-proxy', 'no']);
  const readers = [connect(s.leader(0), 6379), connect(s.leader(1))];
  const operator = connect(s.leader(0), 6379);
  operator.call('HSET', 'b', 'field', 'value');
  for (let db = 1; db < 10; db++) {
    operator.send('RAFT.SLOTS', 'RULE', 'ADD', 'DB', db);
    while (operator.heard.length < db) {
      for (const reader of readers) reader.send('HGET', 'b', 'field');
      s.pass(0.2);
    }
    s.pass(100);
  }
  t.same([...new Set(operator.heard)], ['OK']);
  for (const { heard } of readers) t.same([...new Set(heard)], ['value']);
});

t.test('a transaction on the slot of the first rule waits for a group that lacks it', async (t) => {
  const { s, connect, until } = threeGroups(1, [1, 1, 1]);
  const [coordinator, far, near] = [0, 1, 2].map((i) => s.leader(i));
  const [client, operator] = [connect(near), connect(coordinator, 6379)];
  client.call('SELECT', 1);
  const { network } = s.simulation;
  network.setLatency(coordinator.machine.name, far.machine.name, {
    ...network.options.latency,
    minimum: 20,
  });
  operator.send('RAFT.SLOTS', 'RULE', 'ADD', 'DB', 1, 'SLOT', 7365);
  until(() => s.view(near).rulesVersion > 0);
  t.equal(s.view(far).rulesVersion, 0);
  t.same(exec(client, ['INCR', 'a'], ['INCR', 'b']), [1, 1]);
});

t.test('no part of a transaction commits while its script is in a group that follows', (t) =>
  story(
    t,
    { groups: [1, 1] },
    async (run, [first, second]) => {
      await run.ask(first, 'REPLICAOF', '10.0.0.99', '6379');
      const client = connect(run, second);
      const script = ['EVAL', "return redis.pcall('incr', KEYS[1])", '1', 'b'];
      const results = await client.send([['MULTI'], ['INCR', 'a'], script, ['EXEC']]);
      t.match(results.at(-1).error, /^READONLY/);
      t.has(await client.call('GET', 'a'), { error: '', value: null });
    },
    PORT,
  ),
);

t.test('a group that knows no holder of any slot confirms no command on all keys', async (t) => {
  const s = new ShardedCluster(new Simulation({ seed: 1 }));
  const node = s.start(1, [...STANDALONE, ...WITH_ERRORS, '--raft.slot-config', '']).node(0);
  s.must(node, 'RAFT.CLUSTER', 'INIT');
  s.pass(500);
  for (const words of [['FLUSHDB'], ['FLUSHALL'], ['SWAPDB', 0, 1], ['FT.SEARCH', 'i', '*']]) {
    const client = new PlainClient(s.simulation, node);
    client.send(...words);
    s.pass(12_000);
    t.match(`${client.heard}`, /Hash slots 0-16383 are not served/, words[0]);
  }
});

t.test('tools do not take a restored group that is not linked yet for the whole', (t) =>
  story(t, { groups: [1, 1] }, async (run, [a, b]) => {
    const machine = run.newMachine('admin');
    await admin(run, ['backup', '--from', a.at, 'backup'], { machine });
    a.group.isLost = true;
    for (const node of [a, b]) node.crash('kill');
    await restoreGroup(run, { machine });
    const { at } = run.fleet.all.at(-1);
    t.match(await admin(run, ['export', '--from', at, 'dump.rdb']), {
      status: 3,
      text: `the file lacks the keys of group ${b.group.id}`,
    });
    t.match(await admin(run, ['compare', at, at]), {
      status: 1,
      text: `cannot compare the keys of group ${b.group.id}`,
    });
  }),
);

t.test(
  "a write that waits while its slot moves is not refused for the old group's memory",
  async (t) => {
    const { s, connect } = threeGroups(1, [1, 1, 1]);
    const old = s.leader(1);
    const writer = connect(s.leader(0));
    writer.call('SET', 'c', 1);
    s.must(old, 'CLIENT', 'PAUSE', 1000, 'WRITE');
    writer.send('SET', 'c', 2);
    s.pass(50);
    s.must(old, 'RAFT.SLOTS', 'MOVE', s.id(2), 7365);
    s.must(old, 'CONFIG', 'SET', 'maxmemory', 1);
    t.same(writer.heard, []);
    t.equal(writer.next(), 'OK');
    t.equal(writer.call('GET', 'c'), '2');
  },
);

t.test('a backup makes no write wait for a lock that is stuck', (t) =>
  story(
    t,
    { groups: [1, 1, 1] },
    async (run, [b, c, a]) => {
      const { ledger } = a.replica.keyspace.crossGroup;
      const { network } = run.simulation;
      connect(run, b).call('MSET', 'a', '1', 'b', '1');
      await run.tasks.until(() => ledger.locks.size > 0, 1000, 0.05);
      network.cut(a.name, b.name);
      network.cut(b.name, a.name);
      const backup = admin(run, ['backup', '--all', '--from', c.at, 'backup']);
      await run.sleep(200);
      const { value, start, end } = await connect(run, c).call('MSET', 'c', '1', 'f', '1');
      t.equal(value, 'OK');
      t.ok(end - start < 2500, `it waited for ${end - start} ms`);
      network.healAll();
      t.has(await backup, { status: 0 }, 'and it succeeds once the lock has ended');
    },
    PORT,
  ),
);
