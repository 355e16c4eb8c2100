import { setTimeout as sleep } from 'node:timers/promises';
import type { RealCluster, RealNode } from '../support/real-cluster.ts';
import { Faults } from '../system/failover/faults.ts';

/** Longer than an election timeout. */
const OUTAGE_MS = 3000;

async function pause(node: RealNode): Promise<void> {
  node.pause();
  await sleep(OUTAGE_MS);
  node.proceed();
}

/**
 * The faults of a soak test, in their order. A restart would hide a leak, so `spared` is never stopped. It
 * leads again after each fault, so that it does the most work and its samples are comparable.
 */
export function soakFaults(
  cluster: RealCluster,
  spared: RealNode,
): { readonly name: string; run(): Promise<void> }[] {
  const faults = new Faults(cluster, [spared]);
  const [second, third] = cluster.nodes.filter((node) => node !== spared);
  const lead = async (node: RealNode): Promise<void> => {
    while ((await cluster.leader()) !== node) await faults.transfer();
  };
  const actions = {
    'kill the leader': () => faults.kill(),
    'pause the leader': async () => pause(await cluster.leader()),
    'kill a follower': async () => {
      await third.stop('SIGKILL');
      await sleep(OUTAGE_MS);
      await third.start();
    },
    'restart the leader': async () => {
      await lead(second);
      const code = await faults.restart(second);
      if (code !== 0) throw new Error(`A graceful stop ended with status ${code}`);
    },
    'pause a follower': () => pause(third),
    'transfer leadership': () => faults.transfer(),
  };
  return Object.entries(actions).map(([name, act]) => ({
    name,
    async run() {
      await act();
      await faults.whole();
      await lead(spared);
    },
  }));
}
