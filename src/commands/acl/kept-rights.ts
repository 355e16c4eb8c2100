/**
 * Feature level 5 moves some commands to other categories. So that an upgrade neither takes a right away nor
 * grants one, stored users get rules that name those commands.
 */
import { type FeatureLevel, FIFTH_LEVEL } from '../../base/feature-level.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import type { CommandLookup } from '../command.ts';
import { Selector } from './selector.ts';
import { keepRules, rulesOf, userNames } from './stored-users.ts';
import { splitRules } from './user.ts';

const isAboutCommands = (rule: string): boolean => /^[+-]/.test(rule);

/** The level has just risen from `before`. Each group does this for itself, with the same result. */
export function keepRights(keyspace: Keyspace, before: FeatureLevel, table: CommandLookup): void {
  if (before >= FIFTH_LEVEL || keyspace.level < FIFTH_LEVEL) return;
  // Many users have the same rules, and following them is slow.
  const known = new Map<string, readonly string[]>();
  const completed = (rules: readonly string[]): string => {
    const own = rules.filter(isAboutCommands);
    const added = known.get(own.join(' ')) ?? Selector.rulesToKeep(own, before, table);
    known.set(own.join(' '), added);
    return rules.toSpliced(rules.findLastIndex(isAboutCommands) + 1, 0, ...added).join(' ');
  };
  const inSelector = (rule: string): string =>
    /^\(.*\)$/s.test(rule) ? `(${completed(rule.slice(1, -1).split(' '))})` : rule;
  for (const name of userNames(keyspace)) {
    const rules = splitRules(rulesOf(keyspace, name) ?? '');
    const text = completed(rules.map(inSelector));
    if (text !== rules.join(' ')) keepRules(keyspace, name, text);
  }
  // The others have the categories of the new level for its new commands.
  keyspace.usersVersion++;
}
