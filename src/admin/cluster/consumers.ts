import { addressText } from '../../base/address.ts';
import { findLeader } from './leaders.ts';
import type { Nodes } from './nodes.ts';
import { type Group, serversOf, shortId, slotFacts } from './survey.ts';

/** In ms. A consumer that takes longer makes a new copy of the dataset. */
const PATIENCE = 45_000;
const POLL = 250;

/** Waits until standbys and archives have stored the last writes of a group that is to be dissolved. */
export async function awaitConsumers(nodes: Nodes, group: Group): Promise<void> {
  const name = `group ${shortId(group.id)}`;
  let isNeeded = group.leader?.status.feed.isNeeded === true;
  if (isNeeded)
    nodes.tools.out(`waiting until standbys and archives have the last writes of ${name}`);
  for (const end = nodes.now + PATIENCE; isNeeded && nodes.now < end; ) {
    await nodes.pause(POLL);
    const facts = await slotFacts(nodes, await findLeader(nodes, group)).catch(() => null);
    isNeeded = facts?.status.feed.isNeeded !== false;
  }
  if (isNeeded)
    nodes.tools.error(
      `balsa-admin: WARNING: a standby or an archive lacks the last writes of ${name}, and will copy the whole dataset again`,
    );
}

/** Warns of the replicas that have only the keys of their group, and so delete those that leave it. */
export function warnOfReplicas(nodes: Nodes, givers: readonly Group[]): void {
  for (const { address, status } of givers.flatMap(serversOf)) {
    for (const replica of status.feed.replicas.filter(({ hasAllGroups }) => !hasAllGroups))
      nodes.tools.error(
        `balsa-admin: WARNING: the replica ${addressText(replica)} of ${address} follows only that group, and will ` +
          'lack the keys that move. See docs/standby.md for a copy of all groups',
      );
  }
}
