import t from 'tap';
import { SNAPSHOTS_FAIL } from '../../../../src/replica/space/verdict.ts';
import { pass } from '../../scene.ts';
import type { SimCluster } from '../../sim-cluster.ts';
import { memberOf } from '../../witness/witness-cluster.ts';
import { askNode, type DiskCluster, diskCluster, leaderOf } from '../disk-fixture.ts';
import { bounded, Flood } from './flood.ts';
import { LEAST_LIMIT as LIMIT } from './log-size.ts';

const SEED = Number(process.env['SEED'] ?? 1);
const OPTIONS = ['--raft.log-max-file-size', String(LIMIT), '--raft.follower-proxy', 'yes'];

function setFailing(cluster: SimCluster, nodes: readonly number[], value: string): void {
  for (const i of nodes)
    askNode(cluster, cluster.node(i), ['CONFIG', 'SET', 'raft.snapshot-fail', value]);
}

function flooded(size: number, failing: readonly number[]): DiskCluster & { writes: Flood } {
  const scene = diskCluster(SEED, size, OPTIONS);
  const { cluster } = scene;
  setFailing(cluster, failing, 'yes');
  return { ...scene, writes: new Flood(cluster, cluster.client([cluster.node(0).address])) };
}

function untilRefused(cluster: SimCluster, { errors }: Flood): void {
  bounded(cluster, 'writes are refused', () => errors.length > 200);
}

t.test('a full log refuses writes, and retries become rare', async (t) => {
  const { cluster, writes, lines } = flooded(1, [0]);
  const node = cluster.node(0);
  untilRefused(cluster, writes);
  writes.stop();
  t.equal(askNode(cluster, node, ['DEL', 'flood:0']), SNAPSHOTS_FAIL.text);
  t.equal(askNode(cluster, node, ['EXISTS', 'flood:0']), '1');
  pass(cluster, 50_000);
  t.equal(lines.filter(({ line }) => /Snapshot at entry \d+ failed/.test(line)).length, 6);
  setFailing(cluster, [0], 'no');
  cluster.until('it recovers', () => memberOf(node).space.refusal === null);
  t.equal(askNode(cluster, node, ['DEL', 'flood:0']), '1');
});

t.test('a leader hands over, and then keeps its bound as a follower', async (t) => {
  const { cluster, writes } = flooded(3, [0]);
  writes.write(5 * LIMIT);
  t.notOk(cluster.node(0).leads);
  t.same(writes.errors, []);
  writes.stop();
  setFailing(cluster, [0], 'no');
  t.equal(new Set(cluster.converge()).size, 1);
});

t.test('a majority that fails stops writes, but neither elections nor reads', async (t) => {
  const { cluster, writes } = flooded(3, [1, 2]);
  untilRefused(cluster, writes);
  t.match(writes.errors.at(-1), SNAPSHOTS_FAIL.text);
  writes.stop();
  cluster.node(0).crash('kill');
  t.equal(askNode(cluster, leaderOf(cluster), ['EXISTS', 'flood:0']), '1');
});

for (const [role, removed] of [
  ['leader', 0],
  ['follower', 1],
]) {
  t.test(`the removal of a ${role} calls on the member that was left behind`, async (t) => {
    const { cluster, writes } = flooded(3, [2]);
    writes.write(5 * LIMIT);
    writes.stop();
    const id = String(memberOf(cluster.node(removed)).self);
    t.equal(askNode(cluster, cluster.node(0), ['RAFT.NODE', 'REMOVE', id]), 'OK');
    pass(cluster, 3000);
    t.equal(askNode(cluster, leaderOf(cluster), ['EXISTS', 'flood:0']), '1');
  });
}
