/** Commands that cross groups, or that wait while their group's slots change. */
import t from 'tap';
import { Simulation } from '../machine/sim-world.ts';
import { Pending, pass, scene } from '../scene.ts';
import { SimCluster } from '../sim-cluster.ts';
import { addressOf, ShardedCluster, sharded } from './sharded-cluster.ts';

const PROXY = ['--raft.follower-proxy', 'yes'];

function repliesOf(s: ShardedCluster, ...commands: Pending[]): unknown[] {
  s.groups[0].until('all are answered', () => commands.every(({ outcome }) => outcome !== null));
  return commands.map(({ reply }) => reply);
}

t.test('a write whose reply is held back runs once, although its leader dies', async (t) => {
  const s = sharded(1, [1, 3, 1], PROXY);
  const home = s.leader(0);
  s.must(home, 'SET', '{c}linked', 1);
  s.leader(2).machine.pause(20_000);
  const client = s.client(home);
  const steps = [['MULTI'], ['INCR', '{c}n'], ['SCRIPT', 'LOAD', 'return 1'], ['EXEC']];
  const exec = steps.map((words) => new Pending(client, ...words))[3];
  s.pass(500);
  s.must(home, 'SET', '{c}other', 1);
  t.equal(exec.reply, 'nothing yet');
  s.leader(1).crash('kill');
  t.equal(repliesOf(s, exec)[0][0], 1);
  t.equal(s.call(home, 'GET', '{c}n'), '1');
});

t.test('a blocked client does not keep the replies of others from being dropped', async (t) => {
  const s = sharded(2, [1, 1], PROXY);
  const home = s.leader(1);
  const worker = new Pending(s.client(home), 'BLPOP', '{b}q', '0');
  for (let i = 0; i < 10; i++) {
    s.must(home, 'INCR', '{b}n');
    s.pass(200);
  }
  const kept = s.leader(0).server.node.replica.outcomes.save();
  t.equal(Math.max(...kept.map(({ outcomes }) => outcomes.length)), 1);
  s.must(home, 'RPUSH', '{b}q', 'job');
  t.same(repliesOf(s, worker), [['{b}q', 'job']]);
});

t.test('a proxied write that the leader holds past its deadline never runs', async (t) => {
  const { cluster, leader, relayed } = scene(3);
  cluster.ask(relayed, ['SET', 'k', 'first']);
  const { backpressure, node } = leader.server;
  backpressure.awaitsIndexes = true;
  t.throws(() => cluster.ask(relayed, ['SET', 'k', 'late']), /TIMEOUT/);
  backpressure.awaitsIndexes = false;
  node.replica.turns.request();
  pass(cluster, 10_000);
  t.equal(cluster.ask(relayed, ['GET', 'k']), 'first');
});

t.test('a write that another group holds for long runs once', async (t) => {
  const s = sharded(3, [1, 1], [...PROXY, '--raft.proxy-response-timeout', '500']);
  s.must(s.leader(1), 'INCR', '{b}n');
  s.must(s.leader(0), 'CLIENT', 'PAUSE', 1500, 'WRITE');
  t.equal(s.call(s.leader(1), 'INCR', '{b}n'), 2);
  t.equal(s.call(s.leader(1), 'GET', '{b}n'), '2');
});

t.test("a dead worker's job returns to its queue in another group", async (t) => {
  for (const take of ['BLMOVE {b}q {b}w LEFT RIGHT 0', 'BRPOPLPUSH {b}q {b}w 0', 'BLPOP {b}q 0']) {
    const s = sharded(4, [1, 1], PROXY);
    const [owner, home] = [s.leader(0), s.leader(1)];
    const worker = s.client(home);
    new Pending(worker, ...take.split(' '));
    s.pass(200);
    home.machine.pause(300);
    worker.close();
    s.must(owner, 'RPUSH', '{b}q', 'job');
    t.equal(s.call(owner, 'LLEN', '{b}q'), 0);
    s.pass(1000);
    t.same([s.call(owner, 'LRANGE', '{b}q', 0, -1), s.call(owner, 'LLEN', '{b}w')], [['job'], 0]);
  }
});

/** A group of three that is not sharded, and a group without slots. */
function beforeSharding(options: readonly string[]) {
  const s = new ShardedCluster(new Simulation({ seed: 5 }), options);
  const first = new SimCluster(s.simulation, 3, options, 10);
  s.groups.push(first);
  first.form();
  const leader = first.leader();
  const second = s.start(1, ['--raft.slot-config', '']).node(0);
  s.pass(100);
  s.must(second, 'RAFT.CLUSTER', 'INIT');
  const moveAway = (): void => {
    s.must(leader, 'CLUSTER', 'MEET', second.address.host, second.address.port);
    s.pass(200);
    s.must(leader, 'RAFT.SLOTS', 'MOVE', s.id(1), 3300);
    s.must(second, 'SET', '{b}k', 'new');
  };
  s.must(leader, 'MSET', '{b}k', 'old', 'stays', 'here');
  return { s, leader, second, follower: first.nodes.find((node) => node !== leader), moveAway };
}

for (const proxies of ['no', 'yes']) {
  t.test(`a follower read that arrives before the first slot map (proxy ${proxies})`, async (t) => {
    const options = ['--raft.follower-reads', 'yes', '--raft.follower-proxy', proxies];
    const slow = ['--raft.election-timeout', '5000'];
    const { s, leader, follower, moveAway } = beforeSharding([...options, ...slow]);
    s.pass(200);
    s.simulation.network.clog(leader.machine.name, follower.machine.name, 3000);
    moveAway();
    const reads = ['GET {b}k', 'MGET {b}k {b}j', 'MGET stays {b}k', 'GET stays'].map(
      (line) => new Pending(s.client(follower), ...line.split(' ')),
    );
    const moved = proxies === 'yes' ? ['new', ['new', null]] : ['MOVED', 'MOVED'];
    t.same(repliesOf(s, ...reads), [...moved, 'CROSSSLOT', 'here']);
  });
}

t.test("a leader's reads that wait from before the first slot map see no gap", async (t) => {
  const { s, leader, second, moveAway } = beforeSharding([]);
  const { reads } = leader.server;
  const { isReady } = reads;
  reads.isReady = (pending) => pending.session.transport.kind === 'own';
  const waiting = ['GET {b}k', 'MGET stays {b}k'].map(
    (line) => new Pending(s.client(leader), ...line.split(' ')),
  );
  s.pass(100);
  moveAway();
  s.pass(1000);
  reads.isReady = isReady;
  t.equal(s.call(leader, 'GET', '{b}k'), `-MOVED 3300 ${addressOf(second)}`);
  t.same(repliesOf(s, ...waiting), ['old', ['here', 'old']]);
});
