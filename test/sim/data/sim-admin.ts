import { runAdmin } from '../../../src/admin/cli.ts';
import { pass } from '../scene.ts';
import type { SimCluster } from '../sim-cluster.ts';
import { toolsOn } from '../swarm/admin.ts';

/** A machine with `balsa-admin`. `run` resolves to its status and output. */
export function adminOn(cluster: SimCluster) {
  const machine = cluster.simulation.machine('admin');
  const run = async (...args: string[]): Promise<string> => {
    const lines: string[] = [];
    let status: number | null = null;
    void runAdmin(args, toolsOn(machine, lines)).then((result) => {
      status = result;
    });
    for (let waited = 0; status === null && waited < 60_000; waited++) {
      pass(cluster, 1);
      await new Promise(setImmediate);
    }
    return `${status} ${lines.join('\n')}`;
  };
  return { machine, run };
}
