/**
 * Each group of a sharded cluster has its own feature level, but values, indexes and searches cross groups.
 * So a group at level 5 holds back what level 4 cannot read, until it knows that no group is at that level.
 */
import { type FeatureLevel, FIFTH_LEVEL, FOURTH_LEVEL } from '../../base/feature-level.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import { ErrorReply, OK } from '../../resp/reply.ts';
import { type DataCommand, dataCommand } from '../command.ts';

/** A key of the system keyspace. It exists while another group may be below level 5. */
const OLDER_GROUPS_KEY = 'older-groups';

export function mayHaveOlderGroups({ slots, programs }: Keyspace): boolean {
  return slots !== null && programs.has(OLDER_GROUPS_KEY);
}

/** The level whose rules apply to what other groups must understand. */
export function sharedLevel(keyspace: Keyspace): FeatureLevel {
  return mayHaveOlderGroups(keyspace) ? FOURTH_LEVEL : keyspace.level;
}

export function needsAllGroupsText(what: string): string {
  return `${what} needs feature level 5 in all groups. Upgrade the others, and check balsa-admin cluster status`;
}

/** Null: `what` may be used. */
export function olderGroupsRefusal(keyspace: Keyspace, what: string): ErrorReply | null {
  return mayHaveOlderGroups(keyspace) ? new ErrorReply(`ERR ${needsAllGroupsText(what)}`) : null;
}

/** The level has just risen from `before`, and nothing is known of the other groups yet. */
export function suspectOlderGroups(keyspace: Keyspace, before: FeatureLevel): void {
  const hasOthers = (keyspace.slots?.state.groups.length ?? 0) > 1;
  if (before < FIFTH_LEVEL && keyspace.level >= FIFTH_LEVEL && hasOthers)
    keyspace.programs.set(OLDER_GROUPS_KEY, '', 0);
}

export const olderGroups: DataCommand = dataCommand<boolean>({
  name: 'raft.older-groups',
  kind: 'write',
  level: FIFTH_LEVEL,
  arity: 2,
  flags: ['admin'],
  group: 'raft',
  since: '0.5.0',
  summary: 'Records whether another group is below feature level 5.',
  complexity: 'O(1)',
  syntax: '<YES | NO>',
  effect: null,
  parse: (args) => args.is(1, 'YES'),
  run({ keyspace: { programs } }, areThere) {
    if (areThere) programs.set(OLDER_GROUPS_KEY, '', 0);
    else programs.delete(OLDER_GROUPS_KEY, 0);
    return OK;
  },
});
