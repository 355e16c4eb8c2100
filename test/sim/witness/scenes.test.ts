import t from 'tap';
import { GroupClient } from '../../../src/client/group-client.ts';
import { ONE_DATA_MEMBER, reportedProblems } from '../../../src/status/health.ts';
import { loseVolume } from '../bootstrap/peers-cluster.ts';
import { Simulation } from '../machine/sim-world.ts';
import { Pending, pass } from '../scene.ts';
import { SimCluster, type SimNode } from '../sim-cluster.ts';
import { fill, memberOf, nameOf, said, textOf, WitnessCluster } from './witness-cluster.ts';

const LOG_LIMIT = 4000;
const SMALL_LOG = ['--raft.log-max-file-size', String(LOG_LIMIT)];
const AS_WITNESS = ['--raft.witness', 'yes'];

interface Group {
  readonly cluster: WitnessCluster;
  /** The leader, the other data member, and the witness. */
  readonly a: SimNode;
  readonly b: SimNode;
  readonly w: SimNode;
  readonly log: string[];
}

function group(seed: number, options: readonly string[] = []): Group {
  const log: string[] = [];
  const simulation = new Simulation({ seed, log: (name, line) => log.push(`${name} ${line}`) });
  const cluster = new WitnessCluster(simulation, options);
  cluster.form();
  return { cluster, a: cluster.node(0), b: cluster.node(1), w: cluster.witness, log };
}

function awaitService(cluster: SimCluster, node: SimNode): void {
  cluster.until('it serves', () => node.server?.node.replica?.servesReads === true, 10_000);
}

t.test('after any one of the three is killed, the others serve', async (t) => {
  for (const victim of [0, 1, 2]) {
    const { cluster, a, b } = group(victim + 1);
    fill(cluster, a, 0, 5);
    cluster.node(victim).crash('kill');
    const survivor = victim === 0 ? b : a;
    awaitService(cluster, survivor);
    t.equal(said(cluster, survivor, 'SET', 'after', '1'), 'OK');
    t.equal(said(cluster, survivor, 'DBSIZE'), '6');
  }
});

t.test('a witness hands over entries that the surviving data member lacks', async (t) => {
  const { cluster, a, b, w, log } = group(4);
  b.crash('kill');
  fill(cluster, a, 0, 20);
  a.crash('kill');
  b.restart();
  let isNamed = false;
  cluster.until('the data member serves', () => {
    isNamed ||= b.server?.node.replica?.leader === memberOf(w).self || memberOf(w).servesReads;
    return b.server?.node.replica?.servesReads === true;
  });
  t.ok(log.some((line) => /^node3 .*becomes leader/.test(line)));
  t.notOk(isNamed, 'clients are never sent to the witness');
  t.equal(said(cluster, b, 'GET', 'key:19'), textOf(19));
  t.equal(memberOf(w).keyspace.size, 0);
});

t.test(
  "a data member that stays away past compaction has every write after the loss of the leader's disk",
  async (t) => {
    const { cluster, a, b, w } = group(5, SMALL_LOG);
    b.crash('kill');
    const behind = memberOf(a).raft.last;
    fill(cluster, a, 0, 100);
    pass(cluster, 2000);
    fill(cluster, a, 100, 10);
    t.ok(memberOf(w).raft.firstIndex > behind + 1, 'the witness has compacted its log');
    loseVolume(a);
    w.crash('power');
    w.restart();
    b.restart();
    awaitService(cluster, b);
    t.equal(memberOf(b).snapshots.received, 1);
    t.equal(said(cluster, b, 'DBSIZE'), '110');
    t.equal(said(cluster, b, 'GET', 'key:109'), textOf(109));
    t.equal(memberOf(w).keyspace.size, 0);
  },
);

t.test(
  "a witness's log stays short while a data member is away, and its link stays up",
  async (t) => {
    const { cluster, a, b, w } = group(6, SMALL_LOG);
    b.crash('kill');
    const link = memberOf(a).peers.link(memberOf(w).self);
    const connects = link?.connects;
    let longest = 0;
    for (let round = 0; round < 40; round++) {
      fill(cluster, a, 0, 10);
      pass(cluster, 200);
      longest = Math.max(longest, memberOf(w).store.log.bytes);
    }
    t.ok(longest < 3 * LOG_LIMIT, `at most ${longest} bytes, of more than 60,000`);
    t.equal(link?.connects, connects);
  },
);

t.test('a witness gets a snapshot only for as many bytes of log', async (t) => {
  const { cluster, a, w } = group(7, SMALL_LOG);
  fill(cluster, a, 0, 300);
  pass(cluster, 2000);
  const { received } = memberOf(w).snapshots;
  for (let round = 0; round < 10; round++) {
    fill(cluster, a, 0, 15);
    pass(cluster, 400);
  }
  t.ok(received > 0 && memberOf(w).snapshots.received <= received + 1);
});

t.test('a call to a group passes over a witness, unless it knows no other address', async (t) => {
  const { cluster, a, b, w } = group(8);
  fill(cluster, a, 0, 5);
  const { world } = b.machine;
  const addresses = [w.address];
  const client = new GroupClient({
    world,
    connection: () => ({ world, tls: false, login: [], timeout: 1000 }),
    addresses: () => addresses,
  });
  const call = () => {
    const replies = [];
    client.call(['DBSIZE'], { timeout: 1000, isIdempotent: false }, (one) => replies.push(one));
    cluster.until('it is answered', () => replies.length > 0);
    return replies[0];
  };
  t.match(call().text, /is a witness/);
  addresses.push(a.address);
  t.equal(call(), 5);
});

t.test('a witness tells clients where to go, and is no replica', async (t) => {
  const { cluster, a, b, w } = group(8);
  cluster.converge();
  const elsewhere = `ERR this node is a witness and holds no data: connect to ${nameOf(a)}`;
  t.equal(said(cluster, w, 'GET', 'foo'), `MOVED 12182 ${nameOf(a)}`);
  for (const words of [
    'DBSIZE',
    'MULTI',
    'SUBSCRIBE c',
    'CLUSTER NODES',
    'RAFT.TIMEOUT_NOW',
    'SAVE',
  ]) {
    t.equal(said(cluster, w, ...words.split(' ')), elsewhere, words);
  }
  t.equal(said(cluster, w, 'PING'), 'PONG');
  t.equal(said(cluster, w, 'RAFT.NODE', 'REMOVE', '5'), `MOVED 0 ${nameOf(a)}`);
  t.match(
    said(cluster, w, 'INFO', 'raft'),
    /raft_state:up.*raft_is_voting:yes.*raft_is_witness:yes/s,
  );
  t.match(
    said(cluster, b, 'INFO', 'raft'),
    /witness=yes.*raft_is_witness:no\s+raft_witness_status:ok/s,
  );
  t.match(said(cluster, a, 'INFO', 'replication'), /connected_slaves:1/);
  t.equal(
    said(cluster, a, 'RAFT.TRANSFER_LEADER', String(memberOf(w).self)),
    'ERR a witness cannot take over',
  );
  said(cluster, a, 'CONFIG', 'SET', 'min-replicas-to-write', '2');
  t.match(said(cluster, a, 'SET', 'k', 'v'), /^NOREPLICAS/);
});

t.test('the two data members verify their checksums without the witness', async (t) => {
  const { cluster, a, w } = group(9);
  w.crash('kill');
  fill(cluster, a, 0, 5);
  pass(cluster, 4000);
  t.match(
    said(cluster, a, 'INFO', 'raft'),
    /raft_checksum_status:ok.*raft_witness_status:unreachable/s,
  );
});

t.test('a removed witness stops, and two voters say that they lack one', async (t) => {
  const { cluster, a, w, log } = group(10);
  t.equal(said(cluster, a, 'RAFT.NODE', 'REMOVE', String(memberOf(w).self)), 'OK');
  pass(cluster, 31_000);
  t.equal(w.exitCode, 0);
  t.match(said(cluster, a, 'INFO', 'raft'), /raft_witness_status:missing/);
  t.equal(log.filter((line) => /^node1 .* # .*two voters and no witness/.test(line)).length, 1);
});

t.test('a node that is started as what it is not stops, and keeps its files', async (t) => {
  const { cluster, b, w, log } = group(11);
  cluster.converge();
  for (const [node, wrong] of [
    [w, 'no'],
    [b, 'yes'],
  ] as const) {
    const { options } = node;
    node.crash('kill');
    Object.assign(node, { options: ['--raft.witness', wrong] });
    node.restart();
    cluster.until('it stops', () => node.exitCode !== null);
    t.equal(node.exitCode, 1);
    t.ok(log.some((line) => line.includes(`but raft.witness is ${wrong}. Correct the setting`)));
    Object.assign(node, { options });
    node.restart();
    cluster.converge();
  }
});

t.test(
  'raft.peers founds a cluster with a witness, and replaces one that lost its disk',
  async (t) => {
    for (const seed of [1, 2, 3]) {
      const peers = ['--raft.peers', 'node1:6379,node2:6379,node3:6379'];
      const cluster = new WitnessCluster(new Simulation({ seed }), peers);
      cluster.converge();
      const { witness } = cluster;
      const before = memberOf(witness).self;
      loseVolume(witness);
      witness.restart();
      cluster.converge();
      pass(cluster, 1000);
      const { members } = memberOf(cluster.node(0)).raft.committedConfiguration;
      t.not(memberOf(witness).self, before);
      t.same(
        members.map(({ voting, isWitness }) => `${voting} ${isWitness}`),
        ['true undefined', 'true undefined', 'true true'],
      );
    }
  },
);

t.test('a witness founds no cluster, and joins none at level 1', async (t) => {
  const log: string[] = [];
  const simulation = new Simulation({ seed: 12, log: (_, line) => log.push(line) });
  const cluster = new SimCluster(simulation, 2, (i) =>
    i === 0 ? ['--raft.max-feature-level', '1'] : AS_WITNESS,
  );
  const [a, w] = [cluster.node(0), cluster.node(1)];
  pass(cluster, 100);
  t.match(said(cluster, w, 'GET', 'k'), /holds no data. Join it to a cluster/);
  t.match(said(cluster, w, 'RAFT.CLUSTER', 'INIT'), /^ERR a witness cannot create a cluster/);
  said(cluster, a, 'RAFT.CLUSTER', 'INIT');
  t.match(said(cluster, w, 'RAFT.CLUSTER', 'JOIN', nameOf(a)), /^ERR failed to connect/);
  t.ok(log.some((line) => line.includes('a witness needs feature level 2')));
  t.equal(memberOf(a).raft.configuration.members.length, 1);
});

t.test('a witness without a login of its own does not join a cluster that has one', async (t) => {
  const nodes = ['--raft.cluster-password', 'nodes'];
  const cluster = new SimCluster(new Simulation({ seed: 13 }), 2, (i) =>
    i === 0 ? nodes : [...nodes, ...AS_WITNESS],
  );
  const [a, w] = [cluster.node(0), cluster.node(1)];
  pass(cluster, 100);
  said(cluster, a, 'RAFT.CLUSTER', 'INIT');
  said(cluster, a, 'ACL', 'SETUSER', 'default', 'resetpass', '>users');
  t.match(said(cluster, w, 'RAFT.CLUSTER', 'JOIN', nameOf(a)), /this witness requires none/);
  pass(cluster, 500);
  t.equal(memberOf(a).raft.configuration.members.length, 1);
  const client = cluster.client([w.address]);
  cluster.ask(client, ['CONFIG', 'SET', 'requirepass', 'own']);
  cluster.ask(client, ['AUTH', 'own']);
  cluster.ask(client, ['RAFT.CLUSTER', 'JOIN', nameOf(a)]);
  t.match(said(cluster, w, 'GET', 'k'), /^NOAUTH/);
});

t.test(
  "writes may go on while the leader's snapshots fail, and the log shrinks afterwards",
  async (t) => {
    const { cluster, a, b, w } = group(30, ['--raft.log-max-file-size', '1000000']);
    b.crash('kill');
    said(cluster, a, 'CONFIG', 'SET', 'stop-writes-on-bgsave-error', 'no');
    said(cluster, a, 'CONFIG', 'SET', 'raft.snapshot-fail', 'yes');
    const client = cluster.client([a.address]);
    const write = (count: number): void => {
      for (let i = 0; i < count; i++) cluster.ask(client, ['SET', 'k', 'v'.repeat(50_000)], 3000);
    };
    write(60);
    t.ok(memberOf(w).store.log.bytes > 2_500_000);
    said(cluster, a, 'CONFIG', 'SET', 'raft.snapshot-fail', 'no');
    pass(cluster, 3000);
    write(60);
    t.ok(memberOf(w).store.log.bytes < 1_500_000);
  },
);

t.test("a witness's log stays bounded while the leader's snapshot is only slow", async (t) => {
  const { cluster, a, b, w } = group(31, ['--raft.log-max-file-size', '1000000']);
  b.crash('kill');
  said(cluster, a, 'CONFIG', 'SET', 'raft.log-max-file-size', '100000000');
  said(cluster, a, 'CONFIG', 'SET', 'raft.snapshot-delay', '8');
  const client = cluster.client([a.address]);
  let longest = 0;
  for (let i = 0; i < 60; i++) {
    cluster.ask(client, ['SET', 'k', 'v'.repeat(50_000)]);
    longest = Math.max(longest, memberOf(w).store.log.bytes);
  }
  t.ok(longest < 1_500_000, `${longest} bytes`);
});

t.test('one data member with two witnesses gets a warning', async (t) => {
  const log: string[] = [];
  const simulation = new Simulation({ seed: 32, log: (_, line) => log.push(line) });
  const cluster = new SimCluster(simulation, 3, (i) => (i === 0 ? [] : AS_WITNESS));
  cluster.form();
  const { status } = JSON.parse(said(cluster, cluster.node(0), 'RAFT.SLOTS', 'STATE'));
  t.same(reportedProblems(status, []), [
    { code: 'one-data-member', level: 'warning', text: ONE_DATA_MEMBER },
  ]);
  pass(cluster, 31_000);
  t.ok(log.some((line) => line.includes(ONE_DATA_MEMBER)));
});

t.test('a witness that asks for a snapshot during its removal has not diverged', async (t) => {
  const { cluster, a, b, w, log } = group(40);
  const { self } = memberOf(w);
  b.crash('kill');
  new Pending(cluster.client([a.address]), 'RAFT.NODE', 'REMOVE', `${self}`, 'FORCE');
  pass(cluster, 50);
  cluster.simulation.network.breakConnections(a.machine.name, w.machine.name);
  pass(cluster, 500);
  a.machine.call(() => memberOf(a).repair.requested(self));
  pass(cluster, 500);
  t.match(log.join('\n'), /node1 .*Snapshot at entry \d+ saved/);
  t.notMatch(log.join('\n'), /diverged/);
});
