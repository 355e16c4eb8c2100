/** Keeps the slots of rules that name a zone in the groups that prefer it. */
import type { Rule } from '../../slots/placement.ts';
import { type RuleChange, scopeText } from '../../slots/rule-changes.ts';
import { zoneText } from '../../status/leader-zone.ts';
import { AdminError } from '../tools.ts';
import type { Holding } from './plans.ts';
import { rulesOf } from './rules.ts';
import { type Cluster, type Group, serversOf } from './survey.ts';

/** Empty: the group prefers none. */
export function preferredZone(group: Group): string {
  return (group.leader ?? serversOf(group)[0])?.leaderZone ?? '';
}

export function holdingsOf({ groups }: Cluster): Holding[] {
  return groups.map((group) => ({ id: group.id, slots: group.slots, zone: preferredZone(group) }));
}

export function requireZone({ zone }: RuleChange, groups: readonly Holding[]): void {
  const zones = new Set(groups.flatMap((group) => group.zone || []));
  if (!zone || zones.has(zone)) return;
  throw new AdminError(
    `no group prefers zone ${zoneText(zone)} (preferred: ${[...zones].map(zoneText).join(', ') || 'none'}). ` +
      'Set raft.leader-zone on the members of one',
  );
}

/** Refuses to take a rule's last home away. */
export function requireHomes(cluster: Cluster, staying: readonly Group[]): void {
  const hasHome = (groups: readonly Group[], { zone }: Rule): boolean =>
    groups.some((group) => preferredZone(group) === zone);
  const rule = rulesOf(cluster).find(
    (one) => hasHome(cluster.groups, one) && !hasHome(staying, one),
  );
  if (rule?.zone === undefined) return;
  throw new AdminError(
    `${scopeText(rule)} is homed in zone ${zoneText(rule.zone)}, which no other group prefers. Give it ` +
      "another zone first, or none: balsa-admin cluster keep with --zone ''",
  );
}
