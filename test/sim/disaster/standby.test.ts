/** A standby follows all groups of its source from one address. */
import t from 'tap';
import { Dataset, LIBRARY } from '../../redis-files/fixture.ts';
import { SEED } from '../../support/seed.ts';
import { loseVolume } from '../bootstrap/peers-cluster.ts';
import { FakeSource } from '../follow/fake-source.ts';
import { HTTP, Web } from '../http/support.ts';
import { PlainClient } from '../standalone/plain-client.ts';
import { CERTIFICATES } from '../swarm/clients/tls.ts';
import { ACCOUNTS, contentOfAll, Sites, site, sumOf } from './sites.ts';

const KEYS = Array.from({ length: 200 }, (_, i) => ['SET', `key:${i}`, i]);

function restartLeader(cluster, group) {
  const node = cluster.groups[group].leader();
  node.crash('kill');
  cluster.pass(3000);
  node.restart();
  cluster.pass(1000);
}

for (const sizes of [[1], [3, 1]]) {
  t.test(
    `the source grows, fails over and shrinks, with ${sizes.length} groups behind it`,
    async (t) => {
      const sites = new Sites(SEED, [3], sizes);
      const { source, standby } = sites;
      sites.write(...KEYS);
      t.equal(sites.follow(0, { ...source.nodes[0].address, port: 6400 }), 'OK');
      t.same(...sites.compared());
      const loadedAt = standby.groups.at(-1).leader().server.node.replica.keyspace.importedAt;
      sites.startBank(2, 200);
      const sums = sites.startAudits();
      sites.addGroup(3);
      sites.addGroup(1);
      t.same([source.move(0, 1, '0-5000'), source.move(0, 2, '11000-16383')], ['OK', 'OK']);
      source.pass(3000);
      restartLeader(source, 1);
      source.nodes[0].crash('power');
      source.pass(4000);
      if (sizes[0] > 1) restartLeader(standby, 0);
      t.equal(source.move(2, 1, '11000-16383'), 'OK');
      sites.isBanking = false;
      source.pass(3000);
      t.same(...sites.compared());
      source.pass(2000);
      source.groups[2].node(0).crash('power');
      sites.write(['INCR', 'last']);
      t.same(...sites.compared(), 'a group without slots is not needed');
      t.ok(
        sites.transfers > 50 && sums.length > 100,
        `${sites.transfers} transfers, ${sums.length} reads`,
      );
      t.same([...new Set(sums)], [0]);
      t.equal(standby.groups.at(-1).leader().server.node.replica.keyspace.importedAt, loadedAt);
    },
  );

  t.test(`${sizes.length} groups copy a busy source, and take over when it is lost`, async (t) => {
    const sites = new Sites(SEED, [1, 1, 1], sizes);
    sites.startBank(3, 10);
    sites.follow();
    sites.source.pass(1500);
    const info = sites.info(sizes.length - 1);
    t.match(info, { source_state: 'following', master_link_status: 'up' });
    t.ok(Number(info.source_cut_age_seconds) < 1, info.source_cut_age_seconds);
    for (const node of sites.source.nodes) node.crash('power');
    sites.isBanking = false;
    const client = sites.connect(sites.standby, sizes.length - 1);
    t.match(client.call('SET', 'a', 1), /^-READONLY/);
    t.match(client.call('REPLICAOF', 'NO', 'ONE'), /^OK unverified/);
    const balances = client.call('MGET', ...ACCOUNTS);
    t.same([sumOf(balances), balances.includes(null)], [0, false]);
    t.equal(client.call('MSET', 'a', 1, 'b', 2), 'OK');
  });
}

t.test(
  'a planned switch has every write, and the first site then follows the second',
  async (t) => {
    const sites = new Sites(SEED, [1, 1, 1], [1, 1], ['--replica-serve-stale-data', 'no']);
    sites.follow();
    sites.source.pass(2000);
    t.same(sites.write(['SET', 'b', 0], ['WAIT', 1, 5000]), ['OK', 1]);
    sites.write(['MSET', 'a', 1, 'b', 2, 'c', 3]);
    const client = sites.connect(sites.standby, 1);
    t.same(client.pipeline([['REPLICAOF', 'NO', 'ONE']]), ['OK']);
    t.same([client.call('MGET', 'a', 'b', 'c'), client.call('INCR', 'b')], [['1', '2', '3'], 3]);
    [sites.source, sites.standby] = [sites.standby, sites.source];
    sites.follow(2);
    t.same(...sites.compared());
  },
);

t.test('while a group of the source is down, the last cut ages and stays whole', async (t) => {
  const sites = new Sites(SEED, [1, 1], [1]);
  sites.write(['MSET', 'a', 1, 'b', 1]);
  sites.follow();
  sites.source.pass(2000);
  sites.source.nodes[1].crash('kill');
  sites.write(['INCR', 'b']);
  sites.source.pass(35_000);
  const client = sites.connect(sites.standby);
  t.ok(Number(sites.info().source_cut_age_seconds) > 34);
  t.ok(sites.source.nodes[0].server.status.read().feed.replicas[0].cutAgeSeconds > 34);
  t.match(client.call('REPLICAOF', 'NO', 'ONE'), /^-ERR no cut with all its writes.*FORCE/);
  sites.source.nodes[1].restart();
  t.same(...sites.compared());
  t.equal(sites.info().source_sync_full, '1');
});

t.test('a first copy that waits for a stuck move holds up no write across groups', async (t) => {
  const sites = new Sites(SEED, [1, 1, 1], [1]);
  const { source, simulation } = sites;
  const [, from, to] = source.nodes;
  sites.write(['MSET', 'b', 1, 'c', 1]);
  simulation.network.cut(from.machine.name, to.machine.name);
  new PlainClient(simulation, from, 6379).send('RAFT.SLOTS', 'MOVE', source.id(2), 6000);
  sites.follow();
  for (let i = 0; i < 5; i++) {
    source.pass(500);
    const start = simulation.now;
    t.same(sites.write(['MSET', 'b', i, 'c', i]), ['OK']);
    t.ok(simulation.now - start < 200, `${simulation.now - start} ms`);
  }
  t.equal(sites.info().source_state, 'connecting');
  simulation.network.healAll();
  t.same(...sites.compared());
});

t.test('a standby that greets a TLS port in plain text is told what to set', async (t) => {
  const tls = Object.entries({ ...CERTIFICATES, 'tls-port': '6380' });
  const options = tls.flatMap(([name, value]) => [`--${name}`, value]);
  const sites = new Sites(SEED, [1], [1], options, []);
  sites.follow(0, { host: sites.source.nodes[0].address.host, port: 6380 });
  sites.source.pass(1000);
  t.match(sites.info().source_problem, /if that is a TLS port, set tls-replication yes/);
});

t.test('a standby that is locked out says why, and its source has one copy fewer', async (t) => {
  const sites = new Sites(SEED, [1, 1], [1], HTTP);
  const { source, standby } = sites;
  const [atSource, atStandby] = [source, standby].map(
    ({ groups, nodes }) => new Web(groups[0], nodes[0]),
  );
  sites.follow();
  source.pass(2000);
  t.equal(atSource.metrics.balsa_copies, 1);
  standby.must(standby.nodes[0], 'CONFIG', 'SET', 'masteruser', 'gone', 'masterauth', 'old');
  source.must(source.nodes[0], 'CLIENT', 'KILL', 'TYPE', 'replica');
  source.pass(35_000);
  t.equal(atSource.metrics.balsa_copies, 0);
  const behind = atStandby.cluster.problems.find(({ code }) => code === 'copy-behind');
  t.match(behind.text, /lacks the writes of the last 3\d s: .*WRONGPASS.*masterauth/);
});

t.test('WAIT counts a standby once it has the write, at any node and for any group', async (t) => {
  const sites = new Sites(SEED, [3, 1], [1]);
  const { source, standby } = sites;
  sites.follow();
  source.pass(2000);
  for (const node of source.nodes) {
    const client = new PlainClient(sites.simulation, node);
    const followers = node === source.leader(1) ? 0 : 2;
    for (const key of ['a', 'b']) {
      standby.nodes[0].machine.pause(1500);
      const value = client.call('INCR', key);
      t.equal(client.call('WAIT', followers + 1, 1000), followers, `${key} has not arrived`);
      t.equal(client.call('WAIT', followers + 1, 3000), followers + 1);
      t.equal(Number(standby.nodes[0].server.node.replica.keyspace.database(0).peek(key)), value);
    }
  }
});

for (const port of [6379, 6400]) {
  t.test(`another node stands in for one that has frozen, named with port ${port}`, async (t) => {
    const sites = new Sites(SEED, [3, 1], [1]);
    const [frozen] = sites.source.nodes;
    sites.follow(0, { ...frozen.address, port });
    sites.source.pass(2000);
    frozen.machine.pause(100_000);
    sites.source.pass(4000);
    new PlainClient(sites.simulation, sites.source.nodes[1]).call('MSET', 'a', 1, 'b', 2);
    sites.source.pass(9000);
    t.same(sites.connect(sites.standby).call('MGET', 'a', 'b'), ['1', '2']);
  });
}

t.test(
  'a node that freezes during a first copy delays writes across groups only briefly',
  async (t) => {
    const sites = new Sites(SEED, [3, 1], [1]);
    const { source, simulation } = sites;
    const frozen = source.groups[0].nodes.find((node) => !node.leads);
    const client = sites.connect(source);
    sites.follow(0, frozen.address);
    const isPaused = () => source.leader(1).server.services.sharding.locks.isPaused;
    for (let i = 0; i < 20_000 && !isPaused(); i++) source.pass(0.25);
    t.ok(isPaused());
    frozen.machine.pause(100_000);
    const began = simulation.now;
    t.equal(client.call('MSET', 'a', 1, 'b', 2), 'OK');
    t.ok(simulation.now - began < 2500, `${simulation.now - began} ms`);
  },
);

t.test('the same holds for a move, which is paused earlier', async (t) => {
  const sites = new Sites(SEED, [3, 1], [1]);
  const { source, simulation } = sites;
  const frozen = source.groups[0].nodes.find((node) => !node.leads);
  const { moves } = source.leader(1).server.services.sharding;
  const calls = t.capture(moves, 'pause', moves.pause);
  sites.follow(0, frozen.address);
  for (let i = 0; i < 20_000 && calls.calls.length === 0; i++) source.pass(0.05);
  t.match(calls()[0].args, { 2: false }, 'writes are not paused yet');
  frozen.machine.pause(100_000);
  const began = simulation.now;
  t.equal(source.move(1, 0, '16383'), 'OK');
  t.ok(simulation.now - began < 3000, `${simulation.now - began} ms`);
});

t.test(
  'a first copy pauses no writes while a leader compacts its log on a hung disk',
  async (t) => {
    const sites = new Sites(SEED, [1, 1, 3], [1], ['--raft.log-max-file-size', '20000']);
    const { source, simulation } = sites;
    const [client, third] = [sites.connect(source), sites.connect(source, 2)];
    sites.follow();
    source.pass(2000);
    sites.connect(sites.standby).call('REPLICAOF', 'NO', 'ONE');
    for (let i = 0; i < 30; i++) third.call('SET', 'a', 'x'.repeat(200));
    source.pass(300);
    const { machine, server } = source.leader(2);
    const isCompacting = () => server.node.replica.snapshots.checkpoints.cutting !== null;
    third.send('BGSAVE');
    for (let i = 0; i < 20_000 && !isCompacting(); i++) source.pass(0.05);
    machine.disk.slowSyncs(6000);
    source.pass(20);
    sites.follow();
    source.pass(1000);
    t.ok(isCompacting());
    const began = simulation.now;
    t.equal(client.call('MSET', 'b', 1, 'c', 2), 'OK');
    t.ok(simulation.now - began < 500, `${simulation.now - began} ms`);
    machine.disk.slowSyncs(0);
    t.same(...sites.compared());
  },
);

t.test('a REPLICAOF for each pair of groups makes one standby', async (t) => {
  const sites = new Sites(SEED, [1, 1], [1, 1]);
  sites.write(...KEYS);
  const onMainPort = (group, ...words) => sites.standby.call(sites.standby.nodes[group], ...words);
  for (let round = 0; round < 2; round++) {
    for (const group of [0, 1])
      t.match(onMainPort(group, 'REPLICAOF', sites.source.nodes[group].address.host, 6379), /^OK/);
    t.same(...sites.compared());
    t.equal(sites.source.move(round, 1 - round, '0-3999'), 'OK');
    sites.write(['INCR', 'b']);
    t.same(...sites.compared());
  }
  for (const group of [0, 1]) t.equal(onMainPort(group, 'REPLICAOF', 'NO', 'ONE'), 'OK');
});

t.test('a feed that ends leads to a new copy', async (t) => {
  const sites = new Sites(SEED, [1, 1], [1, 1]);
  sites.write(...KEYS);
  sites.follow();
  t.same(...sites.compared());
  for (const step of [['BEGIN', 'x', 'REPLACE'], ['ABORT']])
    sites.source.must(sites.source.nodes[1], 'RAFT.LOAD', ...step);
  sites.write(['MSET', 'a', 1, 'b', 1]);
  t.same(...sites.compared());
  t.equal(sites.info().source_sync_full, '2');
});

t.test('on the standalone port, all groups follow one Redis', async (t) => {
  const sites = new Sites(SEED, [1], [1, 1]);
  const redis = new FakeSource(sites.simulation, 'redis');
  redis.file = new Dataset([['MSET', 'a', '1', 'b', '2']]).rdb();
  const client = sites.connect(sites.standby, 1);
  const address = { host: redis.host, port: 6379 };
  t.match(
    [sites.follow(0, address), client.call('SET', 'a', 0), sites.follow(1, address)],
    [/^OK$/, /^-(READONLY|LOADING balsa is importing)/, /^OK Already/],
  );
  sites.source.pass(2000);
  redis.write(['RENAME', 'a', '{b}a'], ['INCR', '{b}a']);
  t.equal(client.call('REPLICAOF', 'NO', 'ONE'), 'OK');
  t.same(client.call('MGET', 'a', 'b', '{b}a'), [null, '2', '2']);
  sites.standby.must(sites.standby.nodes[0], 'REPLICAOF', '10.9.9.9', 1);
  t.match(client.call('REPLICAOF', 'NO', 'ONE'), /^-ERR group \w+ follows 10.9.9.9:1 on its own/);
});

for (const sizes of [[1], [1, 1]]) {
  t.test(
    `a copy of a standby of ${sizes.length} groups is as old as that, and a cycle is refused`,
    async (t) => {
      const sites = new Sites(SEED, [1], sizes);
      const { host, port } = sites.standby.nodes[0].address;
      const third = sites.connect(site(sites.simulation, [1], 200));
      sites.follow();
      sites.source.pass(1000);
      third.call('REPLICAOF', host, port);
      sites.write(['MSET', 'a', 1, 'b', 2], ['REPLICAOF', host, port]);
      sites.source.pass(2000);
      t.match(
        sites.connect(sites.source).info('replication').source_problem,
        'it follows this cluster',
      );
      sites.source.nodes[0].crash('kill');
      sites.source.pass(5500);
      t.same(third.call('MGET', 'a', 'b'), ['1', '2']);
      t.match(third.info('replication').source_cut_age_seconds, /^[56]\b/);
    },
  );
}

for (const sizes of [[1], [1, 1]]) {
  t.test(`${sizes.length} groups keep their last copy while they load another`, async (t) => {
    const sites = new Sites(SEED, [1], sizes);
    const { source, standby } = sites;
    sites.write(['MSET', 'a', 1, 'b', 1], ['FUNCTION', 'LOAD', LIBRARY]);
    sites.follow();
    const [before] = sites.compared();
    source.must(source.nodes[0], 'RAFT.LOAD', 'BEGIN', 'x', 'REPLACE');
    source.must(source.nodes[0], 'RAFT.LOAD', 'ABORT');
    sites.write(['FUNCTION', 'FLUSH'], ...KEYS.map(([, key]) => ['SETRANGE', key, 30_000, 'x']));
    const [head] = standby.nodes;
    standby.groups[0].until('a load', () => head.server.node.replica.keyspace.isImporting);
    for (const node of [head, ...source.nodes]) node.crash('kill');
    head.restart();
    source.pass(5000);
    t.match(sites.connect(standby).call('GET', 'b'), /^-LOADING .* the server that it follows/);
    t.equal(sites.connect(standby).call('REPLICAOF', 'NO', 'ONE', 'FORCE'), 'OK');
    t.same(contentOfAll(standby), before);
  });
}

t.test('a standby keeps the keys of a group that its source gives up', async (t) => {
  const sites = new Sites(SEED, [1, 1, 1], [1, 1]);
  const { source } = sites;
  const lost = source.id(2);
  sites.write(...KEYS);
  sites.follow();
  const [before] = sites.compared();
  source.nodes[2].crash('kill');
  source.must(source.nodes[1], 'RAFT.SLOTS', 'SEIZE', lost, 'ACCEPT-DATA-LOSS');
  source.pass(10_000);
  t.match(sites.info(), { source_state: 'halted', source_problem: 'given up the keys' });
  t.same(contentOfAll(sites.standby), before);
  t.equal(sites.follow(1), 'OK');
  t.same(...sites.compared());
});

t.test(
  'a standby that has missed a removal passes over the new owner of its address',
  async (t) => {
    const sites = new Sites(SEED, [1, 1], [1]);
    const { source, standby } = sites;
    const [first, second] = source.nodes;
    sites.write(...KEYS);
    sites.follow();
    t.same(...sites.compared());
    standby.nodes[0].crash('kill');
    t.equal(source.move(0, 1, '0-8191'), 'OK');
    source.must(second, 'CLUSTER', 'FORGET', source.call(first, 'CLUSTER', 'MYID'));
    source.pass(70_000);
    loseVolume(first);
    first.restart();
    source.pass(500);
    source.groups[0].form('f'.repeat(32));
    for (const [, key] of KEYS) source.must(first, 'SET', key, 'foreign');
    source.must(second, 'SET', 'key:1', 'later');
    standby.nodes[0].restart();
    source.pass(10_000);
    t.same(sites.connect(standby).call('MGET', 'key:1', 'key:2'), ['later', '2']);
  },
);

t.test('a batch that takes long to reach a group of the standby gets longer locks', async (t) => {
  const sites = new Sites(SEED, [1], [1, 1], [], ['--raft.election-timeout', '300']);
  const [head, other] = sites.standby.nodes;
  sites.follow();
  sites.source.pass(2000);
  sites.simulation.network.setBandwidth(head.machine.name, other.machine.name, 40);
  sites.write(['SET', 'a', 'x'.repeat(20_000_000)]);
  sites.source.pass(60_000);
  t.equal(sites.connect(sites.standby).call('STRLEN', 'a'), 20_000_000);
});

t.test('a standby that has seen its source grow takes a new copy with other keys', async (t) => {
  const options = ['--repl-backlog-size', '16384', '--repl-timeout', '3'];
  const sites = new Sites(SEED, [1, 1], [1], options);
  const { source, standby } = sites;
  sites.write(...KEYS);
  sites.follow();
  t.same(...sites.compared());
  sites.addGroup(1);
  t.equal(source.move(0, 2, '0-3999'), 'OK');
  source.pass(3000);
  standby.nodes[0].crash('kill');
  source.pass(20_000);
  sites.write(['FLUSHALL'], ...KEYS.map(([, key]) => ['SET', `new:${key}`, 'x'.repeat(3000)]));
  source.pass(2000);
  standby.nodes[0].restart();
  t.same(...sites.compared());
  t.equal(sites.info().source_sync_full, '1');
});

t.test(
  'a standby of several groups ignores maxmemory, as one of a single group does',
  async (t) => {
    const sites = new Sites(SEED, [1], [1, 1], [], ['--maxmemory', '1']);
    sites.write(...KEYS);
    sites.follow();
    t.same(...sites.compared());
    sites.write(['MSET', 'a', 1, 'b', 2]);
    t.same(...sites.compared());
  },
);

const OLD = ['--raft.max-feature-level', '3'];
for (const [name, ...options] of [
  ['source', OLD, []],
  ['standby', [], OLD],
]) {
  t.test(
    `with the ${name} at level 3, a move halts following before it deletes a key`,
    async (t) => {
      const sites = new Sites(SEED, [1], [1], ...options);
      sites.write(...KEYS);
      sites.follow();
      t.same(...sites.compared());
      sites.addGroup(1);
      t.equal(sites.source.move(0, 1, '0-8000'), 'OK');
      sites.source.pass(5000);
      t.match(sites.info(), { source_state: 'halted', source_problem: /slots 0-8000 have moved/ });
      t.equal(sites.connect(sites.standby).call('DBSIZE'), KEYS.length);
    },
  );
}
