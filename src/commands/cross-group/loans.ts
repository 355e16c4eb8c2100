/** Values that a command needs together go to its home for one entry, and return if they have changed. */

import { assert } from '../../base/assert.ts';
import { FIFTH_LEVEL } from '../../base/feature-level.ts';
import { asUnixMs } from '../../base/ids.ts';
import { LIMITS } from '../../base/limits.ts';
import { Overspent } from '../../budget/budget.ts';
import { Keyspace } from '../../keyspace/keyspace.ts';
import { Stream } from '../../keyspace/stream/stream.ts';
import { applyMovedKeys, MovedKeys } from '../../keyspace/transfer/moved-keys.ts';
import { keyBytes } from '../../keyspace/weight.ts';
import type { Timing } from '../../slots/commit/time.ts';
import type { RunContext } from '../command.ts';
import { mayHaveOlderGroups, needsAllGroupsText } from '../definitions/older-groups.ts';
import { limitsOf } from '../limits/stored.ts';
import { filterOf } from '../scan-options.ts';
import {
  ALL_DATABASES,
  type KeyName,
  type Loan,
  nameOf,
  type PartRequest,
  type Terms,
} from './format.ts';

/** Counted for each key besides its value: it is listed, locked and looked up several times. */
const BYTES_OF_A_KEY = 512;
/** The rule of level 3: a loan's time that is off by this many milliseconds counts as another clock's. */
const SAME_TIME = 1000;

export const KEEP_TOGETHER: string =
  'Give the keys a common {hash tag}, or keep their prefix or database in one group: balsa-admin cluster keep';

export function memoryOf(keyspace: Keyspace, keys: readonly KeyName[]): number {
  let bytes = 0;
  for (const { db, key } of keys) {
    const value = keyspace.database(db).peek(key);
    bytes += BYTES_OF_A_KEY + (value === undefined ? key.length : keyBytes(key, value));
  }
  return bytes;
}

export class LoanTooLarge extends Overspent {}

/** A small heap lowers the limit. */
export function lendableBytes({ entryBytes = LIMITS.lentBytes }: Keyspace): number {
  return Math.min(entryBytes, LIMITS.lentBytes);
}

/** Throws if so much may not cross. */
export function requireLendable(keyspace: Keyspace, bytes: number): void {
  const limit = lendableBytes(keyspace);
  if (bytes <= limit) return;
  throw new LoanTooLarge(
    `the command would copy at least ${bytes} bytes between groups, and the limit is ${limit}. ${KEEP_TOGETHER}`,
  );
}

/** Throws if a key has a stream with producers, and some group may be too old to read that. */
export function requireReadable(keyspace: Keyspace, keys: readonly KeyName[]): void {
  if (keys.length === 0 || !mayHaveOlderGroups(keyspace)) return;
  for (const { db, key } of keys) {
    const value = keyspace.database(db).peek(key);
    if (value instanceof Stream && value.producers !== undefined)
      throw new Overspent(needsAllGroupsText('copying a stream with producers between groups'));
  }
}

/** Within a group RENAME needs no memory, but from another it brings a whole value. */
export function renamesIntoFullGroup(
  { head: { loans = [] }, steps }: PartRequest,
  isHomeShort: boolean,
): boolean {
  const lenders = new Map(loans.flatMap((loan) => loan.keys.map((key) => [nameOf(key), loan])));
  return steps.some(({ command, source, db }) => {
    if (command.name !== 'rename' && command.name !== 'renamenx') return false;
    const [from, to] = [1, 2].map((i) => lenders.get(nameOf({ db, key: source.string(i) })));
    return from !== to && (to?.isShort ?? isHomeShort);
  });
}

/** The named keys, and those that match a pattern. */
export function keysToLend(
  { keyspace, budget }: RunContext,
  { keys = [], patterns = [] }: Terms,
): KeyName[] {
  const found = new Map(
    keys.filter(({ db }) => db < keyspace.count).map((key) => [nameOf(key), key]),
  );
  for (const pattern of patterns) {
    const matches = filterOf(budget, pattern.key === '*' ? undefined : pattern.key);
    for (const [db, database] of keyspace.databases().entries()) {
      if (pattern.db !== db && pattern.db !== ALL_DATABASES) continue;
      budget.look(database.size);
      database.forEachName((key) => {
        if (matches(key)) found.set(nameOf({ db, key }), { db, key });
        requireLendable(keyspace, found.size * BYTES_OF_A_KEY);
      });
    }
  }
  return [...found.values()];
}

/** `shift`: milliseconds by which the receiver's clock is ahead. */
export function encodeKeys(keyspace: Keyspace, keys: readonly KeyName[], shift = 0): Buffer {
  const out = new MovedKeys(shift);
  for (const { db, key } of keys) {
    const database = keyspace.database(db);
    const value = database.peek(key);
    if (value === undefined) out.deletion(db, key);
    else out.value(db, key, value);
    const deadline = database.deadline(key);
    if (deadline !== undefined) out.deadline(db, key, deadline);
  }
  return out.bytes;
}

/**
 * Without notifications: the home publishes those of the command itself. Fields that expire by `now` are
 * left out.
 */
export function storeKeys(
  keyspace: Keyspace,
  bytes: Buffer,
  now: number = keyspace.clock,
): KeyName[] {
  const keys: KeyName[] = [];
  const messages = keyspace.outbox.length;
  const isRead = applyMovedKeys(
    keyspace,
    bytes,
    limitsOf(keyspace),
    (key, db) => keys.push({ db, key }) > 0,
    now,
  );
  assert(isRead, 'a group reads the keys that another has encoded');
  keyspace.outbox.truncate(messages);
  return keys;
}

/** Milliseconds by which this group's clock is ahead of the lender's. */
function shiftOf({ clock }: Keyspace, { group, time }: Loan, timing: Timing | undefined): number {
  if (timing !== undefined) return -(timing.offsets?.[group] ?? 0);
  return Math.abs(clock - time) < SAME_TIME ? 0 : clock - time;
}

/** The loan's values, with times by this group's clock. */
function inLocalTime(keyspace: Keyspace, loan: Loan, bytes: Buffer, shift: number): Buffer {
  if (shift === 0) return bytes;
  const lender = new Keyspace(keyspace.count);
  lender.advance(asUnixMs(loan.time), keyspace.index);
  storeKeys(lender, bytes);
  return encodeKeys(lender, loan.keys, shift);
}

/** Runs `work` while the lent keys are in the dataset. A move may have left copies under their names. */
export function withLoans<T>(
  keyspace: Keyspace,
  { loans = [], timing }: Terms,
  bytes: Buffer,
  work: () => T,
): T {
  requireLendable(
    keyspace,
    loans.reduce((sum, { memory }) => sum + memory, 0),
  );
  const copies = loans
    .flatMap(({ keys }) => keys)
    .map(({ db, key }) => {
      const database = keyspace.database(db);
      return { database, key, value: database.lookupWrite(key), deadline: database.deadline(key) };
    });
  keyspace.within(null, () => {
    for (const { database, key } of copies) database.delete(key, 0);
    let at = 0;
    for (const loan of loans) {
      const values = bytes.subarray(at, at + loan.size);
      const shift = shiftOf(keyspace, loan, timing);
      // The lender's clock may be ahead. A field that has expired there must not come back here.
      const now = Math.max(keyspace.clock, keyspace.level >= FIFTH_LEVEL ? loan.time + shift : 0);
      storeKeys(keyspace, inLocalTime(keyspace, loan, values, shift), now);
      at += loan.size;
    }
  });
  try {
    return work();
  } finally {
    keyspace.within(null, () => {
      for (const { database, key, value, deadline } of copies) {
        database.delete(key, 0);
        if (value !== undefined) database.set(key, value, 0);
        if (deadline !== undefined) database.expireAt(key, deadline, 0);
      }
    });
  }
}

/** For each lender, its keys that have changed. */
export function changesOf(
  keyspace: Keyspace,
  { loans = [], timing }: Terms,
  hasChanged: (key: KeyName) => boolean,
): Map<string, string> {
  const changes = new Map<string, string>();
  let memory = 0;
  for (const loan of loans) {
    const keys = loan.keys.filter(hasChanged);
    if (keys.length === 0) continue;
    memory += memoryOf(keyspace, keys);
    requireLendable(keyspace, memory);
    requireReadable(keyspace, keys);
    changes.set(
      loan.group,
      encodeKeys(keyspace, keys, -shiftOf(keyspace, loan, timing)).latin1Slice(),
    );
  }
  return changes;
}
