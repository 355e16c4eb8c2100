import { SECOND_LEVEL } from '../../base/feature-level.ts';
import { isForeignName } from '../acl/foreign-names.ts';
import { filterRules, splitRules } from '../acl/user.ts';
import type { CommandLookup } from '../command.ts';

function isKnown(rule: string, table: CommandLookup): boolean {
  const name = rule.slice(1).toLowerCase();
  const command = table.get(name.split('|')[0] ?? '');
  const subcommand =
    command?.kind === 'container'
      ? command.subcommands.find((one) => one.name === name)
      : undefined;
  const isNew = (subcommand?.level ?? command?.level) === SECOND_LEVEL;
  return !(/^[+-]/.test(rule) && (isForeignName(name) || isNew));
}

/** Leaves out the rules that balsa 0.1 rejects. They are about commands that level 1 does not have. */
export function level1Rules(rules: readonly string[], table: CommandLookup): readonly string[] {
  return filterRules(rules, (rule) => isKnown(rule, table));
}

/**
 * Stored rules as balsa 0.1 reads them. It let any text in after `+command|`, and skips each rule or
 * selector there that it does not know.
 */
export function level1Stored(text: string, table: CommandLookup): string {
  if (!text.includes('|')) return text;
  const rules = splitRules(text);
  const known = rules.filter((rule) => level1Rules([rule], table)[0] === rule);
  return known.length === rules.length ? text : known.join(' ');
}
