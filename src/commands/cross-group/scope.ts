import type { Scope } from '../../keyspace/cross-group.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import type { Args } from '../../resp/args.ts';
import { ErrorReply, isError } from '../../resp/reply.ts';
import { Overspent } from '../budget.ts';
import type { DataCommand } from '../command.ts';
import { readScanOptions } from '../scan-options.ts';
import {
  ALL_DATABASES,
  type KeyName,
  type Missing,
  nameOf,
  type PartHead,
  type PartRequest,
} from './format.ts';
import { earlierTime, isTimed } from './part-time.ts';

/** A script goes on after a missing key, to show what else it needs. On wrong data it might never end. */
const MAX_USES_AFTER_MISS = 50_000;
const MAX_GUESSES = 5000;

export const SLOT_LOCKED: ErrorReply = new ErrorReply(
  'TRYAGAIN a slot is locked by a transaction across groups. If this lasts, a group is down: see ' +
    'balsa-admin cluster status',
);

/** Ends a script of the main port, and its transaction, that has strayed into a locked slot. */
export class LockedOut extends Overspent {
  override readonly reply: ErrorReply = SLOT_LOCKED;
}

/** Watches the keys that the steps of a part use. If any is missing, the run is rolled back. */
export class KeyScope implements Scope {
  readonly #keyspace: Keyspace;
  readonly #head: PartHead;
  /** By database and name: whether the lent key has changed. */
  readonly #loans: Map<number, Map<string, boolean>> = new Map();
  /** The keys that the part names, if it runs at a fixed time. Its lock has kept only those from expiring. */
  readonly #named: ReadonlySet<string> | null;
  #missing: { keys: Map<string, KeyName>; patterns: KeyName[]; scripts: string[] } | null = null;
  #usesAfterMiss = 0;
  #missedAt = -1;

  constructor(keyspace: Keyspace, { head, keys }: PartRequest) {
    this.#named = head.timing?.isFixed === true ? new Set(keys.map(nameOf)) : null;
    this.#keyspace = keyspace;
    this.#head = head;
    for (const { keys } of head.loans ?? []) {
      for (const { db, key } of keys)
        this.#loans.set(db, (this.#loans.get(db) ?? new Map<string, boolean>()).set(key, false));
    }
  }

  /** Whether another group is the home of this part. */
  get isPrepared(): boolean {
    return this.#head.call === 'prepare';
  }

  get hasLoans(): boolean {
    return this.#loans.size > 0;
  }

  hasLoan(db: number, key: string): boolean {
    return this.#loans.get(db)?.has(key) === true;
  }

  loansIn(db: number): Iterable<string> {
    return this.#loans.get(db)?.keys() ?? [];
  }

  hasChanged({ db, key }: KeyName): boolean {
    return this.#loans.get(db)?.get(key) === true;
  }

  changed(db: number, key: string): void {
    if (this.hasLoan(db, key)) this.#loans.get(db)?.set(key, true);
  }

  replaced(db: number): void {
    for (const key of this.loansIn(db)) this.changed(db, key);
  }

  get missing(): Missing | null {
    return this.#missing && { ...this.#missing, keys: [...this.#missing.keys.values()] };
  }

  useKey(db: number, key: string): void {
    this.#count();
    const { slots, crossGroup } = this.#keyspace;
    if (slots === null || this.hasLoan(db, key) || db >= this.#keyspace.count) return;
    const slot = slots.slotOf(db, key);
    const { isShared, id } = this.#head;
    const { ledger } = crossGroup;
    const isLocked =
      ledger.hasLocks && this.#named === null && ledger.conflict({ slots: [slot], isShared }, id);
    if (!isLocked && slots.serves(slot) && this.#isKnownInTime(db, key)) return;
    this.#miss().keys.set(nameOf({ db, key }), { db, key });
    this.#missedAt = this.#usesAfterMiss;
  }

  /** Whether this group can tell what the key is at the transaction's time, which may not be its own. */
  #isKnownInTime(db: number, key: string): boolean {
    const { timing, ranges } = this.#head;
    if (timing === undefined || ranges !== undefined) return true;
    if (this.#named !== null) return this.#named.has(nameOf({ db, key }));
    const keyspace = this.#keyspace;
    return (
      timing.time <= keyspace.clock || timing.time < keyspace.database(db).firstDeadlineOf(key)
    );
  }

  /** The time for TIME and new stream ids. A script that runs again must make the same keys of them. */
  repeatedTime(now: number): number {
    return isTimed(this.#keyspace, this.#head) ? earlierTime(this.#head, now) : now;
  }

  /** What a script gets in place of nil for the key that it has just used. */
  get guess(): string | null {
    const hasMissed = this.#missedAt === this.#usesAfterMiss;
    return this.#head.guesses === true && hasMissed && this.#missedAt < MAX_GUESSES ? '1' : null;
  }

  /** For a command without keys, which may be about all. */
  useKeyless(command: DataCommand, args: Args, db: number): void {
    const wanted = patternOf(command, args, db);
    if (wanted === null) return;
    this.#count();
    const { slots, crossGroup } = this.#keyspace;
    if (slots === null || (slots.servesAll && !crossGroup.ledger.hasLocks)) return;
    const covers = (given: KeyName): boolean =>
      [wanted.db, ALL_DATABASES].includes(given.db) && [wanted.key, '*'].includes(given.key);
    if (this.#head.patterns?.some(covers) || this.#missing?.patterns.some(covers)) return;
    this.#miss().patterns.push(wanted);
  }

  /** The source of a script that this group has not cached. */
  script(hash: string): string | undefined {
    const { scripts = {} } = this.#head;
    if (Object.hasOwn(scripts, hash)) return scripts[hash] ?? undefined;
    if (/^[0-9a-f]{40}$/.test(hash)) this.#miss().scripts.push(hash);
    return undefined;
  }

  #miss(): { keys: Map<string, KeyName>; patterns: KeyName[]; scripts: string[] } {
    this.#missing ??= { keys: new Map(), patterns: [], scripts: [] };
    return this.#missing;
  }

  #count(): void {
    if (this.#missing !== null && ++this.#usesAfterMiss > MAX_USES_AFTER_MISS)
      throw new Overspent('keys of other groups are missing');
  }
}

/** Null: no command across groups is running. */
export function scopeOf({ crossGroup: { scope } }: Keyspace): KeyScope | null {
  return scope instanceof KeyScope ? scope : null;
}

/** The keys that a command lists, counts or flushes; null: it does none of that. */
export function patternOf({ name }: DataCommand, args: Args, db: number): KeyName | null {
  if (name === 'flushall') return { db: ALL_DATABASES, key: '*' };
  if (name === 'flushdb' || name === 'dbsize' || name === 'randomkey') return { db, key: '*' };
  if (name === 'keys') return { db, key: args.string(1) };
  if (name !== 'scan') return null;
  const options = readScanOptions(args, 2, 'TYPE');
  return isError(options) ? null : { db, key: options.pattern ?? '*' };
}
