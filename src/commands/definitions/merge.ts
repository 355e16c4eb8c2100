import { NEWEST_LEVEL } from '../../base/feature-level.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import { functionKey } from '../../lua/functions.ts';
import type { Args } from '../../resp/args.ts';
import { ErrorReply, OK, type Reply } from '../../resp/reply.ts';
import {
  DEFAULT_RULES,
  DEFAULT_USER,
  keepText,
  noteUserChange,
  REPLACED_DEFAULT,
  rulesOf,
  storedText,
} from '../acl/stored-users.ts';
import { noteFirstUser } from '../acl/user-sources.ts';
import { type DataCommand, dataCommand } from '../command.ts';
import { putSetting, SETTING } from '../policy/settings.ts';
import {
  FUNCTION,
  findFunction,
  keepLibrary,
  LIBRARY,
  type Library,
} from '../scripting/libraries.ts';
import { forgetScripts, LOADED, loadScript } from '../scripting/programs.ts';
import { INDEX, isSearchItem, putSearchItem, SEARCH_ITEM } from '../search/catalog.ts';
import { idleUpTo, noteExpiry } from '../search/expired.ts';
import {
  type Definition,
  FLUSHES,
  functionsOf,
  LINE_HISTORY,
  presentItems,
  readDefinitions,
  USER,
} from './items.ts';
import {
  allStamps,
  asDeletion,
  dropStamp,
  dropVoidStamps,
  FLUSH_DELETIONS,
  FLUSH_LIBRARIES,
  FLUSH_SCRIPTS,
  floorOf,
  isDeletion,
  isExpiry,
  makeStamp,
  namesWith,
  nextTime,
  noteFlush,
  setStamp,
  setStanding,
  stampOf,
  standingOf,
} from './stamps.ts';

export const DEFINITIONS = 'raft.definitions';
/** `complete`: with these the group has all of the cluster's. `prune`: forget the deletions so far. */
const ACTIONS = ['merge', 'complete', 'prune'] as const;
export const MALFORMED_DEFINITIONS: ErrorReply = new ErrorReply('ERR malformed definitions');

interface MergeRequest {
  readonly action: (typeof ACTIONS)[number];
  readonly definitions: readonly Definition[];
}

/** Exists only in sharded groups. It is never charged: another group has paid for each item. */
export const mergeDefinitions: DataCommand = dataCommand<MergeRequest>({
  name: DEFINITIONS,
  kind: 'write',
  arity: -2,
  flags: ['write', 'admin'],
  group: 'raft',
  since: '0.2.0',
  summary: 'Takes in users, libraries and scripts of other groups, where they are newer.',
  complexity: 'O(N) with N definitions',
  syntax: '<merge | complete | prune> [item stamp value ...]',
  effect: null,
  parse(args) {
    const action = ACTIONS.find((known) => known === args.string(1));
    const definitions = readDefinitions(args, 2);
    return action === undefined || definitions === null
      ? MALFORMED_DEFINITIONS
      : { action, definitions };
  },
  run({ keyspace }, { action, definitions }): Reply {
    // A member of an older release cannot read an index with the options of a later one, nor its expiry.
    const isTooNew = ({ item, stamp, value }: Definition): boolean =>
      isDeletion(stamp)
        ? isExpiry(stamp)
        : item.startsWith(SEARCH_ITEM) && !isSearchItem(item, value, keyspace.level);
    if (keyspace.level < NEWEST_LEVEL && definitions.some(isTooNew)) return MALFORMED_DEFINITIONS;
    const group = keyspace.slots?.state.self;
    if (group === undefined) return new ErrorReply('ERR this group is not sharded');
    for (const definition of definitions)
      if (isNews(keyspace, definition)) take(keyspace, definition);
    if (action === 'complete' && standingOf(keyspace) !== 'complete') complete(keyspace, group);
    if (action === 'prune') noteFlush(keyspace, FLUSH_DELETIONS);
    return OK;
  },
});

export function isNews(keyspace: Keyspace, { item, stamp }: Definition): boolean {
  const known = stampOf(keyspace, item);
  if (stamp <= known || stamp < floorOf(keyspace, item)) return false;
  return known !== '' || !isDeletion(stamp) || stamp > stampOf(keyspace, FLUSH_DELETIONS);
}

function take(keyspace: Keyspace, { item, stamp, value }: Definition): void {
  const text = isDeletion(stamp) ? undefined : value;
  setStamp(keyspace, item, stamp);
  if (isExpiry(stamp) && item.startsWith(INDEX)) {
    const name = item.slice(INDEX.length);
    noteExpiry(keyspace, name, idleUpTo(keyspace, name));
  }
  if (FLUSHES.includes(item)) flush(keyspace, item, stamp);
  else if (item.startsWith(LOADED)) loadScript(keyspace, item.slice(LOADED.length), value);
  else if (item.startsWith(SETTING)) putSetting(keyspace, item, value);
  else if (item.startsWith(LIBRARY)) putLibrary(keyspace, item.slice(LIBRARY.length), text);
  else if (item.startsWith(SEARCH_ITEM)) putSearchItem(keyspace, item, text);
  else putUserItem(keyspace, item, text);
}

/**
 * Applies only the users of such an entry, to a copy that has no stamps. The leader has left out what it
 * knew to be outdated.
 */
export function mergeUsers(copy: Keyspace, args: Args): void {
  for (const { item, stamp, value } of readDefinitions(args, 2) ?? []) {
    if (item.startsWith(USER) || item.startsWith(LINE_HISTORY))
      putUserItem(copy, item, isDeletion(stamp) ? undefined : value);
  }
}

function flush(keyspace: Keyspace, item: string, stamp: string): void {
  if (item === FLUSH_SCRIPTS) forgetScripts(keyspace, (key) => stampOf(keyspace, key) > stamp);
  if (item === FLUSH_LIBRARIES) {
    for (const key of namesWith(keyspace, LIBRARY))
      if (stampOf(keyspace, key) < stamp) removeLibrary(keyspace, key.slice(LIBRARY.length));
  }
  dropVoidStamps(keyspace);
}

function removeLibrary(keyspace: Keyspace, name: string): void {
  if (!keyspace.programs.delete(LIBRARY + name, 0)) return;
  for (const one of functionsOf(keyspace, name))
    keyspace.programs.delete(FUNCTION + functionKey(one.name), 0);
}

/** Of two libraries that different groups gave a function of the same name, the earlier is deleted. */
function putLibrary(keyspace: Keyspace, name: string, value: string | undefined): void {
  removeLibrary(keyspace, name);
  if (value === undefined) return;
  const library: Library = JSON.parse(value);
  const stamp = (of: string): string => stampOf(keyspace, LIBRARY + of);
  const rivals = new Set(
    library.functions.flatMap((one) => findFunction(keyspace, one.name)?.library ?? []),
  );
  const wins = [...rivals].every((rival) => stamp(rival) + rival < stamp(name) + name);
  for (const loser of wins ? rivals : [name]) {
    removeLibrary(keyspace, loser);
    if (stamp(loser) !== '') setStamp(keyspace, LIBRARY + loser, asDeletion(stamp(loser)));
  }
  if (wins) keepLibrary(keyspace, library);
}

function putUserItem(keyspace: Keyspace, item: string, text: string | undefined): void {
  const name = item.startsWith(USER) ? item.slice(USER.length) : null;
  const before = name === null ? undefined : rulesOf(keyspace, name);
  noteFirstUser(keyspace);
  if (text === undefined) keyspace.programs.delete(item, 0);
  else keepText(keyspace, item, text);
  if (name === null || rulesOf(keyspace, name) === before) return;
  noteUserChange(keyspace, name);
  // A login against a new group's own users proves nothing to the cluster.
  const isOther = text === undefined || standingOf(keyspace) !== 'complete';
  if (before !== undefined && isOther)
    keyspace.goneUsers.add(name === DEFAULT_USER ? REPLACED_DEFAULT : name);
}

/**
 * A group is sharded again. Its changes in between have no stamps, so all that it has, or no longer has,
 * counts as changed now. Otherwise a group of the old cluster could bring a deleted user back.
 */
export function stampAnew(keyspace: Keyspace, group: string): void {
  if (standingOf(keyspace) !== 'complete') return;
  const stamp = makeStamp(nextTime(keyspace), group, false);
  const present = new Set(presentItems(keyspace));
  for (const [item, old] of allStamps(keyspace)) {
    if (present.has(item) || FLUSHES.includes(item) || isDeletion(old)) continue;
    // Scripts are deleted only by flushes, and one that returns does no harm.
    if (item.startsWith(LOADED)) dropStamp(keyspace, item);
    else setStamp(keyspace, item, asDeletion(stamp));
  }
  for (const item of present) setStamp(keyspace, item, stamp);
}

/**
 * The group's own definitions get stamps that lose against every change. Like a node that joins, an empty
 * group gives up its own users if the cluster has any.
 */
function complete(keyspace: Keyspace, group: string): void {
  const items = presentItems(keyspace);
  const yields =
    keyspace.size === 0 &&
    items.some((item) => item.startsWith(USER) && stampOf(keyspace, item) !== '');
  for (const item of items.filter((one) => stampOf(keyspace, one) === '')) {
    const isOfUser = item.startsWith(USER) || item.startsWith(LINE_HISTORY);
    const isOpenDefault =
      item === USER + DEFAULT_USER && storedText(keyspace, item) === DEFAULT_RULES;
    const stamp = makeStamp(isOpenDefault ? 0 : 1, group, false);
    if (isOfUser && yields) putUserItem(keyspace, item, undefined);
    else setStamp(keyspace, item, stamp);
  }
  // What was loaded here after a flush had arrived is void everywhere else.
  for (const item of [FLUSH_LIBRARIES, FLUSH_SCRIPTS])
    if (stampOf(keyspace, item) !== '') flush(keyspace, item, stampOf(keyspace, item));
  setStanding(keyspace, 'complete');
}
