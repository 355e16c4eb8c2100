/** Placement rules on the command line: their options, their changes, and what the nodes suggest. */

import { FOURTH_LEVEL, SECOND_LEVEL } from '../../base/feature-level.ts';
import { NO_SLOT, SLOTS } from '../../slots/key-slot.ts';
import { type Rule, RuleTable, type Scope } from '../../slots/placement.ts';
import { rangeAt } from '../../slots/ranges.ts';
import {
  changedRules,
  nameText,
  type RuleChange,
  ruleFor,
  scopeText,
} from '../../slots/rule-changes.ts';
import { zoneText } from '../../status/leader-zone.ts';
import type { Options } from '../options.ts';
import { countText } from '../sizes.ts';
import { AdminError, UsageError } from '../tools.ts';
import { onLeader } from './leaders.ts';
import type { Nodes } from './nodes.ts';
import type { PlannedMove } from './plans.ts';
import { type Cluster, serversOf, shortId } from './survey.ts';

const MAX_SHOWN_SUGGESTIONS = 8;

/** From `--prefix`, `--db`, `--slot` and `--zone`, each after `stem`. */
export function readRuleChange(
  { values, lists }: Options,
  action: RuleChange['action'],
  stem = '',
): RuleChange {
  const number = (name: string, text: string): number => {
    if (/^\d{1,9}$/.test(text)) return Number(text);
    throw new UsageError(`--${stem}${name} takes a number, not '${text}'`);
  };
  const given = (name: string): readonly string[] => lists?.get(stem + name) ?? [];
  const scopes = [
    ...given('prefix').map((text) => ({ prefix: Buffer.from(text).latin1Slice() })),
    ...given('db').map((text) => ({ db: number('db', text) })),
  ];
  const text = values.get(`${stem}slot`);
  const slot = text === undefined ? undefined : number('slot', text);
  if (slot !== undefined && slot >= SLOTS)
    throw new UsageError(`--${stem}slot takes a number below ${SLOTS}, not '${text}'`);
  const zone = values.get(`${stem}zone`);
  if (zone !== undefined && scopes.length === 0)
    throw new UsageError(`--${stem}zone needs --${stem}prefix PREFIX or --${stem}db N`);
  return { action, scopes, slot, zone: zone && Buffer.from(zone).latin1Slice() };
}

/** The newest that any node has. */
export function rulesOf({ groups }: Cluster): readonly Rule[] {
  const all = groups.flatMap(serversOf).flatMap(({ placement }) => placement ?? []);
  return all.sort((a, b) => b.version - a.version)[0]?.rules ?? [];
}

export type RuleReport = Rule & { readonly group: string | null };

export function ruleReports(cluster: Cluster): RuleReport[] {
  return rulesOf(cluster).map((rule) => ({
    ...rule,
    group: cluster.groups.find(({ slots }) => rangeAt(slots, rule.slot) !== undefined)?.id ?? null,
  }));
}

function homeText({ zone }: Rule): string {
  return zone === undefined ? '' : `, homed in zone ${zoneText(zone)}`;
}

export function ruleText(rule: RuleReport): string {
  const where = rule.group === null ? '' : ` of group ${shortId(rule.group)}`;
  return `rule: ${scopeText(rule)} is kept in slot ${rule.slot}${where}${homeText(rule)}${rule.isAutomatic ? ' (automatic)' : ''}`;
}

/** Groups with slots differ for a moment during a change, or because one has gone back in time. */
export function ruleWarnings({ groups }: Cluster): string[] {
  const versions = groups.flatMap(({ id, slots, leader }) =>
    slots.length > 0 && leader !== null ? [{ id, version: leader.placement?.version ?? 0 }] : [],
  );
  const newest = Math.max(...versions.map(({ version }) => version));
  return versions
    .filter(({ version }) => version < newest)
    .map(
      ({ id, version }) =>
        `group ${shortId(id)} has version ${version} of the placement rules, and others have ${newest}. ` +
        'If that lasts, add or drop any rule: balsa-admin cluster keep',
    );
}

/** The rules after a change. Throws if no cluster in this state accepts it, whatever its keys. */
export function plannedRules(cluster: Cluster, change: RuleChange): readonly Rule[] {
  const level = change.zone === undefined ? SECOND_LEVEL + 1 : FOURTH_LEVEL;
  const old = cluster.groups.find(
    ({ leader }) => leader !== null && leader.status.raft.featureLevel < level,
  );
  const rules =
    old === undefined || change.scopes.length === 0
      ? changedRules(rulesOf(cluster), change)
      : `group ${shortId(old.id)} needs feature level ${level}. Upgrade all nodes, and check ` +
        'raft.max-feature-level';
  if (typeof rules === 'string')
    throw new AdminError(`cannot change the placement rules: ${rules}`);
  return rules;
}

/** All slots go to the group with the most keys. */
export function gatheringMoves({ groups }: Cluster): PlannedMove[] {
  const [fullest, ...others] = groups
    .filter(({ slots }) => slots.length > 0)
    .sort((a, b) => (b.leader?.keys ?? 0) - (a.leader?.keys ?? 0));
  return others.map(({ id, slots }) => ({ from: id, to: fullest?.id ?? '', slots }));
}

export async function changeRules(
  nodes: Nodes,
  cluster: Cluster,
  change: RuleChange,
  isDryRun: boolean,
): Promise<void> {
  const { action, scopes, slot, zone } = change;
  const rules = action === 'add' ? plannedRules(cluster, change) : rulesOf(cluster);
  const [group] = cluster.groups
    .filter(({ slots }) => slots.length > 0)
    .sort((a, b) => (b.leader?.placement?.version ?? 0) - (a.leader?.placement?.version ?? 0));
  if (scopes.length === 0 || group === undefined) return;
  const words = scopes.flatMap((one) =>
    'db' in one ? ['DB', `${one.db}`] : ['PREFIX', one.prefix],
  );
  if (slot !== undefined) words.push('SLOT', `${slot}`);
  if (zone !== undefined) words.push('ZONE', zone);
  if (!isDryRun)
    await onLeader(nodes, group, ['RAFT.SLOTS', 'RULE', action.toUpperCase(), ...words]);
  const { out } = nodes.tools;
  for (const scope of scopes) {
    const [rule, what] = [ruleFor(rules, scope), scopeText(scope)];
    if (rule === undefined) out(`${what} has no rule`);
    else if (action === 'drop') out(`${isDryRun ? 'would drop' : 'dropped'} the rule for ${what}`);
    else
      out(`${isDryRun ? 'would keep' : 'keeping'} ${what} in slot ${rule.slot}${homeText(rule)}`);
  }
}

/** What the nodes suggest beyond `rules`, the most frequent first. */
export function suggestionTexts({ groups }: Cluster, rules: readonly Rule[]): string[] {
  const table = new RuleTable(rules);
  const isKept = (scope: Scope): boolean =>
    'db' in scope
      ? table.slotOfDatabase(scope.db) !== NO_SLOT
      : table.keptSlot(-1, scope.prefix) !== NO_SLOT;
  const totals = new Map<string, number>();
  for (const one of groups.flatMap(serversOf).flatMap(({ suggestions }) => suggestions ?? [])) {
    if (!isKept(one)) totals.set(optionText(one), (totals.get(optionText(one)) ?? 0) + one.samples);
  }
  const lines = [...totals]
    .sort((a, b) => b[1] - a[1])
    .slice(0, MAX_SHOWN_SUGGESTIONS)
    .map(([option, samples]) => `  ${option.padEnd(32)} ${countText(samples, 'sampled command')}`);
  if (lines.length === 0) return [];
  return [
    'suggested rules for commands with keys of several slots (the keys of a rule must fit into one group):',
    ...lines,
  ];
}

/** Quoted for a shell. */
function optionText(scope: Scope): string {
  if ('db' in scope) return `--keep-db ${scope.db}`;
  const text = nameText(scope.prefix);
  return `--keep-prefix ${text.includes('\\') ? '$' : ''}${text}`;
}
