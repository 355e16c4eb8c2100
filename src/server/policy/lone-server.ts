import type { Replica } from '../../replica/replica.ts';

/** Whether this node is the whole cluster. Only its PSYNC replicas then have a copy of its data. */
export function isLoneServer(replica: Replica): boolean {
  return replica.raft.configuration.members.length === 1 && isOnlyGroup(replica);
}

/** Whether this node would be a lone server without its readers. */
export function isLoneVoter(replica: Replica): boolean {
  const { configuration, self } = replica.raft;
  return (
    configuration.members.every(({ id, isReader }) => id === self || isReader) &&
    isOnlyGroup(replica)
  );
}

function isOnlyGroup({ keyspace: { slots } }: Replica): boolean {
  if (slots === null) return true;
  const { groups, self } = slots.state;
  return slots.servesAll && groups.every(({ id, status }) => id === self || status !== 'active');
}
