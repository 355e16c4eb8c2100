import { NO_BACKUP_TEXT } from '../../base/protocol-texts.ts';
import type { Done } from '../../client/connection.ts';
import type { Replica } from '../../replica/replica.ts';
import { packMeta } from '../../replica/snapshot/store/meta.ts';
import { chunkBytes, joinEntries } from '../../replica/snapshot/transfer/frames.ts';
import { OutgoingSnapshot, type SnapshotSource } from '../../replica/snapshot/transfer/outgoing.ts';
import { ErrorReply, isError, MapReply } from '../../resp/reply.ts';
import { countSlots } from '../../slots/ranges.ts';
import { served } from '../../slots/state.ts';
import type { SnapshotEntry } from '../../world/snapshot-store.ts';
import type { Clock } from '../../world/world.ts';
import { FreshSnapshot, IDLE_MS, STORE_GONE } from './fresh-snapshot.ts';

/** Most bytes of records in a reply, unless a single record is larger. */
const MAX_PORTION_BYTES: number = 1024 * 1024;
/** Portions that a client may request before it has received the first of them. */
const MAX_ASKED = 4;

const NOT_READY = new ErrorReply('ERR the backup has not begun yet');
const TOO_EAGER = new ErrorReply('ERR too many pending RAFT.BACKUP NEXT requests');
const ENDED = new ErrorReply('ERR the backup was ended');
const IMPORTING = new ErrorReply(
  `ERR ${NO_BACKUP_TEXT}: an import was under way while the snapshot was taken. Try again when it has ended`,
);

interface Asked {
  readonly maxBytes: number;
  readonly done: Done;
}

/** One backup: waits until all is applied, takes a snapshot, and sends its records. */
export class BackupRun {
  readonly #replica: Replica;
  readonly #clock: Clock;
  readonly #log: (text: string) => void;
  /** Gets the facts, or why there are none; null afterwards. */
  #begun: Done | null;
  readonly #fresh: FreshSnapshot;
  #snapshot: OutgoingSnapshot | null = null;
  #ahead: readonly SnapshotEntry[] = [];
  #asked: Asked[] = [];
  #isReading = false;
  #lastUse: number;
  isOver = false;

  constructor(setup: {
    readonly replica: Replica;
    readonly clock: Clock;
    readonly log: (text: string) => void;
    readonly begun: Done;
  }) {
    const { replica, clock } = setup;
    this.#replica = replica;
    this.#clock = clock;
    this.#log = setup.log;
    this.#begun = setup.begun;
    this.#lastUse = clock.monotonic();
    this.#fresh = new FreshSnapshot(replica, clock, (outcome) => {
      if (isError(outcome)) this.end(outcome);
      else if (this.#mayBePartial(outcome)) this.end(IMPORTING);
      else this.#open(outcome);
    });
  }

  /** An import may have begun, and even ended, since the backup was admitted. */
  #mayBePartial({ stored }: SnapshotSource): boolean {
    const { isImporting, importedAt } = this.#replica.keyspace;
    return isImporting || importedAt > stored.meta.index;
  }

  /** Called periodically: goes on if it can, or ends if it must. */
  look(): void {
    if (this.isOver) return;
    if (this.#snapshot === null) this.#fresh.look();
    else this.#lookAtSnapshot(this.#snapshot);
  }

  #lookAtSnapshot(snapshot: OutgoingSnapshot): void {
    if (this.#replica.snapshots.disk.store !== snapshot.store) this.end(STORE_GONE);
    else if (this.#asked.length === 0 && this.#clock.monotonic() - this.#lastUse >= IDLE_MS) {
      this.#log(`aborted: client idle for ${IDLE_MS / 1000} s`);
      this.end(ENDED);
    }
  }

  #open(source: SnapshotSource): void {
    const { stored } = source;
    this.#snapshot = new OutgoingSnapshot(source);
    this.#snapshot.seek(null, MAX_PORTION_BYTES);
    this.#lastUse = this.#clock.monotonic();
    const { meta } = stored;
    const { slots } = this.#replica.keyspace;
    this.#log(`started at entry ${meta.index}, ${meta.facts.totals.bytes} bytes`);
    this.#begun?.(
      new MapReply([
        ['cluster_id', meta.clusterId],
        ['node_id', this.#replica.self],
        ['role', this.#replica.isLeader ? 'leader' : 'follower'],
        ['complete', this.#fresh.isComplete ? 'yes' : 'no'],
        ['has_leader', this.#fresh.hasLeader ? 'yes' : 'no'],
        ['entries_left', Math.max(0, this.#replica.raft.last - meta.index)],
        ['index', meta.index],
        ['term', meta.term],
        ['records', meta.facts.totals.records],
        ['bytes', meta.facts.totals.bytes],
        ...(slots === null ? [] : [['group_slots', countSlots(served(slots.state))] as const]),
        ['meta', packMeta(stored)],
      ]),
    );
    this.#begun = null;
  }

  next(maxBytes: number, done: Done): void {
    if (this.#snapshot === null) done(NOT_READY);
    else if (this.#asked.length >= MAX_ASKED) done(TOO_EAGER);
    else {
      this.#asked.push({ maxBytes, done });
      this.#lastUse = this.#clock.monotonic();
      this.#pump(this.#snapshot);
    }
  }

  /** Answers in order, one read of the store at a time. */
  #pump(snapshot: OutgoingSnapshot): void {
    while (!this.#isReading && !this.isOver) {
      const asked = this.#asked[0];
      if (asked === undefined) return;
      if (this.#ahead.length > 0 || snapshot.isAtEnd) {
        this.#asked.shift();
        asked.done(this.#ahead.length > 0 ? this.#cut(asked.maxBytes) : null);
      } else if (this.#replica.snapshots.disk.store !== snapshot.store) {
        // A closed store answers nothing.
        this.end(STORE_GONE);
      } else {
        this.#read(snapshot);
      }
    }
  }

  #read(snapshot: OutgoingSnapshot): void {
    this.#isReading = true;
    snapshot.next((error, entries) => {
      this.#isReading = false;
      this.#ahead = entries;
      if (error !== null)
        this.end(new ErrorReply(`ERR the snapshot cannot be read: ${error.message}`));
      else this.#pump(snapshot);
    });
  }

  #cut(maxBytes: number): Buffer {
    let bytes = 0;
    let count = 0;
    for (const entry of this.#ahead) {
      const size = chunkBytes(entry);
      if (count > 0 && bytes + size > maxBytes) break;
      bytes += size;
      count++;
    }
    const portion = joinEntries(this.#ahead.slice(0, count));
    this.#ahead = this.#ahead.slice(count);
    return portion;
  }

  /** Ends the backup; all waiting callbacks get `reason`. */
  end(reason: ErrorReply = ENDED): void {
    if (this.isOver) return;
    this.isOver = true;
    this.#fresh.cancel();
    this.#snapshot?.close();
    this.#snapshot = null;
    this.#ahead = [];
    this.#begun?.(reason);
    this.#begun = null;
    for (const { done } of this.#asked) done(reason);
    this.#asked = [];
  }
}
