/**
 * Users, function libraries and loaded scripts are the definitions that all groups of a sharded cluster
 * share. Each has a stamp, and the later stamp wins: see FORMAT.md.
 */
import type { Keyspace } from '../../keyspace/keyspace.ts';

const STAMP = 'stamp:';
const STANDING = 'shared:standing';
/** The latest time of any stamp. It is written with every change, so its version tells of changes. */
const CLOCK = 'shared:clock';
/** Written by the entries in which this group changes a definition itself. */
const OWN = 'shared:own';
const TIME_DIGITS = 15;
const DELETED = ' deleted';
/** The deletion of a temporary index whose time has run out. */
const EXPIRED = ' expired';

export const FLUSH_LIBRARIES = 'flush:libraries';
export const FLUSH_SCRIPTS = 'flush:scripts';
/** All groups have heard of the deletions before its stamp, so these are forgotten. */
export const FLUSH_DELETIONS = 'flush:deletions';

/**
 * - `waiting`: the group lacks the cluster's definitions, and serves nothing once other groups hold slots.
 * - `apart`: it lacks them too, but serves its own slots, since an operator has listed the other groups.
 * - `complete`: it has them.
 */
export type Standing = 'waiting' | 'apart' | 'complete';

function read({ programs }: Keyspace, key: string): string {
  const value = programs.peek(key);
  return typeof value === 'string' ? value : '';
}

export function standingOf(keyspace: Keyspace): Standing {
  return (read(keyspace, STANDING) || 'waiting') as Standing;
}

export function setStanding({ programs }: Keyspace, standing: Standing): void {
  programs.set(STANDING, standing, 0);
}

/** Stamps sort as texts. A deletion with the same time and group comes later. */
export function makeStamp(time: number, group: string, isDeleted: boolean): string {
  return `${String(time).padStart(TIME_DIGITS, '0')} ${group}${isDeleted ? DELETED : ''}`;
}

export function isStamp(text: string): boolean {
  return /^\d{15} .{32}( deleted| expired)?$/s.test(text);
}

export function isDeletion(stamp: string): boolean {
  return stamp.length > TIME_DIGITS + 33;
}

export function isExpiry(stamp: string): boolean {
  return isDeletion(stamp) && stamp.endsWith(EXPIRED);
}

export function asDeletion(stamp: string): string {
  return stamp + DELETED;
}

export function authorOf(stamp: string): string {
  return stamp.slice(TIME_DIGITS + 1, TIME_DIGITS + 33);
}

/** Empty, and so before all others, if the item has none. */
export function stampOf(keyspace: Keyspace, item: string): string {
  return read(keyspace, STAMP + item);
}

function latestTime(keyspace: Keyspace): number {
  return Number.parseInt(read(keyspace, CLOCK) || '0', 10);
}

export function setStamp(keyspace: Keyspace, item: string, stamp: string): void {
  const time = Math.max(latestTime(keyspace), Number.parseInt(stamp, 10));
  keyspace.programs.set(STAMP + item, stamp, 0);
  keyspace.programs.set(CLOCK, `${time} ms`, 0);
}

/** Sorted, because the order of keys may differ between nodes. */
export function namesWith({ programs }: Keyspace, prefix: string): string[] {
  const names: string[] = [];
  programs.forEachName((name) => {
    if (name.startsWith(prefix)) names.push(name);
  });
  return names.sort();
}

/** By item, in the order of their names. */
export function allStamps(keyspace: Keyspace): Map<string, string> {
  return new Map(
    namesWith(keyspace, STAMP).map((key) => [key.slice(STAMP.length), read(keyspace, key)]),
  );
}

/** The stamp of the last flush that concerns an item with this stamp. Earlier stamps are void. */
export function floorOf(keyspace: Keyspace, item: string): string {
  if (item.startsWith('library:')) return stampOf(keyspace, FLUSH_LIBRARIES);
  return item.startsWith('loaded:') ? stampOf(keyspace, FLUSH_SCRIPTS) : '';
}

/** Forgets the stamps that flushes have made void. */
export function dropVoidStamps(keyspace: Keyspace): void {
  const horizon = stampOf(keyspace, FLUSH_DELETIONS);
  for (const [item, stamp] of allStamps(keyspace)) {
    const isVoid = stamp < floorOf(keyspace, item) || (isDeletion(stamp) && stamp < horizon);
    if (isVoid) dropStamp(keyspace, item);
  }
}

/** The index of the last entry that has changed a stamp. */
export function stampsVersion({ programs }: Keyspace): number {
  return Math.max(0, programs.version(CLOCK));
}

/** Whether the entry that is being applied has changed a definition at a client's request. */
export function hasJustDefined({ programs, index }: Keyspace): boolean {
  return programs.version(OWN) === index;
}

/** A stamp's time that wins against all that this group has heard of. */
export function nextTime(keyspace: Keyspace): number {
  return Math.max(Math.floor(keyspace.clock), latestTime(keyspace) + 1);
}

export function dropStamp({ programs }: Keyspace, item: string): void {
  programs.delete(STAMP + item, 0);
}

/** A command has set or deleted the key `item` of the programs. Does nothing without sharding. */
export function noteChange(keyspace: Keyspace, item: string, isDeleted = false): void {
  const { slots, programs } = keyspace;
  if (slots === null || standingOf(keyspace) !== 'complete') return;
  setStamp(keyspace, item, makeStamp(nextTime(keyspace), slots.state.self, isDeleted));
  programs.set(OWN, 'yes', 0);
}

/** Turns the deletion that this entry has stamped into an expiry. */
export function stampAsExpired(keyspace: Keyspace, item: string): void {
  const stamp = stampOf(keyspace, item);
  if (hasJustDefined(keyspace) && isDeletion(stamp))
    setStamp(keyspace, item, stamp.slice(0, -DELETED.length) + EXPIRED);
}

export function noteFlush(keyspace: Keyspace, flush: string): void {
  if (keyspace.slots === null) return;
  noteChange(keyspace, flush);
  dropVoidStamps(keyspace);
}

/** Cluster clients send one change to every group, and it may have come from another group first. */
export function cameFromElsewhere(keyspace: Keyspace, item: string): boolean {
  const { slots } = keyspace;
  const stamp = slots === null ? '' : stampOf(keyspace, item);
  return stamp !== '' && authorOf(stamp) !== slots?.state.self;
}
