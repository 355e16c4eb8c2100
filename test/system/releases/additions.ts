/** What the feature levels from 3 on add to the stored data of a release. */
import type { Words } from '../../conformance/generator.ts';
import type { RealNode } from '../../support/real-node.ts';
import { type Additions, LEVEL_3 } from './level-3.ts';
import { LEVEL_4 } from './level-4.ts';
import { levelOf } from './previous.ts';

/** Returns those of all levels up to the node's own. */
export async function additionsFor(node: RealNode): Promise<Additions> {
  const levels = [LEVEL_3, LEVEL_4].slice(0, Math.max(0, (await levelOf(node)) - 2));
  const all = (part: keyof Additions): Words[] => levels.flatMap((level) => level[part]);
  return {
    data: all('data'),
    changes: all('changes'),
    recorded: all('recorded'),
    probes: all('probes'),
  };
}
