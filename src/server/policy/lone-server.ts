import type { Replica } from '../../replica/replica.ts';

/** Whether this node is the whole cluster. Only its PSYNC replicas then have a copy of its data. */
export function isLoneServer({ raft, keyspace: { slots } }: Replica): boolean {
  if (raft.configuration.members.length !== 1) return false;
  if (slots === null) return true;
  const { groups, self } = slots.state;
  return slots.servesAll && groups.every(({ id, status }) => id === self || status !== 'active');
}
