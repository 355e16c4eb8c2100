import { FOURTH_LEVEL } from '../../base/feature-level.ts';
import { OUTAGE_TEXTS } from '../../base/protocol-texts.ts';
import { Overspent } from '../../budget/budget.ts';
import type { Scope } from '../../keyspace/cross-group.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import type { Value } from '../../keyspace/value.ts';
import type { Args } from '../../resp/args.ts';
import { ErrorReply, isError, type Reply } from '../../resp/reply.ts';
import type { DataCommand, RunContext } from '../command.ts';
import { readScanOptions } from '../scan-options.ts';
import { keysOfCommand } from '../slots/keys-of.ts';
import {
  ALL_DATABASES,
  type KeyName,
  type Missing,
  nameOf,
  type PartHead,
  type PartRequest,
} from './format.ts';
import { earlierTime, isTimed } from './part-time.ts';
import { AccessTrace } from './prefetch.ts';
import { prefixOfPattern } from './prefix-size.ts';

/** A run that goes on after a missing key, to show what else it needs, might never end. */
const MAX_USES_AFTER_MISS = 50_000;
const MAX_GUESSES = 5000;
/** Of a run's first uses of keys, so many are reported. */
const MAX_FOUND = 20_000;

export const SLOT_LOCKED: ErrorReply = new ErrorReply(
  `TRYAGAIN ${OUTAGE_TEXTS.slotLocked} by a transaction across groups. If this lasts, a group is down: see ` +
    'balsa-admin cluster status',
);

/** Ends a script of the main port, and its transaction, that has strayed into a locked slot. */
export class LockedOut extends Overspent {
  override readonly reply: ErrorReply = SLOT_LOCKED;
}

/**
 * Watches the keys that the steps of a part use. If any is missing, the run is rolled back. From level
 * 4 on, a script is stopped before it gets a reply that depends on such a key.
 */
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
  readonly #part: PartRequest;
  /** Level 4 or above. */
  readonly #isExact: boolean;
  #trace: AccessTrace | null = null;
  /** The keys of a script's present call, if it cannot run. */
  #lacking: readonly KeyName[] | null = null;
  /** The keys of skipped calls. Their values are no longer known. */
  #skipped: Set<string> | null = null;
  /** A step has run without something that it needs, so no later reply can be trusted. */
  #isSpoiled = false;
  #stoppedAt: KeyName | undefined;

  constructor(keyspace: Keyspace, part: PartRequest) {
    const { head, keys } = part;
    this.#part = part;
    this.#isExact = keyspace.level >= FOURTH_LEVEL;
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

  /** The first key that a script has used. */
  get firstKey(): string | undefined {
    return this.#trace?.keys[0]?.key;
  }

  get hasMissed(): boolean {
    return this.#missing !== null;
  }

  /** What the coordinator must bring for the next run, or null if this one was complete. */
  missing({ now, budget, isAnswered }: RunContext): Missing | null {
    if (this.#missing === null) return null;
    const missed = this.#missing.keys;
    const missing = { ...this.#missing, keys: [...missed.values()], time: this.repeatedTime(now) };
    if (!this.#isExact || !isAnswered) return missing;
    const known = new Set([...this.#part.keys.map(nameOf), ...missed.keys()]);
    const isKnown = (name: KeyName): boolean =>
      this.hasLoan(name.db, name.key) || known.has(nameOf(name));
    // The keys that it has found here are locked too, and go along if the next run is in another group.
    const found = (this.#trace?.keys.slice(0, MAX_FOUND) ?? []).filter(
      (name) => name.db < this.#keyspace.count && !isKnown(name) && known.add(nameOf(name)),
    );
    const likely = this.#predicted().filter((name) => !isKnown(name));
    const keys = found.concat(missing.keys, likely);
    return { ...missing, keys, predicted: likely.length, steps: budget.spentSteps };
  }

  #predicted(): KeyName[] {
    if (this.#stoppedAt === undefined || this.#trace === null) return [];
    const { db, key: missed } = this.#stoppedAt;
    const commands = this.#part.steps.map(({ source }) => source);
    const own = this.#part.keys.flatMap((name) => (name.db === db ? name.key : []));
    const given = {
      names: new Set([...own, ...this.loansIn(db)]),
      peek: (key: string): Value | undefined => this.#keyspace.database(db).peek(key),
    };
    return this.#trace.predict(missed, commands, given).map((key) => ({ db, key }));
  }

  /** A script is about to call this command. Unless that is refused, {@link skipsCall} follows. */
  useCall(command: DataCommand, args: Args, db: number): void {
    this.#lacking = null;
    if (command.keys === undefined) {
      this.#useKeyless(command, args, db);
      return;
    }
    const keys = keysOfCommand(command, args, db);
    this.#trace ??= new AccessTrace();
    for (const name of keys) {
      this.#trace.used(name);
      const isKnown = this.#use(name.db, name.key) && this.#skipped?.has(nameOf(name)) !== true;
      if (!isKnown && this.#isExact) this.#lacking = keys;
    }
  }

  /** A call that lacks a key is left out if the script ignores its reply. Otherwise this ends the run. */
  skipsCall(isDiscarded: boolean): boolean {
    const keys = this.#lacking;
    if (keys === null) return false;
    this.#lacking = null;
    const isMissing = (key: KeyName): boolean => this.#miss().keys.has(nameOf(key));
    // Steps other than scripts do not ask before they use a key that is here.
    if (!isDiscarded || (this.#part.steps.length > 1 && !keys.every(isMissing))) {
      this.#stoppedAt = keys.findLast(isMissing);
      stop();
    }
    this.#skipped ??= new Set();
    for (const key of keys) this.#skipped.add(nameOf(key));
    return true;
  }

  /** A script is about to get this reply. */
  receive(reply: Reply): void {
    if (!this.#isExact) return;
    if (this.#isSpoiled) stop();
    this.#trace?.received(reply);
  }

  /** For a command that finds its keys while it runs, and goes on without those that are missing. */
  useKey(db: number, key: string): void {
    if (!this.#use(db, key) || this.#skipped !== null) this.#isSpoiled = true;
  }

  /** Returns whether the dataset shows the key as it is. */
  #use(db: number, key: string): boolean {
    this.#count();
    const { slots, crossGroup } = this.#keyspace;
    if (slots === null || this.hasLoan(db, key) || db >= this.#keyspace.count) return true;
    const slot = slots.slotOf(db, key);
    const { isShared, id } = this.#head;
    const { ledger } = crossGroup;
    const isLocked =
      ledger.hasLocks && this.#named === null && ledger.conflict({ slots: [slot], isShared }, id);
    if (!isLocked && slots.serves(slot) && this.#isKnownInTime(db, key)) return true;
    const isAbsent = this.#isExact && !slots.serves(slot) && this.#isAbsent(db, key);
    this.#miss().keys.set(nameOf({ db, key }), { db, key });
    this.#missedAt = this.#usesAfterMiss;
    return isAbsent;
  }

  /**
   * Whether the key would have been lent for its prefix if it existed. The next run must still name it, so
   * that its group gets what is written to it.
   */
  #isAbsent(db: number, key: string): boolean {
    const isCovered = this.#head.patterns?.some((pattern) => {
      const prefix = prefixOfPattern(pattern.key);
      return [db, ALL_DATABASES].includes(pattern.db) && prefix !== null && key.startsWith(prefix);
    });
    // Unless this run has written it, a value under that name is left over from a move.
    const isWritten = this.#missing?.keys.has(nameOf({ db, key })) === true;
    return isCovered === true && (isWritten || !this.#keyspace.database(db).has(key));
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

  /** At level 3: what a script gets in place of nil for the key that it has just used. */
  get guess(): string | null {
    const hasMissed = !this.#isExact && this.#missedAt === this.#usesAfterMiss;
    return this.#head.guesses === true && hasMissed && this.#missedAt < MAX_GUESSES ? '1' : null;
  }

  /** For a command without keys, which may be about all. */
  #useKeyless(command: DataCommand, args: Args, db: number): void {
    const wanted = patternOf(command, args, db);
    if (wanted === null) return;
    this.#isSpoiled ||= this.hasMissed;
    this.#count();
    const { slots, crossGroup } = this.#keyspace;
    if (slots === null || (slots.servesAll && !crossGroup.ledger.hasLocks)) return;
    const covers = (given: KeyName): boolean =>
      [wanted.db, ALL_DATABASES].includes(given.db) && [wanted.key, '*'].includes(given.key);
    if (this.#head.patterns?.some(covers) || this.#missing?.patterns.some(covers)) return;
    this.#miss().patterns.push(wanted);
    this.#isSpoiled = true;
  }

  /** The source of a script that this group has not cached. */
  script(hash: string): string | undefined {
    const { scripts = {} } = this.#head;
    if (Object.hasOwn(scripts, hash)) return scripts[hash] ?? undefined;
    if (!/^[0-9a-f]{40}$/.test(hash)) return undefined;
    this.#miss().scripts.push(hash);
    this.#isSpoiled = true;
    return undefined;
  }

  #miss(): { keys: Map<string, KeyName>; patterns: KeyName[]; scripts: string[] } {
    this.#missing ??= { keys: new Map(), patterns: [], scripts: [] };
    return this.#missing;
  }

  #count(): void {
    if (this.#missing !== null && ++this.#usesAfterMiss > MAX_USES_AFTER_MISS) stop();
  }
}

/** Ends the run. No `pcall` can catch this. */
function stop(): never {
  throw new Overspent('keys of other groups are missing');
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
