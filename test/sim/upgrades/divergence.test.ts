/** A node whose dataset differs from the majority's finds out, stops serving, and recovers. */
import t, { type Test } from 'tap';
import { Prng } from '../../../src/base/prng.ts';
import { Simulation } from '../machine/sim-world.ts';
import { Pending, pass, pipeline, scene } from '../scene.ts';
import { SimCluster, type SimNode } from '../sim-cluster.ts';
import { askNode, infoField, replicaOf, warningsOf } from './nodes.ts';

function filled(seed: number, options: string[] = []) {
  const made = scene(seed, options);
  const writes = ['SET k right', 'HSET h f right', 'RPUSH l a b', 'SET ttl v EX 9000'];
  pipeline(made.cluster, made.direct, ...writes.map((line) => line.split(' ')));
  const [digest] = made.cluster.converge();
  return { ...made, digest, victim: made.cluster.node(2) };
}

function plant(cluster: SimCluster, node: SimNode, line = 'SET k wrong'): void {
  askNode(cluster, node, 'RAFT.DEBUG', 'EXEC', ...line.split(' '));
}

function found(cluster: SimCluster, node: SimNode, within = 5000): void {
  cluster.until('it is found', () => (node.server?.node.replica?.repair.count ?? 0) > 0, within);
}

function recovers(t: Test, cluster: SimCluster, digest?: string): void {
  cluster.converge();
  pass(cluster, 3000);
  const digests = cluster.converge();
  t.strictSame([...new Set(digests)], [digest ?? digests[0]]);
  for (const node of cluster.nodes) t.equal(infoField(cluster, node, 'raft_checksum_status'), 'ok');
}

t.test('equal nodes verify each other, without entries', async (t) => {
  const { cluster, leader } = filled(1);
  const { last } = replicaOf(leader).raft;
  pass(cluster, 10_000);
  for (const node of cluster.nodes) {
    t.equal(infoField(cluster, node, 'raft_checksum_verified_index'), String(last));
    t.equal(infoField(cluster, node, 'raft_current_index'), String(last));
    t.equal(infoField(cluster, node, 'raft_divergences'), '0');
  }
});

t.test('reading a hash while its fields expire over several entries raises no alarm', async (t) => {
  const { cluster, direct } = filled(1);
  const pairs = Array.from({ length: 10_000 }, (_, i) => String(i));
  cluster.ask(direct, ['HSETEX', 'h', 'PX', '50', 'FIELDS', '5000', ...pairs]);
  for (let i = 0; i < 30; i++) {
    pass(cluster, 10);
    cluster.ask(direct, ['HLEN', 'h']);
  }
  pass(cluster, 3000);
  for (const node of cluster.nodes) {
    t.equal(infoField(cluster, node, 'raft_divergences'), '0');
    t.equal(infoField(cluster, node, 'raft_checksum_status'), 'ok');
  }
});

const PLANTED = [
  'SET k wrong',
  'HSET h f wrong',
  'LSET l 0 b',
  'DEL k',
  'PERSIST ttl',
  'SWAPDB 0 1',
];
for (const line of PLANTED) {
  t.test(`${line} on one follower is found and undone`, async (t) => {
    const { cluster, victim, digest, leader } = filled(2);
    const warnings = warningsOf(victim);
    plant(cluster, victim, line);
    found(cluster, victim);
    recovers(t, cluster, digest);
    t.match(warnings, [/^Dataset diverged/, /^Recovered/]);
    t.equal(infoField(cluster, leader, 'raft_divergences'), '0');
  });
}

t.test('damage that bypasses the running checksum is found by reading the keys', async (t) => {
  const { cluster, victim, direct } = filled(3);
  cluster.ask(direct, ['MSET', ...Array.from({ length: 10_000 }, (_, i) => `key${i}`)]);
  const [digest] = cluster.converge();
  const { checksum } = replicaOf(victim).keyspace;
  const before = checksum.value;
  plant(cluster, victim, 'HSET h f wrong');
  checksum.value = before;
  found(cluster, victim, 10_000);
  recovers(t, cluster, digest);
});

t.test('a diverged node serves no data, but still counts for the majority', async (t) => {
  const { cluster, victim, direct, leader } = filled(4, ['--raft.snapshot-delay', '5']);
  plant(cluster, victim);
  found(cluster, victim);
  t.equal(infoField(cluster, victim, 'raft_checksum_status'), 'diverged');
  t.equal(infoField(cluster, victim, 'raft_state'), 'loading');
  const reader = cluster.client([victim.address]);
  const replies = pipeline(cluster, reader, ['GET', 'k'], ['READONLY'], ['GET', 'k'], ['SAVE']);
  t.strictSame(replies, ['right', 'OK', 'LOADING', 'LOADING']);
  pass(cluster, 100);
  cluster.node(1).crash('power');
  t.strictSame(pipeline(cluster, direct, ['SET', 'late', 'kept']), ['OK']);
  cluster.until('it has recovered', () => !replicaOf(victim).repair.isUnderWay);
  // Only the recovered node's log has that write now, and the snapshot does not.
  leader.crash('power');
  victim.crash('power');
  victim.restart();
  cluster.node(1).restart();
  cluster.until('it leads', () => victim.leads);
  t.strictSame(askNode(cluster, victim, 'MGET', 'k', 'late'), ['right', 'kept']);
});

t.test('a diverged leader steps down, and the majority keeps its data', async (t) => {
  const { cluster, leader, digest, direct } = filled(5, ['--raft.quorum-reads', 'lease']);
  plant(cluster, leader);
  found(cluster, leader);
  t.equal(leader.leads, false);
  t.equal(cluster.ask(direct, ['GET', 'k']), 'right');
  recovers(t, cluster, digest);
});

t.test('without a leader, the only electable node recovers from a follower', async (t) => {
  const { cluster, victim, direct, leader } = filled(6, ['--raft.snapshot-delay', '3']);
  const other = cluster.node(1);
  askNode(cluster, other, 'SAVE');
  plant(cluster, victim);
  found(cluster, victim);
  other.crash('kill');
  cluster.ask(direct, ['SET', 'late', 'kept']);
  leader.crash('kill');
  other.restart();
  cluster.until('it leads', () => victim.leads);
  t.strictSame(askNode(cluster, victim, 'MGET', 'k', 'late'), ['right', 'kept']);
});

t.test('a difference that a snapshot has kept is found after a restart', async (t) => {
  const { cluster, victim, digest } = filled(7);
  plant(cluster, victim);
  askNode(cluster, victim, 'RAFT.DEBUG', 'COMPACT');
  victim.crash('kill');
  victim.restart();
  found(cluster, victim);
  recovers(t, cluster, digest);
});

t.test('two nodes that differ both say so, and neither overwrites the other', async (t) => {
  const cluster = new SimCluster(new Simulation({ seed: 8 }), 2);
  cluster.form();
  const warnings = warningsOf(cluster.node(0));
  plant(cluster, cluster.node(1));
  pass(cluster, 30_000);
  for (const node of cluster.nodes) {
    t.equal(infoField(cluster, node, 'raft_checksum_status'), 'disputed');
  }
  t.equal(new Set(cluster.digests).size, 2);
  t.match(warnings.join('\n'), /^Checksum mismatch[^\n]*$/);
});

t.test('under writes and a crash during the repair, no acknowledged write is lost', async (t) => {
  for (let seed = 1; seed <= Number(process.env['ROUNDS'] ?? 6); seed++) {
    const { cluster } = filled(seed, ['--raft.log-max-file-size', '8kb']);
    const random = new Prng(seed, 23);
    const draw = (count: number) => Math.floor(random.float() * count);
    const [victim, crashed] = [cluster.node(draw(3)), cluster.node(draw(3))];
    const client = cluster.client(undefined, 5000);
    const writes: Pending[] = [];
    const write = () => {
      writes.push(new Pending(client, 'SADD', 'written', String(writes.length)));
      pass(cluster, 5);
    };
    plant(cluster, victim);
    while (replicaOf(victim).repair.count === 0 && writes.length < 1000) write();
    t.equal(replicaOf(victim).repair.count, 1, `seed ${seed}`);
    for (let i = draw(15); i > 0; i--) write();
    crashed.crash('power');
    for (let i = draw(100); i > 0; i--) write();
    crashed.restart();
    pass(cluster, 15_000);
    recovers(t, cluster);
    t.equal(askNode(cluster, victim, 'GET', 'k'), 'right', `seed ${seed}`);
    const kept = askNode(cluster, victim, 'SMEMBERS', 'written') as string[];
    t.equal(writes.filter(({ reply }, i) => reply === 1 && !kept.includes(String(i))).length, 0);
  }
});
