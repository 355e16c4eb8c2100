import type { Shared } from '../../server/node/shared.ts';

/** The time that dates cuts: the median of the clocks of this node's group, since its own may be wrong. */
export function groupTime({ world, node }: Pick<Shared, 'world' | 'node'>): number {
  return world.clock.wall() - (node.replica?.clock.skew ?? 0);
}
