/** A node without room for the leader's snapshot beside its own files (SPEC, D6). */
import t from 'tap';
import { Simulation } from '../../machine/sim-world.ts';
import { pass } from '../../scene.ts';
import { memberOf, WitnessCluster } from '../../witness/witness-cluster.ts';
import { askNode, leaderOf } from '../disk-fixture.ts';
import { filesOf } from '../repair/harm.ts';
import { ask, fill, isLow, onVolumes, recovers, SEED, SMALL, VALUE } from './volumes.ts';

/** `make crashes` takes every operation. */
const STEP = Number(process.env['STRIDE'] ?? 7);

const isSound = ({ server }) => server?.node.member?.storage.state === 'ok';
const leftovers = (node) => filesOf(node.machine.disk).filter((name) => /damaged/.test(name));

/** Equal volumes that are more than half full, and a follower that has missed a compaction. */
function leftBehind() {
  const cluster = onVolumes([SMALL, SMALL, SMALL]);
  const { keys } = fill(cluster, 0.52 * SMALL);
  const node = cluster.nodes.find(({ leads }) => !leads);
  askNode(cluster, node, ['SAVE']);
  const { last } = memberOf(node).raft;
  node.crash('kill');
  while (memberOf(leaderOf(cluster)).raft.firstIndex <= last + 1) {
    ask(cluster, 'SET', 'filler', 'filler'.repeat(3000));
    ask(cluster, 'DEL', 'filler');
    ask(cluster, 'RAFT.DEBUG', 'COMPACT');
    pass(cluster, 200);
  }
  node.restart();
  cluster.until('it has started', () => node.server?.node.member);
  const member = memberOf(node);
  cluster.until('it makes way', () => member.storage.isMakingWay, 10_000);
  return { cluster, node, keys, member };
}

function catchesUp(cluster, node) {
  cluster.until('it has caught up', () => isSound(node) && cluster.isConverged);
  return new Set(cluster.converge()).size === 1;
}

t.test('a follower replaces its files, and reports no damage', async (t) => {
  const { cluster, node, keys } = leftBehind();
  t.ok(catchesUp(cluster, node));
  t.equal(ask(cluster, 'DBSIZE'), String(keys.length));
  t.equal(memberOf(node).storage.damages, 0);
  t.same(leftovers(node), []);
});

t.test('it answers for its entries after a power cut at any step', async (t) => {
  for (let operation = 1; operation < 36; operation += STEP) {
    const { cluster, node, member } = leftBehind();
    const { last, term } = member.raft;
    node.machine.disk.crashInOperation(operation, 'power');
    cluster.until('it has crashed', () => !node.machine.running);
    node.restart();
    cluster.until('it has started', () => node.server?.node.member);
    const { raft } = memberOf(node);
    t.ok(raft.term >= term && Math.max(raft.last, raft.floor?.index ?? 0) >= last, `${operation}`);
    t.ok(catchesUp(cluster, node));
    t.same(leftovers(node), []);
  }
});

t.test('it keeps its files while the snapshot would not fit in their place either', async (t) => {
  const cluster = onVolumes([null, null, SMALL]);
  fill(cluster, 1.2 * SMALL);
  ask(cluster, 'RAFT.DEBUG', 'COMPACT');
  const { snapshots } = memberOf(cluster.node(2));
  pass(cluster, 20_000);
  t.equal(memberOf(cluster.node(2)).snapshots, snapshots);
  t.ok(snapshots.disk.stored !== null && isLow(cluster.node(2)));
});

for (const kind of ['follower', 'witness']) {
  t.test(`a ${kind} that had to store a backlog beyond its reserve recovers`, async (t) => {
    const cluster =
      kind === 'follower'
        ? onVolumes([null, null, null])
        : new WitnessCluster(new Simulation({ seed: SEED }), []);
    if (kind === 'witness') cluster.form();
    const small = cluster.node(2);
    small.machine.disk.volume.capacity = SMALL;
    const { keys } = fill(cluster, 0.85 * SMALL);
    const other = cluster.nodes.find((node) => node !== small && node !== leaderOf(cluster));
    other.crash('kill');
    const client = cluster.client([leaderOf(cluster).address]);
    client.send(['DEL', ...keys.slice(20)], () => {});
    pass(cluster, 5000);
    other.restart();
    cluster.until(
      'it has space',
      () => isSound(small) && small.machine.disk.volume.free > SMALL / 2,
    );
    t.ok(recovers(cluster));
    t.equal(ask(cluster, 'GET', keys[0]), VALUE);
    t.equal(ask(cluster, 'DBSIZE'), '21');
  });
}

t.test('a snapshot that is compressed on disk needs only that much room', async (t) => {
  const cluster = onVolumes([null, null, SMALL]);
  const node = cluster.node(2);
  node.crash('kill');
  fill(cluster, 1.2 * SMALL);
  ask(cluster, 'RAFT.DEBUG', 'COMPACT');
  // The simulated store does not compress, so the transfer can only begin.
  memberOf(leaderOf(cluster)).snapshots.disk.store.size = () => SMALL / 10;
  node.restart();
  const isReceiving = () => node.server?.node.member?.snapshots.receiver.stats.chunks > 0;
  t.doesNotThrow(() => cluster.until('it receives', isReceiving, 3000));
});
