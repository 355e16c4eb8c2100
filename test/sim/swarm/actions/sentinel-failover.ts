/** A Redis Sentinel fails a lone primary over to its replica and back, and tries the same on the cluster. */
import type { Prng } from '../../../../src/base/prng.ts';
import { THIS_BUILD } from '../../builds.ts';
import { sentinelTransaction } from '../../follow/sentinel-commands.ts';
import { Connection } from '../connection.ts';
import { anyGroup } from '../faults/targets.ts';
import type { Feature } from '../feature.ts';
import type { Node } from '../fleet.ts';
import type { Run } from '../run.ts';
import { keepsAllKeys } from '../settings.ts';
import { insist } from '../shapes.ts';

const SYNC_TIMEOUT = 30_000;
const SETTINGS = { 'raft.max-feature-level': '0', 'cluster-enabled': 'no', maxmemory: '0' };

async function startLone(run: Run): Promise<Node> {
  const masterauth = run.scenario.settings['requirepass'] ?? '';
  // As in Redis, a replica must be told that its primary has only a TLS port.
  const tls = run.scenario.settings['port'] === '0' ? { 'tls-replication': 'yes' } : {};
  const node = run.addNode({ ...SETTINGS, ...tls, masterauth }, 0);
  node.isForeign = true;
  node.build = THIS_BUILD;
  node.boot();
  await insist(run, node, 'RAFT.CLUSTER', 'INIT');
  return node;
}

/** Returns whether the node has obeyed. */
async function reconfigure(
  run: Run,
  random: Prng,
  node: Node,
  primary: Node | null,
): Promise<boolean> {
  const connection = new Connection(run, random, { node, expects: 'all' });
  const results = await connection.send(sentinelTransaction(primary?.address ?? null));
  connection.close();
  return results.at(-1)?.value?.[0] === 'OK';
}

async function expect(
  run: Run,
  what: string,
  holds: () => boolean | Promise<boolean>,
): Promise<void> {
  const deadline = run.now + SYNC_TIMEOUT;
  while (!(await holds())) {
    if (run.now > deadline) return run.fail('recovery', `in a Sentinel failover, ${what}`);
    await run.sleep(200);
  }
}

/** Every write that the replica has acknowledged must survive. */
async function failOver(run: Run, random: Prng, primary: Node, replica: Node): Promise<void> {
  await expect(run, `${replica.name} refuses its demotion`, () =>
    reconfigure(run, random, replica, primary),
  );
  const value = `${random.below(1e9)}`;
  await insist(run, primary, 'SET', 'last', value);
  await expect(
    run,
    `${replica.name} lacks a write`,
    async () => (await run.ask(replica, 'GET', 'last')).value === value,
  );
  const isDown = random.chance(0.7);
  if (isDown) primary.crash('kill');
  if (random.chance(0.5)) restart(replica);
  await expect(
    run,
    `${replica.name} is no candidate`,
    () => replica.server?.replication.failover.priority === 100,
  );
  await expect(run, `${replica.name} refuses its promotion`, () =>
    reconfigure(run, random, replica, null),
  );
  if (random.chance(0.5)) restart(replica);
  if (isDown) primary.restart();
  await insist(run, replica, 'SET', 'promoted', 'yes');
  const found = (await run.ask(replica, 'GET', 'last')).value;
  if (found !== value)
    run.fail('history', `the promoted ${replica.name} has ${found}, and had ${value}`);
  run.count('Sentinel failovers');
}

function restart(node: Node): void {
  node.crash('kill');
  node.restart();
}

export const sentinelFailover: Feature = {
  name: 'sentinel-failover',
  chance: 0.08,
  maxSteps: 1,
  fits: keepsAllKeys,
  async run(run, random) {
    const [first, second] = [await startLone(run), await startLone(run)];
    const leader = anyGroup(run, random)?.leader;
    const hasPeers = (leader?.replica?.raft.configuration.members.length ?? 0) > 2;
    if (leader !== undefined && hasPeers && (await reconfigure(run, random, leader, first)))
      run.fail('history', `a Sentinel has demoted ${leader.name}, which leads a cluster`);
    await failOver(run, random, first, second);
    await failOver(run, random, second, first);
    for (const node of [first, second]) {
      node.isRetired = true;
      node.crash('kill');
    }
  },
};
