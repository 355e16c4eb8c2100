import { isForeignName } from '../acl/foreign-names.ts';
import { filterRules, splitRules } from '../acl/user.ts';
import { ADDED_AT_LEVEL_2, LOCAL_SINCE_LEVEL_2 } from './names.ts';

function isKnown(rule: string): boolean {
  const name = rule.slice(1).toLowerCase();
  const isNew = ADDED_AT_LEVEL_2.has(name) || LOCAL_SINCE_LEVEL_2.has(name.split('|')[0] ?? '');
  return !(/^[+-]/.test(rule) && (isForeignName(name) || isNew));
}

/** Leaves out the rules that balsa 0.1 rejects. They are about commands that level 1 does not have. */
export function level1Rules(rules: readonly string[]): readonly string[] {
  return filterRules(rules, isKnown);
}

/**
 * Stored rules as balsa 0.1 reads them. It let any text in after `+command|`, and skips each rule or
 * selector there that it does not know.
 */
export function level1Stored(text: string): string {
  if (!text.includes('|')) return text;
  const rules = splitRules(text);
  const known = rules.filter((rule) => level1Rules([rule])[0] === rule);
  return known.length === rules.length ? text : known.join(' ');
}
