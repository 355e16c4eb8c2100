import type { SnapshotEntry, SnapshotStore } from '../../../world/snapshot-store.ts';
import type { SnapshotDisk } from '../store/disk.ts';
import {
  INCOMING_KEY,
  packMeta,
  type SnapshotMeta,
  type StoredMeta,
  unpackMeta,
} from '../store/meta.ts';
import { isSameSnapshot } from '../store/meta-identity.ts';
import { recordRange } from '../store/record.ts';
import { chunkBytes } from './frames.ts';
import { ReceivedSnapshot } from './received-snapshot.ts';

/** Approximate size of a batch; what arrives meanwhile goes into the next. */
const BATCH_BYTES: number = 1024 * 1024;
const HIGHEST_GENERATION = 2 ** 32 - 1;

/** What a receiver of snapshots uses of a node's store. */
export type IncomingDisk = Pick<SnapshotDisk, 'store' | 'generation' | 'clear'>;

interface Waiting {
  readonly entries: readonly SnapshotEntry[];
  readonly bytes: number;
  readonly written: () => void;
}

/** What the store should hold: a snapshot that is about to arrive, or none. */
interface Goal {
  readonly meta: SnapshotMeta | null;
  readonly ready: (after: Buffer | null) => void;
}

type Step = (error: Error | null) => void;

/**
 * The snapshot being received from another node, in the store under a generation of its own. Its
 * head is written to {@link INCOMING_KEY} before its first record, so that a later process can
 * continue it; and it is deleted before the records of a snapshot that is given up.
 */
export class IncomingSnapshot {
  readonly #disk: IncomingDisk;
  readonly #failed: (error: Error) => void;
  /** The store that all of this refers to. */
  #store: SnapshotStore | null = null;
  #isBroken = false;
  /** Whether it is known what is in the store. */
  #isKnown = false;
  /** Whether the store has no incoming records but those of `#snapshot`. */
  #isClean = false;
  #snapshot: ReceivedSnapshot | null = null;
  #goal: Goal | null = null;
  #isBusy = false;
  #waiting: Waiting[] = [];
  #isWriting = false;
  /** Bytes of chunks that are not durable yet. */
  unwrittenBytes = 0;

  /** `failed`: the store gave an error, and must be reopened. */
  constructor(disk: IncomingDisk, failed: (error: Error) => void) {
    this.#disk = disk;
    this.#failed = failed;
  }

  /** There is no store, or it has failed. */
  get isUnusable(): boolean {
    const { store } = this.#disk;
    return store === null || (store === this.#store && this.#isBroken);
  }

  /** The store in use was closed: pending requests are never answered. */
  get isOrphaned(): boolean {
    return this.#store !== null && this.#store !== this.#disk.store;
  }

  /** The snapshot being received. */
  get stored(): StoredMeta | null {
    return this.#snapshot?.stored ?? null;
  }

  /** Bytes of its records accepted so far. */
  get bytes(): number {
    return this.#snapshot?.bytes ?? 0;
  }

  /**
   * Prepares to receive a snapshot. When everything accepted before is durable, `ready` gets the
   * key after which to continue, null for the beginning. A later call replaces this one.
   */
  prepare(meta: SnapshotMeta, ready: (after: Buffer | null) => void): void {
    this.#aim({ meta, ready });
  }

  /** Deletes what there is of a snapshot. */
  discard(): void {
    this.#aim({ meta: null, ready: () => {} });
  }

  /** Forgets the content of the store, after a snapshot was installed. */
  forget(): void {
    this.#begin(null);
    this.#goal = null;
  }

  #aim(goal: Goal): void {
    this.#goal = goal;
    this.#advance();
  }

  /** Takes the next step towards the goal, one at a time. */
  #advance(): void {
    const { store } = this.#disk;
    if (store !== this.#store) this.#begin(store);
    const goal = this.#goal;
    if (store === null || goal === null || this.#isBusy || this.#isBroken) return;
    const snapshot = this.#snapshot;
    const isThere =
      snapshot !== null && goal.meta !== null && isSameSnapshot(snapshot.stored.meta, goal.meta);
    if (!this.#isKnown) {
      this.#load(store, goal);
    } else if (isThere) {
      // More of this snapshot may be on its way to the disk.
      if (this.#isWriting) return;
      this.#goal = null;
      goal.ready(snapshot.last);
    } else if (!this.#isClean || snapshot !== null) {
      this.#waiting = [];
      this.unwrittenBytes = 0;
      if (!this.#isWriting) this.#clear(store);
    } else if (goal.meta === null) {
      this.#goal = null;
    } else {
      this.#start(store, goal.meta);
    }
  }

  #begin(store: SnapshotStore | null): void {
    this.#store = store;
    this.#isBroken = false;
    this.#isKnown = false;
    this.#isClean = false;
    this.#snapshot = null;
    this.#isBusy = false;
    this.#waiting = [];
    this.#isWriting = false;
    this.unwrittenBytes = 0;
  }

  /** Callback for the end of a step; does nothing if the store was closed meanwhile. */
  #step(store: SnapshotStore, then: () => void): Step {
    this.#isBusy = true;
    return (error) => {
      if (store !== this.#store) return;
      this.#isBusy = false;
      if (error !== null) {
        this.#break(error);
        return;
      }
      then();
      this.#advance();
    };
  }

  #break(error: Error): void {
    this.#isBroken = true;
    this.#goal = null;
    this.#waiting = [];
    this.#failed(error);
  }

  /** Finds what an earlier process has left, and continues it if it is the snapshot that is wanted. */
  #load(store: SnapshotStore, goal: Goal): void {
    let found: ReceivedSnapshot | null = null;
    const known = this.#step(store, () => {
      this.#isKnown = true;
      this.#snapshot = found;
      this.#isClean = found !== null;
    });
    store.get(INCOMING_KEY, (error, value) => {
      const stored = value === null ? null : this.#understand(value);
      if (error !== null || stored === null || !isWanted(stored, goal)) {
        known(error);
        return;
      }
      const incoming = new ReceivedSnapshot(stored);
      incoming.recall(store, (problem) => {
        // What is unreadable or invalid is received again.
        if (problem === null) found = incoming;
        known(null);
      });
    });
  }

  #understand(value: Buffer): StoredMeta | null {
    try {
      const stored = unpackMeta(value);
      return stored.generation > this.#disk.generation ? stored : null;
    } catch {
      return null;
    }
  }

  #clear(store: SnapshotStore): void {
    this.#snapshot = null;
    this.#isClean = false;
    const cleared = this.#step(store, () => {
      this.#isClean = true;
    });
    const batch = store.batch();
    batch.delete(INCOMING_KEY);
    batch.write((error) => {
      if (error !== null || store !== this.#store) {
        cleared(error);
        return;
      }
      const { from } = recordRange(this.#disk.generation + 1);
      const { to } = recordRange(HIGHEST_GENERATION);
      this.#disk.clear({ from, to }, cleared);
    });
  }

  #start(store: SnapshotStore, meta: SnapshotMeta): void {
    const stored = { generation: this.#disk.generation + 1, meta };
    const started = this.#step(store, () => {
      this.#snapshot = new ReceivedSnapshot(stored);
    });
    const batch = store.batch();
    batch.put(INCOMING_KEY, packMeta(stored));
    batch.write(started);
  }

  /**
   * Accepts the records of a chunk, and calls `written` when they are durable. Returns what is
   * wrong with the first invalid one, or null; those before it are accepted.
   */
  append(entries: readonly SnapshotEntry[], written: () => void): string | null {
    const snapshot = this.#snapshot;
    if (snapshot === null || this.isUnusable || this.isOrphaned)
      return 'the snapshot store is not open';
    const taken: SnapshotEntry[] = [];
    let bytes = 0;
    let problem: string | null = null;
    for (const entry of entries) {
      const one = snapshot.take(entry);
      if (typeof one === 'string') {
        problem = one;
        break;
      }
      taken.push({ key: one.key, value: entry.value });
      bytes += chunkBytes(entry);
    }
    this.unwrittenBytes += bytes;
    this.#waiting.push({ entries: taken, bytes, written: problem === null ? written : () => {} });
    this.#write();
    return problem;
  }

  #write(): void {
    const store = this.#store;
    if (this.#isWriting || this.#waiting.length === 0 || store === null) return;
    const chunks: Waiting[] = [];
    let bytes = 0;
    const batch = store.batch(this.stored?.meta.keyspace.level);
    while (bytes < BATCH_BYTES) {
      const chunk = this.#waiting.shift();
      if (chunk === undefined) break;
      chunks.push(chunk);
      bytes += chunk.bytes;
      for (const { key, value } of chunk.entries) batch.put(key, value);
    }
    this.#isWriting = true;
    batch.write((error) => {
      if (store !== this.#store) return;
      this.#isWriting = false;
      this.unwrittenBytes = Math.max(0, this.unwrittenBytes - bytes);
      if (error !== null) {
        this.#break(error);
        return;
      }
      this.#write();
      for (const { written } of chunks) written();
      this.#advance();
    });
  }

  /** After everything has arrived and is durable: what is wrong with it nevertheless, or null. */
  check(): string | null {
    if (this.#snapshot === null) return 'no snapshot was received';
    return this.#snapshot.finish();
  }
}

function isWanted(stored: StoredMeta, goal: Goal): boolean {
  return goal.meta !== null && isSameSnapshot(stored.meta, goal.meta);
}
