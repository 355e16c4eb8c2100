import { FIRST_LEVEL } from '../../base/feature-level.ts';
import { type Invocation, partsOf, programOf } from '../../commands/scripting/calls.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import type { Shared } from '../node/shared.ts';
import { isLoneVoter } from './lone-server.ts';

/**
 * Whether this node leads with fewer responsive followers than `min-replicas-to-write`. A lone server
 * counts its PSYNC replicas, as Redis does, and needs none while it is a replica itself.
 */
export function lacksReplicas(host: Pick<Shared, 'settings' | 'node' | 'services'>): boolean {
  const { replica } = host.node;
  const { minReplicasToWrite, minReplicasMaxLag } = host.settings;
  if (minReplicasToWrite === 0 || minReplicasMaxLag === 0 || replica?.isLeader !== true)
    return false;
  let good = 0;
  if (isLoneVoter(replica)) {
    if (replica.keyspace.isFollowing) return false;
    for (const { facts } of host.services.replication?.replicas.servers() ?? [])
      if (facts.state === 'online' && facts.lag <= minReplicasMaxLag) good++;
  }
  for (const { id, lastContact } of replica.raft.dataProgress()) {
    const lag = Math.floor((replica.now - lastContact) / 1000);
    if (lag <= minReplicasMaxLag && replica.peers.link(id)?.connected === true) good++;
  }
  return good < minReplicasToWrite;
}

/**
 * Whether it is refused as a whole while replicas are missing. A script without declared flags runs until
 * it tries to write, except at level 1, whose log cannot tell it to stop there.
 */
export function needsReplicas(keyspace: Keyspace, whole: Invocation): boolean {
  return partsOf(whole).some((part) => {
    const { command } = part;
    if (command.kind !== 'write') return false;
    if (command.runsOthers !== true)
      return command.flags.includes('write') && command.changesUsersFor === undefined;
    const flags = programOf(keyspace, part)?.flags;
    return flags?.isDeclared === true ? !flags.isReadOnly : keyspace.level === FIRST_LEVEL;
  });
}
