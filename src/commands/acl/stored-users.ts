import { type FeatureLevel, FIRST_LEVEL } from '../../base/feature-level.ts';
import { Keyspace } from '../../keyspace/keyspace.ts';
import { RawString } from '../../keyspace/string/raw-string.ts';
import { storedText } from '../../keyspace/string/stored-text.ts';
import { LARGE_STRING_BYTES } from '../../keyspace/string/value.ts';
import type { CommandLookup } from '../command.ts';
import { noteChange } from '../definitions/stamps.ts';
import { level1Stored } from '../level-1/acl-rules.ts';
import { holdersOf, noteRoleChange } from './role-holders.ts';
import { splitRules, User } from './user.ts';

export const DEFAULT_USER = 'default';
/** What the default user may do unless somebody has said otherwise. */
export const DEFAULT_RULES = 'on nopass ~* &* +@all';
/** In `goneUsers`, where no name has a space: the cluster's default user has replaced a new group's. */
export const REPLACED_DEFAULT = 'default of a new group';
/** What keys of `keyspace.programs` begin with. */
const PREFIX = 'user:';
/** The same for what `user-sources.ts` remembers. */
export const SOURCE_PREFIX = 'user-source:';

/** Users by the feature level and their rules, because each script of a user asks for its rights. */
const known: Map<string, User> = new Map();
const MAX_KNOWN = 100_000;
const MAX_CHANGED_USERS = 1024;
/** The key that {@link hasUsers} found last. It mostly still exists, which saves the search. */
let lastFound: string = PREFIX + DEFAULT_USER;

export { storedText };

export function keepText({ programs }: Keyspace, key: string, text: string, changes = 1): void {
  programs.set(key, text.length > LARGE_STRING_BYTES ? RawString.ofText(text) : text, changes);
}

/** A keyspace with the same users and no data. */
export function copyUsers(keyspace: Keyspace): Keyspace {
  const copy = new Keyspace(1);
  copy.level = keyspace.level;
  keyspace.programs.forEachName((key) => {
    if (!key.startsWith(PREFIX) && !key.startsWith(SOURCE_PREFIX)) return;
    keepText(copy, key, storedText(keyspace, key) ?? '');
  });
  return copy;
}

/** The rules of a user; undefined: there is none. */
export function rulesOf(keyspace: Keyspace, name: string): string | undefined {
  return storedText(keyspace, PREFIX + name) ?? (name === DEFAULT_USER ? DEFAULT_RULES : undefined);
}

/** The same without the rules that the feature level ignores. A `User` is built from these. */
export function effectiveRules(
  keyspace: Keyspace,
  name: string,
  table: CommandLookup,
): string | undefined {
  const text = rulesOf(keyspace, name);
  return text !== undefined && keyspace.level === FIRST_LEVEL ? level1Stored(text, table) : text;
}

/** With what its roles allow. Not to be changed: others may have got the same one. */
export function findUser(keyspace: Keyspace, name: string, table: CommandLookup): User | undefined {
  const rules = effectiveRules(keyspace, name, table);
  if (rules === undefined) return undefined;
  const { level } = keyspace;
  const user = userOf(rules, table, level);
  if (user.roles.size === 0) return user;
  const lent = [...user.roles].flatMap((role) => effectiveRules(keyspace, role, table) ?? []);
  // No rule has a line break, so other rules make another text.
  const all = [level, rules, ...lent].join('\n');
  return known.get(all) ?? remember(all, withRoles(rules, lent, table, level));
}

function userOf(rules: string, table: CommandLookup, level: FeatureLevel): User {
  const key = `${level}\n${rules}`;
  return known.get(key) ?? remember(key, User.of(splitRules(rules), table, level));
}

function withRoles(
  rules: string,
  lent: readonly string[],
  table: CommandLookup,
  level: FeatureLevel,
): User {
  const user = User.of(splitRules(rules), table, level);
  user.lend(lent.map((role) => userOf(role, table, level)));
  return user;
}

function remember(rules: string, user: User): User {
  if (known.size >= MAX_KNOWN) known.clear();
  known.set(rules, user);
  return user;
}

/** In the order of their names. */
export function userNames({ programs }: Keyspace): readonly string[] {
  const names = new Set([DEFAULT_USER]);
  programs.forEachName((key) => {
    if (key.startsWith(PREFIX)) names.add(key.slice(PREFIX.length));
  });
  return [...names].sort();
}

/** Whether anybody has made or changed one. */
export function hasUsers({ programs }: Keyspace): boolean {
  if (programs.peek(lastFound) !== undefined) return true;
  programs.forEachName((key) => {
    if (key.startsWith(PREFIX)) lastFound = key;
  });
  return programs.peek(lastFound) !== undefined;
}

export function noteUserChange(keyspace: Keyspace, name: string): void {
  keyspace.usersVersion++;
  noteRoleChange(keyspace, name);
  if (keyspace.changedUsers.length < MAX_CHANGED_USERS) keyspace.changedUsers.push(name);
}

export function keepUser(keyspace: Keyspace, name: string, user: User): void {
  keepText(keyspace, PREFIX + name, user.describe());
  noteChange(keyspace, PREFIX + name);
  noteUserChange(keyspace, name);
}

/** Rewrites a user without telling the other groups. */
export function keepRules(keyspace: Keyspace, name: string, rules: string): void {
  keepText(keyspace, PREFIX + name, rules, 0);
  noteUserChange(keyspace, name);
}

/** False: there is none. */
export function dropUser(keyspace: Keyspace, name: string): boolean {
  if (!keyspace.programs.has(PREFIX + name)) return false;
  keyspace.programs.delete(PREFIX + name);
  noteChange(keyspace, PREFIX + name, name !== DEFAULT_USER);
  // Without any, the cluster would look new, and take its first users from a file again.
  if (!keyspace.programs.has(PREFIX + DEFAULT_USER))
    keyspace.programs.set(PREFIX + DEFAULT_USER, DEFAULT_RULES);
  keyspace.goneUsers.add(name);
  noteUserChange(keyspace, name);
  return true;
}

/** So that a later user of the same name gives them nothing. */
export function dropRoles(
  keyspace: Keyspace,
  names: ReadonlySet<string>,
  table: CommandLookup,
): void {
  const rolesOf = (name: string): readonly string[] => {
    const rules = effectiveRules(keyspace, name, table) ?? '';
    return rules.includes(' role:') ? [...userOf(rules, table, keyspace.level).roles] : [];
  };
  for (const name of holdersOf(keyspace, names, { names: () => userNames(keyspace), rolesOf })) {
    const user = User.of(splitRules(effectiveRules(keyspace, name, table) ?? ''), table);
    const lost = [...user.roles].filter((role) => names.has(role));
    for (const role of lost) user.apply(`norole:${role}`, table);
    if (lost.length > 0) keepUser(keyspace, name, user);
  }
}
