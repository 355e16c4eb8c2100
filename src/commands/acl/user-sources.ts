/**
 * Users are replicated, but each node has its own source of them: an ACL file or `user` lines. From
 * level 2 on the cluster remembers a fingerprint of every line that a node has reported. That tells
 * an edited line, which takes effect, from an unchanged or outdated one, which does not.
 */

import { FIRST_LEVEL } from '../../base/feature-level.ts';
import { sha1 } from '../../base/sha1.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import type { CommandLookup } from '../command.ts';
import { noteChange } from '../definitions/stamps.ts';
import {
  dropRoles,
  dropUser,
  hasUsers,
  keepText,
  keepUser,
  rulesOf,
  SOURCE_PREFIX,
  storedText,
  userNames,
} from './stored-users.ts';
import { splitRules, User } from './user.ts';

/** With a node id: names and fingerprints of the lines that it reported last, as JSON. */
const NODE = `${SOURCE_PREFIX}node:`;
/** With a user name: fingerprints of its lines, the current one last. */
const HISTORY = `${SOURCE_PREFIX}history:`;
/** Present if no user dates from level 1, so every source in use has been reported. */
const COMPLETE = `${SOURCE_PREFIX}complete`;
const NO_LINE = '-';
const MAX_HISTORY = 64;

/** Why a node reports: it is new, it has restarted, or it has run ACL LOAD or ACL SAVE. */
export const OCCASIONS = ['join', 'restart', 'load', 'save'] as const;

export interface UserSource {
  readonly occasion: (typeof OCCASIONS)[number];
  readonly node: number;
  /** Rules by user name. */
  readonly users: ReadonlyMap<string, string>;
}

function fingerprints({ users }: UserSource): [name: string, line: string][] {
  return [...users.keys()].sort().map((name) => [name, sha1(users.get(name) ?? '')]);
}

export function hasReported(keyspace: Keyspace, node: number): boolean {
  return storedText(keyspace, NODE + node) !== undefined;
}

/** Whether this is what its node reported last. */
export function isReported(keyspace: Keyspace, source: UserSource): boolean {
  return storedText(keyspace, NODE + source.node) === JSON.stringify(fingerprints(source));
}

/** Call before storing what may be the cluster's first user. */
export function noteFirstUser(keyspace: Keyspace): void {
  if (keyspace.level === FIRST_LEVEL || storedText(keyspace, COMPLETE) !== undefined) return;
  if (!hasUsers(keyspace)) keepText(keyspace, COMPLETE, 'yes');
}

/** Records a node's source, and applies the lines that take effect. */
export function applySource(keyspace: Keyspace, source: UserSource, table: CommandLookup): void {
  noteFirstUser(keyspace);
  const changed = record(keyspace, source);
  keyspace.usersVersion++;
  if (source.occasion === 'save') return;
  const roles = new Set<string>();
  for (const name of changed) {
    const rules = source.users.get(name);
    if (rules === undefined) {
      if (dropUser(keyspace, name)) roles.add(name);
      continue;
    }
    const user = User.of(splitRules(rules), table);
    keepUser(keyspace, name, user);
    for (const role of user.roles) roles.add(role);
  }
  const gone = [...roles].filter((role) => rulesOf(keyspace, role) === undefined);
  if (gone.length > 0) dropRoles(keyspace, new Set(gone), table);
}

/** Returns the users whose line, or lack of one, has become the current one. */
function record(keyspace: Keyspace, source: UserSource): readonly string[] {
  const { occasion, node } = source;
  const reported = storedText(keyspace, NODE + node);
  const before = new Map<string, string>(JSON.parse(reported ?? '[]'));
  const now = new Map(fingerprints(source));
  const isForced = occasion === 'load' || occasion === 'save' || !hasUsers(keyspace);
  const isComparable =
    occasion === 'restart' && (reported ?? storedText(keyspace, COMPLETE)) !== undefined;
  const others = occasion === 'load' ? userNames(keyspace) : [];
  const changed: string[] = [];
  for (const name of new Set([...now.keys(), ...before.keys(), ...others])) {
    const history = storedText(keyspace, HISTORY + name)?.split(' ') ?? [];
    const line = now.get(name) ?? NO_LINE;
    const previous = reported === undefined ? null : (before.get(name) ?? NO_LINE);
    const isCurrent = isForced || (isComparable && isEdit(previous, line, history));
    if (isCurrent) changed.push(name);
    const isInEffect = line !== NO_LINE && rulesOf(keyspace, name) === source.users.get(name);
    const isNoted =
      history.length === 0 ? isInEffect || (isCurrent && line !== NO_LINE) : isCurrent;
    if (!isNoted) continue;
    const lines = [...history.filter((old) => old !== line), line].slice(-MAX_HISTORY);
    keepText(keyspace, HISTORY + name, lines.join(' '));
    noteChange(keyspace, HISTORY + name);
  }
  keepText(keyspace, NODE + node, JSON.stringify([...now]));
  return changed;
}

/** Only a node that had the current line can go back to an earlier one. Any other is lagging. */
function isEdit(previous: string | null, line: string, history: readonly string[]): boolean {
  const current = history.at(-1);
  if (line === previous || line === current) return false;
  return previous === current || !history.includes(line);
}
