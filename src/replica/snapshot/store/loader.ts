import type { Keyspace } from '../../../keyspace/keyspace.ts';
import type { Trial } from '../../../keyspace/snapshot/trial.ts';
import type { RecordPlace } from '../../../keyspace/snapshot/writing.ts';
import { SnapshotLoading } from '../../../keyspace/snapshot-loading.ts';
import type { SnapshotEntry, SnapshotRange, StoreView } from '../../../world/snapshot-store.ts';
import type { World } from '../../../world/world.ts';
import type { SnapshotDisk } from './disk.ts';
import { isDamage, SnapshotError } from './errors.ts';
import type { StoredMeta } from './meta.ts';
import { type Piece, readPiece, recordRange } from './record.ts';
import { behind } from './record-scan.ts';

/** Limits of one read from the store. */
const READ_ENTRIES = 2000;
const READ_BYTES: number = 1024 * 1024;
/** Loading holds the turn for about this long. */
const SLICE_MICROSECONDS = 5000;
const TELL_MS = 1000;
/** Entries between two looks at the clock. */
const SLICE_ENTRIES = 32;

interface Candidate {
  readonly place: RecordPlace;
  readonly pieces: number;
  readonly payloads: Buffer[];
  readonly keys: Buffer[];
  sum: number;
  /** So many of its payloads are copies, which no read overwrites. */
  copies: number;
}

/**
 * Gets the error that prevents loading or, on success, the keys of records that the snapshot does
 * not need. Those are latin1 strings: a million buffers would slow down every collection of the heap.
 */
export type LoadDone = (error: Error | null, garbage: readonly string[]) => void;

/** Loads the current snapshot into a keyspace, slice by slice. */
export class SnapshotLoader {
  readonly #world: World;
  readonly #disk: SnapshotDisk;
  readonly #stored: StoredMeta;
  readonly #loading: SnapshotLoading;
  readonly #ranges: SnapshotRange[];
  readonly #done: LoadDone;
  readonly #log: (text: string) => void;
  #told = 0;
  readonly #isSoleUser: boolean;
  readonly #listsGarbage: boolean;
  #view: StoreView | null = null;
  #candidate: Candidate | null = null;
  readonly #garbage: string[] = [];
  /** What the store has read while the previous entries were still being loaded. */
  #ahead: readonly SnapshotEntry[] | null = null;
  #isSlicing = false;
  #stopped = false;
  readonly startedAt: number;
  /** Bytes of records read so far. */
  loadedBytes = 0;

  constructor(setup: {
    readonly world: World;
    readonly disk: SnapshotDisk;
    readonly stored: StoredMeta;
    readonly keyspace: Keyspace;
    readonly log: (text: string) => void;
    readonly done: LoadDone;
    /** Nobody else needs the store, so it is closed and scanned, and opened again after a success. */
    readonly isSoleUser?: boolean;
    readonly trial?: Trial | undefined;
  }) {
    this.#world = setup.world;
    this.#disk = setup.disk;
    this.#stored = setup.stored;
    this.#done = setup.done;
    this.#listsGarbage = setup.trial === undefined;
    this.#log = setup.log;
    this.startedAt = setup.world.clock.wall();
    const { meta, generation } = setup.stored;
    this.#loading = new SnapshotLoading(setup.keyspace, meta.keyspace, meta.facts, setup.trial);
    this.#ranges = rangesOf(generation, this.#loading.keyIds);
    this.#isSoleUser = setup.isSoleUser === true && setup.disk.canScan;
    if (this.#isSoleUser) setup.disk.scan((error, view) => this.#begin(error, view));
    else this.#begin(null, setup.disk.store?.view() ?? null);
  }

  get totalBytes(): number {
    return this.#stored.meta.facts.totals.bytes;
  }

  get keys(): number {
    return this.#loading.keys;
  }

  get totalKeys(): number {
    return this.#loading.totalKeys;
  }

  stop(): void {
    this.#stopped = true;
    this.#view?.close();
    this.#view = null;
  }

  #begin(error: Error | null, view: StoreView | null): void {
    this.#view = view;
    if (this.#stopped) this.stop();
    else if (error !== null) this.#fail(error);
    else this.#read();
  }

  #read(): void {
    const range = this.#ranges[0];
    if (range === undefined || this.#view === null) {
      this.#attempt(() => this.#finish());
      return;
    }
    this.#view.read({ ...range, limit: READ_ENTRIES, maxBytes: READ_BYTES }, (error, entries) => {
      if (this.#stopped) return;
      if (error !== null) this.#fail(error);
      else if (this.#isSlicing) this.#ahead = entries;
      else this.#load(entries);
    });
  }

  #load(entries: readonly SnapshotEntry[]): void {
    const last = entries.at(-1);
    if (last === undefined) {
      this.#nextRange();
      return;
    }
    this.#isSlicing = true;
    this.#readAfter(last.key);
    this.#slice(entries, 0);
  }

  #sliced(): void {
    const entries = this.#ahead;
    this.#ahead = null;
    this.#isSlicing = false;
    if (this.#candidate !== null) keep(this.#candidate);
    if (entries !== null) this.#load(entries);
  }

  #nextRange(): void {
    this.#attempt(() => this.#deliver());
    this.#ranges.shift();
    if (!this.#stopped) this.#read();
  }

  #slice(entries: readonly SnapshotEntry[], from: number): void {
    const { clock } = this.#world;
    const started = clock.microseconds();
    let at = from;
    this.#attempt(() => {
      for (; at < entries.length; at++) {
        this.#entry(entries[at] as SnapshotEntry);
        const isTime = (at + 1) % SLICE_ENTRIES === 0;
        if (isTime && clock.microseconds() - started > SLICE_MICROSECONDS) break;
      }
    });
    if (this.#stopped) return;
    this.#tell();
    this.#world.timers.turnEnd(() => {
      if (this.#stopped) return;
      if (at + 1 < entries.length) this.#slice(entries, at + 1);
      else this.#sliced();
    });
  }

  /** Reports the progress of a long load from time to time. */
  #tell(): void {
    const now = this.#world.clock.wall();
    if (now - Math.max(this.#told, this.startedAt) < TELL_MS) return;
    this.#told = now;
    this.#log(`loading: ${this.keys} of ${this.totalKeys} keys, ${this.loadedBytes} bytes`);
  }

  #readAfter(key: Buffer): void {
    const range = this.#ranges[0] as SnapshotRange;
    this.#ranges[0] = { from: behind(key), to: range.to };
    this.#read();
  }

  #entry(entry: SnapshotEntry): void {
    const piece = readPiece(entry);
    if (typeof piece === 'string') throw new SnapshotError('SNAPSHOT_DAMAGED', piece);
    this.loadedBytes += entry.value.length;
    if (piece.place.snapshot > this.#stored.meta.facts.snapshot) {
      // Left by a snapshot that was never finished.
      this.#discard([entry.key]);
      return;
    }
    const candidate = this.#candidate;
    if (candidate !== null && !isSame(candidate.place, piece.place)) this.#deliver();
    else if (candidate !== null && candidate.place.snapshot !== piece.place.snapshot) {
      // A newer snapshot has replaced it.
      this.#discard(candidate.keys);
      this.#candidate = null;
    }
    this.#take(entry, piece);
  }

  #take({ key }: SnapshotEntry, { place, piece, pieces, sum, bytes }: Piece): void {
    this.#candidate ??= { place, pieces, payloads: [], keys: [], sum: 0, copies: 0 };
    const candidate = this.#candidate;
    candidate.keys.push(key);
    if (pieces === 0 && candidate.pieces === 0) return;
    if (piece !== candidate.payloads.length || pieces !== candidate.pieces) {
      throw new SnapshotError(
        'SNAPSHOT_DAMAGED',
        `record ${place.id}/${place.part} of snapshot ${place.snapshot} is incomplete`,
      );
    }
    candidate.payloads.push(bytes);
    candidate.sum = (candidate.sum + sum) >>> 0;
  }

  /** The newest record of a part is complete. */
  #deliver(): void {
    const candidate = this.#candidate;
    this.#candidate = null;
    if (candidate === null) return;
    const { place, payloads, pieces, keys, sum } = candidate;
    if (pieces === 0) {
      this.#discard(keys);
      return;
    }
    if (payloads.length !== pieces) {
      throw new SnapshotError(
        'SNAPSHOT_DAMAGED',
        `record ${place.id}/${place.part} of snapshot ${place.snapshot} is incomplete`,
      );
    }
    const payload = pieces === 1 ? (payloads[0] as Buffer) : Buffer.concat(payloads);
    if (this.#loading.record(place, sum, payload)) this.#disk.notePieces(place, pieces);
    else this.#discard(keys);
  }

  #discard(keys: readonly Buffer[]): void {
    if (this.#listsGarbage) for (const key of keys) this.#garbage.push(key.latin1Slice());
  }

  #finish(): void {
    this.#loading.finish();
    const done = (): void => {
      if (this.#stopped) return;
      this.stop();
      this.#done(null, this.#garbage);
    };
    this.#view?.close();
    this.#view = null;
    // The dataset is whole even if the store does not open now. It is tried again before the next snapshot.
    if (this.#isSoleUser) this.#disk.reopen(done);
    else done();
  }

  #attempt(work: () => void): void {
    try {
      work();
    } catch (error) {
      this.#fail(error instanceof Error ? error : new Error(String(error)));
    }
  }

  #fail(error: Error): void {
    this.stop();
    const text = `the snapshot in ${this.#disk.path} cannot be loaded: ${error.message}`;
    const code = isDamage(error) ? 'SNAPSHOT_DAMAGED' : 'SNAPSHOT_CLOSED';
    this.#done(new SnapshotError(code, text, error), []);
  }
}

/** Copies what a record has so far, since it outlasts the entries of its read. */
function keep(candidate: Candidate): void {
  const { payloads } = candidate;
  for (; candidate.copies < payloads.length; candidate.copies++)
    payloads[candidate.copies] = Buffer.from(payloads[candidate.copies] as Buffer);
}

function isSame(a: RecordPlace, b: RecordPlace): boolean {
  return a.id === b.id && a.part === b.part;
}

/** The ranges of keys first, then everything between them. */
function rangesOf(generation: number, keyIds: readonly number[]): SnapshotRange[] {
  const ranges = keyIds.map((id) => recordRange(generation, id, id + 1));
  let from = 0;
  for (const id of [...keyIds].sort((a, b) => a - b)) {
    ranges.push(recordRange(generation, from, id));
    from = id + 1;
  }
  ranges.push(recordRange(generation, from));
  return ranges;
}
