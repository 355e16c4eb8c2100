import { openDescriptors, residentBytes } from '../../bench/kit/usage.ts';
import { directoryBytes } from '../../bench/loads/disk-use.ts';
import type { RealNode } from '../support/real-node.ts';
import type { Resource } from './levels.ts';

/** What one node has used over time. */
export class Resources {
  readonly node: RealNode;
  readonly samples: Record<Resource, number[]> = { memory: [], descriptors: [], disk: [] };

  constructor(node: RealNode) {
    this.node = node;
  }

  sample(): void {
    const { pid, dir } = this.node;
    try {
      this.samples.memory.push(residentBytes(pid) / 1e6);
      this.samples.descriptors.push(openDescriptors(pid));
      this.samples.disk.push(directoryBytes(dir) / 1e6);
    } catch {
      // The node is down, or has just deleted a directory. Too few samples fail the run.
    }
  }
}
