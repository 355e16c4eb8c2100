/** Commands of plain clients that wait on a node which misses the first sharding of its group. */
import t from 'tap';
import { ShardedCluster } from '../groups/sharded-cluster.ts';
import { Simulation } from '../machine/sim-world.ts';
import { Pending } from '../scene.ts';
import { SimCluster } from '../sim-cluster.ts';
import { WitnessCluster } from '../witness/witness-cluster.ts';
import { cutOff, deafen, repliesOf } from './in-doubt.ts';

const OPTIONS = ['--raft.follower-proxy', 'yes', '--raft.election-hold', '60000'];
/** The slot of `{b}`. */
const SLOT = 3300;

/** Two data members and a witness that are not sharded, and a group without slots. */
function beforeSharding(options: readonly string[] = []) {
  const simulation = new Simulation({ seed: 1 });
  const cluster = new WitnessCluster(simulation, [...OPTIONS, ...options]);
  cluster.form();
  const s = new ShardedCluster(simulation, OPTIONS);
  s.groups.push(cluster);
  const empty = ['--cluster-enabled', 'yes', '--raft.slot-config', ''];
  const second = new SimCluster(simulation, 1, [...OPTIONS, ...empty], 10).node(0);
  s.pass(100);
  s.must(second, 'RAFT.CLUSTER', 'INIT');
  const leader = cluster.leader();
  const follower = cluster.nodes.find((node) => node !== leader && node !== cluster.witness);
  s.must(leader, 'MSET', '{b}k', 'old', 'stays', 'here');
  s.must(follower, 'GET', 'stays');
  const moveAway = (from): void => {
    cluster.until('it leads', () => from.server.node.replica.servesReads);
    s.must(from, 'CLUSTER', 'MEET', second.address.host, second.address.port);
    s.pass(200);
    s.must(from, 'RAFT.SLOTS', 'MOVE', s.view(second).state.self, SLOT);
    s.must(second, 'SET', '{b}k', 'new');
    s.must(second, 'RPUSH', '{b}jobs', 'job');
  };
  return { s, cluster, network: simulation.network, leader, follower, moveAway };
}

/** Each on a connection of its own, with the replies that it must get. */
const PIPELINES = [
  ['GET {b}k', ['new']],
  ['MGET {b}k {b}none', [['new', null]]],
  ['GET stays; TYPE {b}jobs2; GET {b}k; GET stays', ['here', 'none', 'new', 'here']],
  ['EVAL_RO return(redis.call("GET",KEYS[1])) 1 {b}k', ['new']],
  ['INCR {b}a', [1]],
  ['GET {b}b; INCR {b}b; GET {b}b', [null, 1, '1']],
  ['BLPOP {b}jobs 0', [['{b}jobs', 'job']]],
  ['MULTI; GET {b}k; EXEC', ['OK', 'QUEUED', ['new']]],
  ['MULTI; INCR {b}c; EXEC', ['OK', 'QUEUED', [1]]],
  ['WATCH {b}d; MULTI; INCR {b}d; EXEC', ['OK', 'OK', 'QUEUED', [1]]],
] as const;

function send(s: ShardedCluster, node, pipeline: string): Pending[] {
  const client = s.client(node);
  return pipeline.split('; ').map((line) => new Pending(client, ...line.split(' ')));
}

for (const [was, options] of [
  ['leader', []],
  ['follower', []],
  ['follower', ['--raft.follower-reads', 'yes']],
] as const) {
  for (const becomes of ['leader', 'follower', 'follower by a snapshot']) {
    t.test(`a ${was} returns as ${becomes} ${options.join(' ')}`, async (t) => {
      const scene = beforeSharding(options);
      const { s, cluster, network, leader, follower, moveAway } = scene;
      const [home, other] = was === 'leader' ? [leader, follower] : [follower, leader];
      cutOff(scene, home);
      const sent = PIPELINES.map(([pipeline]) => send(s, home, pipeline));
      s.pass(100);
      moveAway(other);
      // The witness brings it up to date and hands over, so it never has a leader to proxy to.
      if (becomes === 'leader') other.crash('kill');
      else if (becomes !== 'follower') s.must(other, 'RAFT.DEBUG', 'COMPACT');
      network.healAll();
      for (const [i, [pipeline, replies]] of PIPELINES.entries())
        t.same(repliesOf(scene, ...sent[i]), replies, pipeline);
      t.equal(cluster.leader(), becomes === 'leader' ? home : other);
    });
  }
}

t.test('a lost reply of a read whose slot left before the next write is no MOVED', async (t) => {
  const scene = beforeSharding(['--raft.election-timeout', '5000']);
  const { s, network, leader, follower: home, moveAway } = scene;
  deafen({ ...scene, home });
  const client = s.client(home);
  const read = new Pending(client, 'GET', '{b}k');
  s.pass(100);
  moveAway(leader);
  const write = new Pending(client, 'INCR', 'n');
  s.pass(100);
  network.breakConnections(home.machine.name, leader.machine.name);
  network.healAll();
  t.same(repliesOf(scene, read, write), ['TIMEOUT', 1]);
});

t.test('reads go on while the first slot map is being committed', async (t) => {
  const simulation = new Simulation({ seed: 1 });
  const s = new ShardedCluster(simulation, OPTIONS);
  const cluster = new SimCluster(simulation, 3, OPTIONS);
  cluster.form();
  s.groups.push(cluster);
  const leader = cluster.leader();
  s.must(leader, 'SET', 'k', 'v');
  const second = new SimCluster(simulation, 1, ['--cluster-enabled', 'yes'], 10).node(0);
  s.pass(100);
  for (const { machine } of cluster.nodes)
    if (machine !== leader.machine) machine.disk.slowSyncs(400);
  const { store } = leader.server.services.sharding;
  new Pending(s.client(leader), 'CLUSTER', 'MEET', second.address.host, `${second.address.port}`);
  cluster.until('the map is appended', () => store.isSharding);
  t.equal(s.must(leader, 'GET', 'k'), 'v');
  t.ok(store.isSharding, 'the read has not waited');
  t.equal(s.must(leader, 'INCR', 'n'), 1);
  t.notOk(store.isSharding, 'unlike a write');
});
