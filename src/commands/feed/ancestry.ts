/** Which histories a group's feed has had: see "Ancestry" in `features/replication/SPEC.md`. */
import { type FeatureLevel, FIFTH_LEVEL } from '../../base/feature-level.ts';
import type { FeedState } from '../../keyspace/feed.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import { type StringValue, textOf } from '../../keyspace/string/value.ts';
import type { Args } from '../../resp/args.ts';

/**
 * How a copy's position relates to its source. Unless it is `behind`, the copy has writes that the source
 * lacks.
 */
export type Relation = 'behind' | 'ahead' | 'forked';

export interface FeedPosition {
  readonly id: string;
  readonly offset: number;
}

/** An earlier replication id, and the offset at which it ended. */
export type Ancestor = readonly [id: string, end: number];

/** In the system keyspace: the ancestors as JSON, the latest first. */
const ANCESTORS_KEY = 'feed:ancestors';
/** The same for the groups that have given their last slots to this one. */
const INHERITED_KEY = 'feed:inherited';
/** The result of {@link missedMoves}, as JSON. */
const MISSED_KEY = 'feed:missed-moves';
const MAX_ANCESTORS = 1024;
const MAX_MISSED_MOVES = 16;
/** The ids that are renewed at every election begin with this. */
const RENEWED = 'ba15a';
const ID_MARK = 'balsa-id ';

/** The replication id that 40 random hexadecimal digits make at this level. */
export function replicationId(level: FeatureLevel, digits: string): string {
  return level < FIFTH_LEVEL ? digits : RENEWED + digits.slice(RENEWED.length);
}

/** Whether a position with this id names one history. */
export function provesHistory(id: string): boolean {
  return id.startsWith(RENEWED);
}

/** The command that tells the readers of a feed its new id. */
export function idMark(id: string): readonly string[] {
  return ['PING', ID_MARK + id];
}

/** The id that an {@link idMark} tells; null: this is another command. */
export function idIn(args: Args): string | null {
  const text = args.count === 2 && args.is(0, 'PING') ? args.string(1) : '';
  return text.startsWith(ID_MARK) ? text.slice(ID_MARK.length) : null;
}

/** Gives the running feed another id. Its offsets go on. */
export function renewId(keyspace: Keyspace, feed: FeedState, id: string): void {
  remember(keyspace, feed);
  feed.id = id;
  feed.renewals = (feed.renewals ?? 0) + 1;
}

export function endFeed(keyspace: Keyspace): void {
  if (keyspace.feed !== null) remember(keyspace, keyspace.feed);
  keyspace.feed = null;
}

/** The offset at which the running feed has stopped having this id, or its end; null: it never had the id. */
export function endOfId(keyspace: Keyspace, id: string): number | null {
  const { feed } = keyspace;
  if (feed === null) return null;
  if (id === feed.id) return feed.offset;
  return endAmong(ancestors(keyspace).slice(0, feed.renewals ?? 0), id);
}

/** The highest offset that a position with this id can have in the running feed; null: it cannot be in it. */
export function limitOfId(keyspace: Keyspace, id: string): number | null {
  const end = endOfId(keyspace, id);
  // A consumer of release 0.4 may have kept an id from before level 5 beyond its end.
  return end === null || provesHistory(id) ? end : (keyspace.feed?.offset ?? null);
}

/** Whether the running feed has passed through this position. */
export function isInFeed(keyspace: Keyspace, { id, offset }: FeedPosition): boolean {
  return offset <= (limitOfId(keyspace, id) ?? -1);
}

/** Asked once all committed entries are applied. Undefined: the id is from Redis or from before level 5. */
export function relationOf(keyspace: Keyspace, { id, offset }: FeedPosition): Relation | undefined {
  const { feed } = keyspace;
  if (id === feed?.id && offset > feed.offset) return 'ahead';
  if (!provesHistory(id)) return undefined;
  if (id === feed?.id) return 'behind';
  return offset <= (endAmong(allAncestors(keyspace), id) ?? -1) ? 'behind' : 'forked';
}

/** All ids that prove a history, the running one too. */
export function ancestryOf(keyspace: Keyspace): readonly Ancestor[] {
  const { feed } = keyspace;
  const running: Ancestor[] = feed === null ? [] : [[feed.id, feed.offset]];
  const all = [...running, ...allAncestors(keyspace)].filter(([id]) => provesHistory(id));
  return all.slice(0, MAX_ANCESTORS);
}

/** Keeps the {@link ancestryOf} another group. */
export function inherit(keyspace: Keyspace, ancestry: readonly Ancestor[]): void {
  const ends = new Map<string, number>();
  for (const [id, end] of [...ancestry, ...ancestors(keyspace, INHERITED_KEY)])
    ends.set(id, Math.max(end, ends.get(id) ?? 0));
  store(keyspace, INHERITED_KEY, [...ends]);
}

/**
 * The times at which this group, or one whose last slots it has taken, has found itself rolled back to before
 * a move. A copy that was made before any of them may have the only keys of that move.
 */
export function missedMoves(keyspace: Keyspace): readonly number[] {
  return listAt(keyspace, MISSED_KEY);
}

export function addMissedMoves(keyspace: Keyspace, times: readonly number[]): void {
  if (keyspace.level < FIFTH_LEVEL) return;
  const latestFirst = [...new Set([...times, ...missedMoves(keyspace)])].sort((a, b) => b - a);
  keyspace.programs.set(MISSED_KEY, JSON.stringify(latestFirst.slice(0, MAX_MISSED_MOVES)), 0);
}

/** Ends the feed and drops all ids, so that every earlier position in it counts as `forked`. */
export function forgetAncestry(keyspace: Keyspace): void {
  if (keyspace.level < FIFTH_LEVEL) return;
  endFeed(keyspace);
  for (const key of [ANCESTORS_KEY, INHERITED_KEY]) keyspace.programs.delete(key, 0);
}

/** Positions in an unsharded cluster have no cursor, and so cannot tell which missed moves they know. */
export function settleMissedMoves(keyspace: Keyspace): void {
  if (missedMoves(keyspace).length === 0) return;
  forgetAncestry(keyspace);
  keyspace.programs.delete(MISSED_KEY, 0);
}

function endAmong(list: readonly Ancestor[], id: string): number | null {
  return list.find(([other]) => other === id)?.[1] ?? null;
}

function ancestors(keyspace: Keyspace, key: string = ANCESTORS_KEY): readonly Ancestor[] {
  return listAt(keyspace, key);
}

function listAt<T>({ programs }: Keyspace, key: string): readonly T[] {
  const text = programs.peek(key);
  return text === undefined ? [] : (JSON.parse(textOf(text as StringValue)) as T[]);
}

function allAncestors(keyspace: Keyspace): readonly Ancestor[] {
  return [...ancestors(keyspace), ...ancestors(keyspace, INHERITED_KEY)];
}

function remember(keyspace: Keyspace, { id, offset }: FeedState): void {
  store(keyspace, ANCESTORS_KEY, [[id, offset], ...ancestors(keyspace)]);
}

function store({ level, programs }: Keyspace, key: string, list: readonly Ancestor[]): void {
  if (level >= FIFTH_LEVEL) programs.set(key, JSON.stringify(list.slice(0, MAX_ANCESTORS)), 0);
}
