/** Which groups know of each other. */
import { awaitsIntroduction } from '../../../../src/slots/directory.ts';
import type { Group } from '../fleet.ts';

export function knows({ slots }: Group, { id }: Group): boolean {
  return slots?.group(id)?.status === 'active';
}

/**
 * Whether a group knows another, and the address of one of its members. A restored one takes no calls until
 * a MEET of its own has succeeded.
 */
export function canCall(group: Group, other: Group): boolean {
  const hosts = other.nodes.map(({ address }) => address.host);
  return (
    knows(group, other) &&
    !(other.slots && awaitsIntroduction(other.slots.state, other.clusterId)) &&
    group.slots.group(other.id).nodes.some(({ host }) => hosts.includes(host))
  );
}
