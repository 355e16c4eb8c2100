/** What a member tells gateways about its group and its users. */

import { sha1 } from '../../../base/sha1.ts';
import { DEFAULT_USER, rulesOf, userNames } from '../../../commands/acl/stored-users.ts';
import { splitRules } from '../../../commands/acl/user.ts';
import { mayHaveOlderGroups } from '../../../commands/definitions/older-groups.ts';
import { FROM_CLUSTER } from '../../../config/gateway/parameters.ts';
import type { Replica } from '../../../replica/replica.ts';
import type { Core } from '../../../server/feature.ts';
import type { Groups } from '../../sharding/groups.ts';
import type { Directory, GroupState } from '../protocol.ts';

export function directoryOf({ keyspace, clusterId }: Replica, { calls }: Groups): Directory {
  const state = keyspace.slots?.state;
  return {
    group: state?.self ?? clusterId,
    cluster: clusterId,
    nodes: calls.ownAddresses().map(({ host, port }) => ({ host, port })),
    map: state && { ranges: state.ranges, groups: state.groups, placement: state.placement },
    hasOlderGroups: mayHaveOlderGroups(keyspace),
  };
}

export function stateOf(
  { config, facts }: Pick<Core, 'config' | 'facts'>,
  replica: Replica,
  groups: Groups,
): GroupState {
  const voters = replica.raft.configuration.members.filter(({ voting }) => voting);
  // Choosing this parameter at all means that the operator wants errors in an outage.
  const shared = FROM_CLUSTER.filter(
    (name) => name !== 'raft.election-hold' || config.isChosen(name),
  );
  return {
    directory: directoryOf(replica, groups),
    level: replica.keyspace.level,
    databases: replica.keyspace.count,
    copies: Math.floor(voters.length / 2),
    memoryRefusal: facts.memory.refusal?.text ?? '',
    settings: config.get(shared),
    renamed: config.renames.list().map(([canonical]) => canonical),
  };
}

/** The users' rules without their passwords, by name. */
export interface PublicUsers {
  readonly rules: ReadonlyMap<string, string>;
  readonly digest: string;
}

/** A hash would let the gateway's machine guess an administrator's password at leisure, so none is sent. */
export function publicUsers({ keyspace, requirepass }: Core['access']): PublicUsers {
  const rules = new Map<string, string>();
  for (const name of userNames(keyspace)) {
    const needsPassword = name === DEFAULT_USER && requirepass !== '';
    const isPublic = (rule: string): boolean =>
      !rule.startsWith('#') && !(needsPassword && rule === 'nopass');
    rules.set(
      name,
      splitRules(rulesOf(keyspace, name) ?? '')
        .filter(isPublic)
        .join(' '),
    );
  }
  return { rules, digest: sha1(JSON.stringify([...rules])) };
}

/** Returns the name and the rules of each user that differs, in turns. A deleted one has no rules. */
export function changedUsers(before: PublicUsers | null, { rules }: PublicUsers): string[] {
  const deleted = [...(before?.rules.keys() ?? [])].filter((name) => !rules.has(name));
  const changed = [...rules].filter(([name, text]) => before?.rules.get(name) !== text);
  return [...deleted.flatMap((name) => [name, '']), ...changed.flat()];
}
