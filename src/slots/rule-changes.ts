/** How an operator's wish becomes the next {@link Placement}. */
import { slotOfKey } from './key-slot.ts';
import {
  MAX_PREFIX_BYTES,
  MAX_RULES,
  MAX_SPREAD_PREFIXES,
  MAX_ZONE_BYTES,
  NO_PLACEMENT,
  type Placement,
  type Rule,
  type Scope,
  withoutZone,
} from './placement.ts';
import type { SlotState } from './state.ts';

/** WATCH keeps a slot's epoch modulo this. */
export const WATCHED_EPOCHS = 64;
/**
 * This stands in the refusal that balsa-admin overcomes by moving all slots to one group.
 * Tools of other releases match on it, so it is protocol and must not be reworded.
 */
export const STRANDED = 'would belong to another group';

export interface RuleChange {
  readonly action: 'add' | 'drop';
  readonly scopes: readonly Scope[];
  /** For all rules that are added; undefined: each gets the slot of its name. */
  readonly slot?: number | undefined;
  /** The home of all rules that are named, also of existing ones. Empty: they have none any more. */
  readonly zone?: string | undefined;
}

/** Printable, and different for different scopes. */
export function scopeText(scope: Scope): string {
  return 'db' in scope ? `database ${scope.db}` : `prefix ${nameText(scope.prefix)}`;
}

export function nameText(name: string): string {
  const escaped = (char: string): string =>
    `\\x${char.charCodeAt(0).toString(16).padStart(2, '0')}`;
  return `'${name.replace(/[^ -~]|['\\]/g, escaped)}'`;
}

export function ruleFor(rules: readonly Rule[], scope: Scope): Rule | undefined {
  return rules.find((rule) => scopeText(rule) === scopeText(scope));
}

/**
 * The rules after a change, or why it is invalid. What is so already is no error. Automatic rules give
 * way.
 */
export function changedRules(
  before: readonly Rule[],
  { action, scopes, slot, zone }: RuleChange,
): readonly Rule[] | string {
  if (action === 'drop') {
    const dropped = new Set(scopes.map(scopeText));
    return before.filter((rule) => !dropped.has(scopeText(rule)));
  }
  let rules = [...before];
  for (const scope of scopes) {
    const known = ruleFor(rules, scope);
    rules = rules.filter((rule) => !(rule.isAutomatic === true && overlap(rule, scope)));
    if (known !== undefined && known.isAutomatic !== true) {
      if (slot === undefined || slot === known.slot) continue;
      return `${scopeText(scope)} is kept in slot ${known.slot}. Drop that rule first`;
    }
    const why = 'prefix' in scope ? whyInvalid(rules, scope.prefix) : null;
    if (why !== null) return why;
    if (rules.filter(({ isAutomatic }) => isAutomatic !== true).length === MAX_RULES)
      return `a cluster has at most ${MAX_RULES} rules. Drop some, or use shorter prefixes`;
    rules.push({
      ...scope,
      slot: slot ?? known?.slot ?? slotOfKey('db' in scope ? `db${scope.db}` : scope.prefix),
    });
  }
  return zone === undefined ? rules : withZone(rules, scopes, zone);
}

function withZone(
  before: readonly Rule[],
  scopes: readonly Scope[],
  zone: string,
): readonly Rule[] | string {
  if (zone.length > MAX_ZONE_BYTES)
    return `a zone has at most ${MAX_ZONE_BYTES} bytes, not ${zone.length}`;
  const named = new Set(scopes.map(scopeText));
  const rules = before.map((rule): Rule => {
    if (!named.has(scopeText(rule)) || (rule.zone ?? '') === zone) return rule;
    return zone === '' ? withoutZone(rule) : { ...rule, zone };
  });
  const slots = rules.filter((rule) => rule.zone === zone).map(({ slot }) => slot);
  const rival = rules.find((rule) => (rule.zone ?? zone) !== zone && slots.includes(rule.slot));
  if (rival?.zone === undefined) return rules;
  return (
    `slot ${rival.slot} also has ${scopeText(rival)}, which is homed in zone ${nameText(rival.zone)}. ` +
    'Name both rules, or choose another slot'
  );
}

function whyInvalid(rules: readonly Rule[], prefix: string): string | null {
  if (prefix === '' || prefix.length > MAX_PREFIX_BYTES)
    return `a prefix has 1 to ${MAX_PREFIX_BYTES} bytes, not ${prefix.length}`;
  const rival = rules.find((rule) => overlap(rule, { prefix }));
  return rival === undefined
    ? null
    : `${scopeText({ prefix })} overlaps ${scopeText(rival)}. Keep only one of them`;
}

function overlap(a: Scope, b: Scope): boolean {
  return (
    'prefix' in a &&
    'prefix' in b &&
    (a.prefix.startsWith(b.prefix) || b.prefix.startsWith(a.prefix))
  );
}

/** Whether a node may add a rule for this prefix. That replaces automatic rules for longer ones. */
export function mayPlace(placement: Placement | undefined, prefix: string): boolean {
  const { rules, spread = [] } = placement ?? NO_PLACEMENT;
  // A full list may lack a prefix that an operator has dropped.
  if (spread.length >= MAX_SPREAD_PREFIXES) return false;
  const givesWay = (rule: Rule): boolean =>
    rule.isAutomatic === true && 'prefix' in rule && rule.prefix.length > prefix.length;
  const rivals = [
    ...rules.filter((rule) => !givesWay(rule)),
    ...spread.map((other) => ({ prefix: other })),
  ];
  return !rivals.some((rival) => overlap(rival, { prefix }));
}

/** Records that these rules were dropped, so that no node brings them back. */
export function withSpread(placement: Placement, dropped: readonly Scope[]): Placement {
  const prefixes = dropped.flatMap((scope) => ('prefix' in scope ? [scope.prefix] : []));
  if (prefixes.length === 0) return placement;
  const spread = [...new Set([...(placement.spread ?? []), ...prefixes])];
  return { ...placement, spread: spread.slice(0, MAX_SPREAD_PREFIXES) };
}

/** The shift rises by more than any two epochs differ, so a key's sum rises whichever slot it gets. */
export function nextPlacement(
  { placement = NO_PLACEMENT, ranges }: SlotState,
  rules: readonly Rule[],
): Placement {
  const epochs = [...new Set(ranges.map(({ epoch }) => (epoch - 1) % WATCHED_EPOCHS))].sort(
    (a, b) => a - b,
  );
  // They lie on a circle, and span all of it but the widest gap.
  const gaps = epochs.map(
    (epoch, i) => (epochs[i + 1] ?? (epochs[0] ?? 0) + WATCHED_EPOCHS) - epoch,
  );
  const span = WATCHED_EPOCHS - Math.max(0, ...gaps);
  return {
    ...placement,
    version: placement.version + 1,
    epochShift: placement.epochShift + span + 1,
    rules,
  };
}
