import { setTimeout as sleep } from 'node:timers/promises';
import { Prng } from '../../../../src/base/prng.ts';
import type { RealCluster } from '../../../support/real-cluster.ts';
import { SEED } from '../../../support/seed.ts';
import { Faults, PATIENCE } from '../faults.ts';

const KINDS = ['kills', 'freezes', 'restarts'] as const;
/** A short fault ends at some point before, during or just after the election. */
const LONGEST_SHORT_MS = 2500;
/** Of so many rounds, the first hits all groups at the same time. */
const ALL_GROUPS_EVERY = 5;

/** Kills, freezes and restarts nodes, at most one of a group at a time. */
export class RandomFaults {
  count = 0;
  readonly #groups: readonly RealCluster[];
  readonly #served: () => Promise<void>;
  readonly #random = new Prng(SEED);
  readonly #byKind = { kills: 0, freezes: 0, restarts: 0 };
  #ofLeaders = 0;
  #rounds = 0;

  /** `served` resolves once all clients have been served again. */
  constructor(groups: readonly RealCluster[], served: () => Promise<void>) {
    this.#groups = groups;
    this.#served = served;
  }

  /** Makes up to `most` faults, and returns when all nodes are ready again. */
  async round(most: number): Promise<void> {
    const groups = this.#groups;
    const hitsAll = this.#rounds++ % ALL_GROUPS_EVERY === 0;
    const chosen = hitsAll ? groups.slice(0, most) : [groups[this.#random.below(groups.length)]];
    await Promise.all(chosen.map((group) => this.#hit(group)));
  }

  async #hit(group: RealCluster): Promise<void> {
    const random = this.#random;
    // Even the shortest run has each kind once, at a leader, and lasts until the others serve without it.
    const isFirst = this.count < KINDS.length;
    const kind = KINDS[isFirst ? this.count : random.below(KINDS.length)];
    const aimsAtLeader = isFirst || random.below(2) === 0;
    const shortMs = isFirst || random.below(2) === 0 ? null : random.below(LONGEST_SHORT_MS);
    const anyNode = group.nodes[random.below(group.nodes.length)];
    this.count++;
    this.#byKind[kind]++;
    const leader = await group.leader(PATIENCE);
    const node = aimsAtLeader ? leader : anyNode;
    if (node === leader) this.#ofLeaders++;
    if (kind === 'freezes') node.pause();
    else await node.stop(kind === 'kills' ? 'SIGKILL' : 'SIGTERM');
    await (shortMs === null ? this.#served() : sleep(shortMs));
    if (kind === 'freezes') node.proceed();
    else await node.start();
    await new Faults(group).whole();
  }

  toString(): string {
    const kinds = KINDS.map((kind) => `${this.#byKind[kind]} ${kind}`).join(', ');
    return `${kinds}; ${this.#ofLeaders} of the ${this.count} at a leader; seed ${SEED}`;
  }
}
