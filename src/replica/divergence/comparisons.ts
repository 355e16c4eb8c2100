import type { LogIndex, NodeId, UnixMs } from '../../base/ids.ts';

/** A node's checksum of its dataset after the entry at `index`. */
export interface Sample {
  readonly index: LogIndex;
  /** A second of the log's time; it selects the keys that are read. */
  readonly round: number;
  readonly checksum: number;
}

export function roundOf(time: UnixMs): number {
  return Math.floor(time / 1000);
}

export type Verdict =
  /** A majority of the voters has this node's checksum. */
  | { readonly kind: 'agrees' }
  /** A majority of the voters agrees on another checksum. */
  | { readonly kind: 'diverged'; readonly majority: readonly NodeId[] }
  /** Checksums differ, and none has a majority so far. */
  | { readonly kind: 'disputed'; readonly others: readonly NodeId[] }
  | { readonly kind: 'unknown' };

/** Enough for a minute of samples, also if nodes are at different indexes. */
export const MAX_COMPARISONS = 512;

/** Collects the nodes' recent samples, and judges this node's by the majority. */
export class Comparisons {
  readonly #self: NodeId;
  /** Checksums by node, for each index and round; the oldest first. */
  readonly #checksums: Map<string, Map<NodeId, number>> = new Map();

  constructor(self: NodeId) {
    this.#self = self;
  }

  add(from: NodeId, { index, round, checksum }: Sample, voters: readonly NodeId[]): Verdict {
    const name = `${index}:${round}`;
    const checksums = this.#checksums.get(name) ?? new Map<NodeId, number>();
    this.#checksums.set(name, checksums.set(from, checksum));
    for (const oldest of this.#checksums.keys()) {
      if (this.#checksums.size <= MAX_COMPARISONS) break;
      this.#checksums.delete(oldest);
    }
    const own = checksums.get(this.#self);
    if (own === undefined) return { kind: 'unknown' };
    for (const candidate of new Set(checksums.values())) {
      const majority = voters.filter((id) => checksums.get(id) === candidate);
      if (majority.length * 2 <= voters.length) continue;
      return candidate === own ? { kind: 'agrees' } : { kind: 'diverged', majority };
    }
    const others = voters.filter((id) => (checksums.get(id) ?? own) !== own);
    return others.length > 0 ? { kind: 'disputed', others } : { kind: 'unknown' };
  }

  clear(): void {
    this.#checksums.clear();
  }
}
