import { showStatus } from '../../../src/admin/cluster/status.ts';
import { survey } from '../../../src/admin/cluster/survey.ts';
import { Unreachable } from '../../../src/admin/connection.ts';
import type { SimCluster, SimNode } from '../sim-cluster.ts';
import { askNode } from '../upgrades/nodes.ts';
import { nameOf } from './support.ts';

/** Runs `balsa-admin cluster status` against simulated nodes. */
export async function clusterStatus(groups: readonly SimCluster[], seed: SimNode, asJson = false) {
  const call = async (address: string, words: string[]) => {
    const node = groups.flatMap(({ nodes }) => nodes).find((one) => nameOf(one) === address);
    if (!node?.machine.running) throw new Unreachable(`cannot reach ${address}`);
    const reply = askNode(groups[0], node, ...words);
    return typeof reply === 'object' && 'format' in reply ? reply.text : reply;
  };
  const lines: string[] = [];
  const found = await survey({ call, recognize() {} }, nameOf(seed));
  const code = showStatus({ out: (line) => lines.push(line) }, found, asJson);
  return { code, text: lines.join('\n') };
}
