import { FIFTH_LEVEL, FIRST_LEVEL } from '../../../base/feature-level.ts';
import { messageOf } from '../../../base/message-of.ts';
import type { FieldDeadlineForm } from '../../../commands/load/local-replication.ts';
import type { FeedState } from '../../../keyspace/feed.ts';
import { RDB_VERSION_7_4, RDB_VERSION_8_8 } from '../../../keyspace/rdb/rdb-type.ts';
import { versionFor } from '../../../redis-files/rdb-writer.ts';
import type { Replica } from '../../../replica/replica.ts';
import type { Translating } from '../../../replica/snapshot/store/snapshot-records.ts';
import type { SnapshotSource } from '../../../replica/snapshot/transfer/outgoing.ts';
import { ErrorReply, isError } from '../../../resp/reply.ts';
import { FreshSnapshot, IDLE_MS } from '../../../server/local/fresh-snapshot.ts';
import { ALL_SLOTS, type SlotRange } from '../../../slots/ranges.ts';
import { served } from '../../../slots/state.ts';
import type { Slice } from '../../../world/background/budget.ts';
import type { SnapshotEntry, StoreView } from '../../../world/snapshot-store.ts';
import type { World } from '../../../world/world.ts';
import { ExportMemory } from './export-memory.ts';
import { NotExportable, Translation } from './translation.ts';

/** Limits of one read from the store. */
const READ_ENTRIES = 1000;
const READ_BYTES: number = 512 * 1024;
const COLLECTION_POLL_MS = 100;

const ENDED = new ErrorReply('ERR the export was ended');
const IDLE = new ErrorReply(`ERR the export was ended: nothing was read for ${IDLE_MS / 1000} s`);
const STORE_GONE = new ErrorReply('ERR the snapshot store was reopened: restart the export');
const NO_MEMORY = new ErrorReply(
  'OOM cannot export: the memory has no room for a copy of a large value. Give the node more memory, or take a backup instead',
);
const TOO_EAGER = new ErrorReply('ERR the export has not begun, or a request is pending');

/** `whole`: for another balsa or Redis 8.8, which lose nothing. */
export type ExportForm = FieldDeadlineForm | 'whole';

export interface ExportFacts {
  readonly index: number;
  /** The log's time at that entry. */
  readonly time: number;
  /** Those that its group served. */
  readonly slots: readonly SlotRange[];
  /** Where the feed stood at that entry. */
  readonly feed: FeedState | undefined;
  readonly version: number;
  readonly hasFieldDeadlines: boolean;
  readonly libraries: readonly string[];
  /** As `RdbHead` has them. */
  readonly indexes: readonly string[] | undefined;
  readonly leftOut: readonly (readonly [kind: string, count: number])[];
  /** It has every write that was acknowledged before it began. */
  readonly isComplete: boolean;
  readonly hasLeader: boolean;
}

type Done<T> = (outcome: T | ErrorReply) => void;

interface ExportSetup {
  readonly replica: Replica;
  readonly world: World;
  readonly form: ExportForm;
  readonly log: (text: string) => void;
  readonly begun: Done<ExportFacts>;
}

/** One export: takes a snapshot, and translates it at the pace of its reader. */
export class ExportRun {
  readonly #setup: ExportSetup;
  readonly #fresh: FreshSnapshot;
  readonly #guard: ExportMemory;
  #translation: Translation | null = null;
  #hasFieldDeadlines: boolean;
  #open: { readonly source: SnapshotSource; readonly view: StoreView } | null = null;
  #startKeys: (() => Translating<number>) | null = null;
  #keys: Translating<number> | null = null;
  /** Hears of an end while something is awaited. */
  #fail: ((reason: ErrorReply) => void) | null;
  #lastUse: number;
  /** Why it is over; null: it is not. */
  ending: ErrorReply | null = null;

  constructor(setup: ExportSetup) {
    const { replica, world, begun } = setup;
    this.#setup = setup;
    this.#guard = new ExportMemory(world.process);
    this.#fail = begun;
    this.#lastUse = world.clock.monotonic();
    this.#hasFieldDeadlines = this.#seesFieldDeadlines();
    this.#fresh = new FreshSnapshot(replica, world.clock, (outcome) => {
      if (isError(outcome)) this.end(outcome);
      else this.#begin(outcome);
    });
  }

  /** Called periodically: goes on if it can, or ends if it must. */
  look(): void {
    const { replica, world } = this.#setup;
    if (this.#open === null) {
      this.#hasFieldDeadlines ||= this.#seesFieldDeadlines();
      this.#fresh.look();
    } else if (replica.snapshots.disk.store !== this.#open.source.store) this.end(STORE_GONE);
    else if (this.#fail === null && world.clock.monotonic() - this.#lastUse >= IDLE_MS)
      this.end(IDLE);
  }

  /** `done` gets the next records, or after the last the number of keys. One call at a time. */
  next(done: Done<Buffer | number>): void {
    if (this.ending !== null) done(this.ending);
    else if (this.#startKeys === null || this.#fail !== null) done(TOO_EAGER);
    else {
      this.#keys ??= this.#startKeys();
      this.#drive(this.#keys, done, done);
    }
  }

  /** Its reader is still there. */
  keep(): void {
    this.#lastUse = this.#setup.world.clock.monotonic();
  }

  /** {@link next} starts over, with the same bytes. */
  rewind(): void {
    this.#keys = null;
  }

  end(reason: ErrorReply = ENDED): void {
    if (this.ending !== null) return;
    this.ending = reason;
    if (reason !== ENDED) this.#setup.log(`failed: ${reason.text}`);
    this.#fresh.cancel();
    this.#open?.view.close();
    this.#keys = null;
    this.#settle()?.(reason);
  }

  /** The version stands at the start of the file, and the snapshot does not tell which it needs. */
  #seesFieldDeadlines(): boolean {
    return this.#setup.replica.keyspace.databases().some((database) => database.hasFieldDeadlines);
  }

  #begin(source: SnapshotSource): void {
    const { replica, form, log, begun } = this.#setup;
    this.#open = { source, view: source.store.view() };
    const hasFieldDeadlines = this.#hasFieldDeadlines || this.#seesFieldDeadlines();
    const { level = FIRST_LEVEL } = source.stored.meta.keyspace;
    const newest = level < FIFTH_LEVEL ? RDB_VERSION_7_4 : RDB_VERSION_8_8;
    const version = form === 'whole' ? newest : versionFor(form, hasFieldDeadlines);
    const translation = new Translation(source.stored, replica.keyspace.hash);
    this.#translation = translation;
    const { index, keyspace } = source.stored.meta;
    const { isComplete, hasLeader } = this.#fresh;
    const facts = { index, time: keyspace.clock, feed: keyspace.feed, version, hasFieldDeadlines };
    this.#drive(
      translation.libraries(),
      (problem) => isError(problem) && begun(problem),
      (libraries) => {
        log(`started at entry ${index}, RDB version ${version}`);
        this.#startKeys = () => translation.keys(version, form === 'drop', log);
        const slots = translation.slots === null ? ALL_SLOTS : served(translation.slots.state);
        const indexes = translation.beside.notes;
        const leftOut = translation.beside.leftOut(translation.slots);
        begun({ ...facts, slots, libraries, indexes, leftOut, isComplete, hasLeader });
      },
    );
  }

  /** Goes on until there is output, a failure or the result. */
  #drive<T>(work: Translating<T>, output: Done<Buffer>, finished: (result: T) => void): void {
    const { background } = this.#setup.world;
    this.#fail = output;
    const resume = (entries: readonly SnapshotEntry[]): void => {
      const run = (slice: Slice): boolean => {
        translate(entries, slice);
        return false;
      };
      background.request({ name: 'export', pace: () => 'prompt', run });
    };
    const translate = (entries: readonly SnapshotEntry[], slice: Slice): void => {
      if (this.ending !== null || !this.#hasRoom(() => resume(entries))) return;
      let step = this.#step(work, entries);
      while (step?.done === false && step.value === null && slice.hasTime) {
        step = this.#step(work, []);
      }
      if (step === null) return;
      if (step.done === true || Buffer.isBuffer(step.value)) this.#settle();
      if (step.done === true) finished(step.value);
      else if (step.value === null) resume([]);
      else if (Buffer.isBuffer(step.value)) output(step.value);
      else {
        const query = { ...step.value, limit: READ_ENTRIES, maxBytes: READ_BYTES };
        this.#open?.view.read(query, (error, read) => {
          if (error === null) resume(read);
          else this.#unreadable(error);
        });
      }
    };
    resume([]);
  }

  /** If not, the export has ended, or `retry` is called later. */
  #hasRoom(retry: () => void): boolean {
    const verdict = this.#guard.check(this.#translation?.heldBytes ?? 0);
    if (verdict === 'wait') this.#setup.world.timers.after(COLLECTION_POLL_MS, retry);
    else if (verdict === 'full') this.end(NO_MEMORY);
    return verdict === 'fits';
  }

  /** Null: it has failed, and the export is over. */
  #step<T>(
    work: Translating<T>,
    entries: readonly SnapshotEntry[],
  ): ReturnType<Translating<T>['next']> | null {
    try {
      return work.next(entries);
    } catch (error) {
      if (error instanceof NotExportable)
        this.end(new ErrorReply(`ERR cannot export: ${error.message}`));
      else this.#unreadable(error);
      return null;
    }
  }

  #unreadable(error: unknown): void {
    if (error instanceof Error) this.#open?.source.failed?.(error);
    this.end(unreadable(error));
  }

  /** Nothing is awaited any more. Returns who did. */
  #settle(): ((reason: ErrorReply) => void) | null {
    const fail = this.#fail;
    this.#fail = null;
    this.keep();
    return fail;
  }
}

function unreadable(error: unknown): ErrorReply {
  return new ErrorReply(`ERR the snapshot cannot be read: ${messageOf(error)}`);
}
