import t from 'tap';
import { Simulation } from '../../machine/sim-world.ts';
import { Pending, pass } from '../../scene.ts';
import { SimCluster, type SimNode } from '../../sim-cluster.ts';
import { memberOf, nameOf, WitnessCluster } from '../../witness/witness-cluster.ts';
import { bounded, Flood } from './flood.ts';
import { LEAST_LIMIT as LIMIT, logBytes } from './log-size.ts';

const SEED = Number(process.env['SEED'] ?? 1);
const OPTIONS = ['--raft.log-max-file-size', String(LIMIT)];
const SLOW_SNAPSHOTS = ['--raft.snapshot-delay', '1'];
const SLOW_LINK = { minimum: 20, mean: 1, spikeChance: 0, spike: 0 };

function formed(size: number, options: (node: number) => string[] = () => []): SimCluster {
  const simulation = new Simulation({ seed: SEED });
  const cluster = new SimCluster(simulation, size, (i) => [...OPTIONS, ...options(i)]);
  cluster.form();
  return cluster;
}

function flood(cluster: SimCluster): Flood {
  return new Flood(cluster, cluster.client([cluster.node(0).address]));
}

function isEqualAfter(cluster: SimCluster, writes: Flood): boolean {
  writes.stop();
  bounded(cluster, 'all have the same', () => cluster.isConverged);
  return new Set(cluster.digests).size === 1 && writes.errors.length === 0;
}

function ask(cluster: SimCluster, node: SimNode, ...words: string[]): unknown {
  return cluster.ask(cluster.client([node.address]), words);
}

/** One member with 3 MB of data, and a second that joins over a slow link while writes go on. */
function joining(...more: string[]): { cluster: SimCluster; writes: Flood; newcomer: SimNode } {
  const options = [...OPTIONS, '--raft.snapshot-req-max-count', '1', ...more];
  const cluster = new SimCluster(new Simulation({ seed: SEED }), 2, options);
  const [leader, newcomer] = [cluster.node(0), cluster.node(1)];
  ask(cluster, leader, 'RAFT.CLUSTER', 'INIT');
  const writes = new Flood(cluster, cluster.client([leader.address]), { keys: 150, pause: 150 });
  writes.write(3 * LIMIT);
  cluster.simulation.network.setLatency(leader.machine.name, newcomer.machine.name, SLOW_LINK);
  new Pending(cluster.client([newcomer.address]), 'RAFT.CLUSTER', 'JOIN', nameOf(leader));
  return { cluster, writes, newcomer };
}

t.test('writers wait for slow snapshots, and readers do not', async (t) => {
  const cluster = formed(1, () => SLOW_SNAPSHOTS);
  const writes = flood(cluster);
  const { bound } = memberOf(cluster.node(0)).snapshots;
  bounded(cluster, 'the log is full', () => bound.holdsWrites);
  t.equal(ask(cluster, cluster.node(0), 'EXISTS', 'flood:0'), 1);
  t.ok(bound.holdsWrites);
  writes.write(5 * LIMIT);
  t.ok(isEqualAfter(cluster, writes));
});

t.test('a compaction that delays a snapshot leaves it half of the room', async (t) => {
  const cluster = formed(1);
  const { bound, checkpoints, disk } = memberOf(cluster.node(0)).snapshots;
  const writes = flood(cluster);
  writes.write(2 * LIMIT);
  // Far too large a store, whose compaction lasts until it is told to end.
  const { store } = disk;
  const size = store.size.bind(store);
  let end = null;
  store.needsReopening = () => false;
  store.size = (options) => size(options) + 10 * LIMIT;
  store.reclaim = (_range, done) => {
    end = done;
  };
  bounded(cluster, 'writers wait for it', () => end !== null && bound.holdsWrites);
  pass(cluster, 1000);
  t.equal(checkpoints.inProgress, null);
  t.ok(logBytes(cluster.node(0)) < 1.2 * LIMIT, `${logBytes(cluster.node(0))}`);
  delete store.size;
  delete store.reclaim;
  end(null);
  writes.write(2 * LIMIT);
  t.ok(isEqualAfter(cluster, writes));
});

t.test('followers with slow snapshots keep the bound, and need none from the leader', async (t) => {
  const cluster = formed(3, (i) => (i === 0 ? [] : SLOW_SNAPSHOTS));
  const writes = flood(cluster);
  writes.write(5 * LIMIT);
  t.ok(isEqualAfter(cluster, writes));
  t.same(
    cluster.nodes.map((node) => [memberOf(node).snapshots.received, memberOf(node).raft.term]),
    cluster.nodes.map(() => [0, 1]),
  );
});

t.test(
  'writers wait neither for a follower with a slow disk, nor for one that hangs',
  async (t) => {
    const cluster = formed(3);
    const slow = cluster.node(2);
    slow.machine.disk.slowSyncs(500);
    const writes = flood(cluster);
    writes.write(4 * LIMIT);
    slow.machine.disk.slowSyncs(30_000);
    writes.write(4 * LIMIT);
    t.ok(writes.longestWait < 200, `${writes.longestWait} ms`);
    slow.machine.disk.slowSyncs(0);
    t.ok(isEqualAfter(cluster, writes));
  },
);

for (const level of [2, 4]) {
  t.test(
    `a node joins with one snapshot while several logs are written, at level ${level}`,
    async (t) => {
      const { cluster, writes, newcomer } = joining('--raft.max-feature-level', `${level}`);
      const { raft, snapshots } = memberOf(cluster.node(0));
      const voters = (): number =>
        raft.committedConfiguration.members.filter((m) => m.voting).length;
      bounded(cluster, 'the log is retained', () => logBytes(cluster.node(0)) > 2 * LIMIT);
      const waited = snapshots.bound.waiting.milliseconds;
      bounded(cluster, 'it votes', () => voters() === 2);
      t.equal(memberOf(newcomer).snapshots.received, 1);
      t.ok(snapshots.bound.waiting.milliseconds - waited < 200);
      t.ok(isEqualAfter(cluster, writes));
      bounded(cluster, 'the log is short again', () => logBytes(cluster.node(0)) < 2 * LIMIT);
    },
  );
}

t.test('writers that outpace snapshots are throttled until a node has joined', async (t) => {
  const cluster = new SimCluster(new Simulation({ seed: SEED }), 2, (i) =>
    i === 0 ? [...OPTIONS, ...SLOW_SNAPSHOTS] : OPTIONS,
  );
  const {
    simulation,
    nodes: [leader, newcomer],
  } = cluster;
  ask(cluster, leader, 'RAFT.CLUSTER', 'INIT');
  const writes = flood(cluster);
  const bytesPerMs = (): number => {
    const started = simulation.now;
    writes.write(4 * LIMIT);
    return (4 * LIMIT) / (simulation.now - started);
  };
  bytesPerMs();
  const rate = bytesPerMs();
  const link = (share: number): void =>
    simulation.network.setBandwidth(
      leader.machine.name,
      newcomer.machine.name,
      (share * rate) / 125,
    );
  link(0.45);
  new Pending(cluster.client([newcomer.address]), 'RAFT.CLUSTER', 'JOIN', nameOf(leader));
  const { raft, snapshots } = memberOf(leader);
  bounded(cluster, 'writes are throttled', () => snapshots.laggards.holdsWrites);
  bounded(cluster, 'it votes', () =>
    raft.committedConfiguration.members.every(({ voting }) => voting),
  );
  link(100);
  pass(cluster, 100);
  const end = simulation.now + 2000;
  bounded(cluster, 'time passes', () => snapshots.laggards.holdsWrites || simulation.now > end);
  t.notOk(snapshots.laggards.holdsWrites);
  t.ok(isEqualAfter(cluster, writes));
});

t.test('a node that dies while it joins holds up no writer', async (t) => {
  const { cluster, writes, newcomer } = joining();
  const arrived = (): number => newcomer.server?.node.member?.snapshots.receiver.stats.bytes ?? 0;
  bounded(cluster, 'some has arrived', () => arrived() > LIMIT / 2);
  newcomer.crash('power');
  writes.write(3 * LIMIT);
  t.ok(writes.longestWait < 500, `${writes.longestWait} ms`);
  newcomer.restart();
  t.ok(isEqualAfter(cluster, writes));
});

t.test('entries larger than the limit pass, one after the other', async (t) => {
  const cluster = formed(3);
  const client = cluster.client([cluster.node(0).address]);
  const value = 'v'.repeat(2.2 * LIMIT);
  const writes = [1, 2, 3].map(() => new Pending(client, 'SET', 'large', value));
  const isDone = (): boolean => writes.every(({ reply }) => reply === 'OK');
  bounded(cluster, 'all are written', isDone, value.length);
  pass(cluster, 2000);
  for (const node of cluster.nodes) t.ok(logBytes(node) < LIMIT);
});

t.test('without stop-writes-on-bgsave-error, failing snapshots stop no writer', async (t) => {
  const cluster = formed(1, () => [
    '--raft.snapshot-fail',
    'yes',
    '--stop-writes-on-bgsave-error',
    'no',
  ]);
  const node = cluster.node(0);
  const writes = flood(cluster);
  cluster.until('the log has grown', () => logBytes(node) > 2.5 * LIMIT);
  ask(cluster, node, 'CONFIG', 'SET', 'raft.snapshot-fail', 'no');
  writes.stop();
  cluster.until('it is cut', () => logBytes(node) < LIMIT);
  t.same(writes.errors, []);
});

t.test('a snapshot that failed earlier does not lift the bound', async (t) => {
  const cluster = formed(1, () => ['--raft.snapshot-fail', 'yes']);
  const node = cluster.node(0);
  ask(cluster, node, 'SET', 'key', 'value');
  ask(cluster, node, 'BGSAVE');
  cluster.until('it has failed', () => memberOf(node).snapshots.checkpoints.isFailing);
  ask(cluster, node, 'CONFIG', 'SET', 'raft.snapshot-fail', 'no', 'raft.snapshot-delay', '1');
  const writes = flood(cluster);
  writes.write(5 * LIMIT);
  t.ok(isEqualAfter(cluster, writes));
});

t.test('a leader whose disk hangs while writers wait hands over', async (t) => {
  const cluster = formed(3, (i) => (i === 0 ? ['--raft.snapshot-delay', '50'] : []));
  const leader = cluster.node(0);
  flood(cluster);
  bounded(cluster, 'the log is full', () => memberOf(leader).snapshots.bound.holdsWrites);
  pass(cluster, 300);
  leader.machine.disk.slowSyncs(100_000);
  const started = cluster.simulation.now;
  cluster.until('another leads', () => cluster.node(1).leads || cluster.node(2).leads);
  t.ok(cluster.simulation.now - started < 10_000);
});

t.test('a witness keeps the bound, and its full log does not prevent an election', async (t) => {
  const cluster = new WitnessCluster(new Simulation({ seed: SEED }), OPTIONS);
  cluster.form();
  const [leader, other] = [cluster.node(0), cluster.node(1)];
  other.crash('kill');
  const writes = flood(cluster);
  writes.write(4 * LIMIT);
  t.same(writes.errors, []);
  const { appends } = memberOf(cluster.witness).snapshots;
  bounded(cluster, 'appends wait', () => appends.count > 0);
  leader.crash('kill');
  leader.restart();
  writes.write(2 * LIMIT);
  writes.stop();
  other.restart();
  t.equal(new Set(cluster.converge()).size, 1);
});

t.test('what is deleted leaves the disks of all members, without a command', async (t) => {
  const cluster = new WitnessCluster(new Simulation({ seed: SEED }), [
    ...['--raft.log-max-file-size', '8mb'],
  ]);
  cluster.form();
  const leader = cluster.node(0);
  const stored = (node: SimNode): number => memberOf(node).snapshots.disk.store?.size() ?? 0;
  ask(cluster, leader, 'SETRANGE', 'large', String(36 * LIMIT), 'x');
  for (let i = 0; i < 9; i++) ask(cluster, leader, 'SET', 'small', 'v'.repeat(LIMIT));
  cluster.until('all have stored it', () => cluster.nodes.every((n) => stored(n) > 36 * LIMIT));
  ask(cluster, leader, 'DEL', 'large');
  cluster.until('all have freed it', () => cluster.nodes.every((n) => stored(n) < 2 * LIMIT));
  t.equal(new Set(cluster.converge()).size, 1);
});

t.test('a follower that restarts with a full log copies none of it too early', async (t) => {
  const cluster = formed(3);
  const follower = cluster.node(2);
  const writes = flood(cluster);
  writes.write(2 * LIMIT);
  ask(cluster, follower, 'CONFIG', 'SET', 'raft.snapshot-delay', '60');
  bounded(cluster, 'its log is full', () => memberOf(follower).snapshots.appends.count > 0);
  follower.crash('kill');
  cluster.simulation.network.isolate(follower.machine.name);
  follower.restart();
  const end = cluster.simulation.now + 1000;
  bounded(cluster, 'it has been alone', () => cluster.simulation.now > end);
  cluster.simulation.network.healAll();
  t.ok(isEqualAfter(cluster, writes));
});
