/** Three real nodes, one of which has its files damaged again and again. `make damage` runs it long. */
import { randomBytes } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import t from 'tap';
import { Prng } from '../../../src/base/prng.ts';
import { harmFolder } from '../../sim/disks/repair/damage.ts';
import { admin } from '../../support/admin-fixture.ts';
import { eventually, RealCluster, type RealNode } from '../../support/real-cluster.ts';

const SEED = Number(process.env['SEED'] ?? 1);
const ROUNDS = Number(process.env['ROUNDS'] ?? 2);
const MINUTE = 60_000;
t.setTimeout((ROUNDS + 1) * 2 * MINUTE);

/** Sends writes until one is acknowledged. They are all idempotent. */
function write(cluster: RealCluster, ...words: string[]): Promise<unknown> {
  const attempt = async () => (await cluster.leader(MINUTE)).call(...words).catch(() => undefined);
  return eventually(words[0], attempt, MINUTE);
}

/** Waits until the node has found the damage, or has read all its files. */
async function scrubbed(node: RealNode, before: Record<string, string>): Promise<void> {
  const look = async () => {
    if (node.process === null) return true;
    const info = await node.info('raft').catch(() => before);
    const passes = Number(info['raft_scrub_passes']) - Number(before['raft_scrub_passes']);
    return (
      info['raft_storage_damages'] !== before['raft_storage_damages'] || passes > 0 || undefined
    );
  };
  await eventually('a pass of the scrubber', look, MINUTE);
}

function healed({ nodes }: RealCluster): Promise<unknown> {
  const stateOf = async (node: RealNode) =>
    `${(await node.info('raft'))['raft_storage_status']} ${await node.call('RAFT.DEBUG', 'DIGEST')}`;
  const look = async () => {
    const states = await Promise.all(nodes.map(stateOf)).catch(() => []);
    return (new Set(states).size === 1 && states[0].startsWith('ok ')) || undefined;
  };
  return eventually('sound files and equal digests', look, MINUTE);
}

t.test(`seed ${SEED}: no write is lost, and no operator is needed`, async (t) => {
  const random = new Prng(SEED, 1);
  const cluster = await RealCluster.start(3);
  t.teardown(() => cluster.stop());
  const values = new Map<string, string>();
  const change = async (round: number) => {
    for (let i = 0; i < 8; i++) {
      const key = i < 4 ? `small:${round}:${values.size}` : `large:${random.below(16)}`;
      values.set(key, randomBytes(i < 4 ? 200 : 1 + random.below(20_000)).toString('hex'));
      await write(cluster, 'SET', key, values.get(key));
    }
  };
  for (let round = 0; round < ROUNDS; round++) {
    const node = cluster.nodes[random.below(3)];
    await change(round);
    if (random.chance(0.5)) await node.say('RAFT.DEBUG', 'COMPACT');
    await change(round);
    const how = (['SIGKILL', 'running', 'SIGTERM', 'running'] as const)[round % 4];
    const before = await node.info('raft');
    if (how !== 'running') await node.stop(how);
    const title = `${how}: ${harmFolder(node.dir, random)}`;
    try {
      if (how !== 'running') await node.start();
      await change(round);
      if (how === 'running') await scrubbed(node, before);
      await healed(cluster);
    } catch (error) {
      t.fail(`${title}: ${error.message}`, { message: node.log.slice(-3000) });
      return;
    }
    const found = await write(cluster, 'MGET', ...values.keys());
    t.ok(String(found) === String([...values.values()]), title);
  }
});

t.test('a single node refuses to forget, and recover saves all before the damage', async (t) => {
  const cluster = await RealCluster.start(1);
  t.teardown(() => cluster.stop());
  const [node] = cluster.nodes;
  for (const item of ['first', 'second', 'third', 'fourth']) await node.call('RPUSH', 'l', item);
  await node.stop('SIGKILL');
  const segment = `${node.dir}/redisraft.db.0000000000.seg`;
  const bytes = readFileSync(segment);
  writeFileSync(segment, bytes.subarray(0, bytes.indexOf('fourth')));
  t.match(await admin(['verify', '--dir', node.dir]), { status: 1, out: /DAMAGED .* was durable/ });
  bytes[bytes.indexOf('third')] ^= 1;
  writeFileSync(segment, bytes);
  node.spawn();
  t.equal(await node.exited(MINUTE), 1);
  const next = await cluster.newcomer();
  const where = ['--from', node.dir, '--dir', next.dir, '--addr', `127.0.0.1:${next.port}`];
  t.match(await admin(['recover', ...where, '--yes']), { status: 0, out: /Only entries up to/ });
  await next.start();
  t.same(await write(cluster, 'LRANGE', 'l', '0', '-1'), ['first', 'second']);
});
