import { Malformed } from '../../../keyspace/snapshot/byte-reader.ts';
import type { SnapshotEntry, SnapshotRange } from '../../../world/snapshot-store.ts';
import { type Piece, readPiece } from './record.ts';
import { behind } from './record-scan.ts';

/**
 * What a translation needs next: the first entries of a range, with which it is resumed; that these
 * bytes of output are taken; or (null) nothing, but it may be paused here.
 */
export type Need = SnapshotRange | Buffer | null;
export type Translating<Result> = Generator<Need, Result, readonly SnapshotEntry[]>;

export interface SnapshotRecord {
  readonly id: number;
  readonly part: number;
  readonly payload: Buffer;
}

/** Goes through the records in a range of the store that count in one snapshot. */
export class SnapshotRecords {
  readonly #snapshot: number;
  /** What is not read yet; null: nothing. */
  #range: SnapshotRange | null;
  #entries: readonly SnapshotEntry[] = [];
  #at = 0;
  /** Of the newest record so far of the current part. */
  #pieces: Piece[] = [];

  constructor(range: SnapshotRange, snapshot: number) {
    this.#range = range;
    this.#snapshot = snapshot;
  }

  /** Null at the end. Throws `Malformed`. */
  *next(): Translating<SnapshotRecord | null> {
    for (;;) {
      const entry = this.#entries[this.#at++];
      if (entry !== undefined) {
        const record = this.#add(entry);
        if (record !== null) return record;
      } else if (this.#range === null) return this.#complete();
      else {
        const { to } = this.#range;
        this.#entries = yield this.#range;
        this.#at = 0;
        const last = this.#entries.at(-1);
        this.#range = last === undefined ? null : { from: behind(last.key), to };
      }
    }
  }

  /** Returns the record of the part before, if the entry belongs to another. */
  #add(entry: SnapshotEntry): SnapshotRecord | null {
    const piece = readPiece(entry);
    if (typeof piece === 'string') throw new Malformed(piece);
    const { id, part, snapshot } = piece.place;
    // Of a checkpoint that was not finished.
    if (snapshot > this.#snapshot) return null;
    const place = this.#pieces[0]?.place;
    const record = place?.id === id && place.part === part ? null : this.#complete();
    if (place?.snapshot !== snapshot) this.#pieces = [];
    this.#pieces.push(piece);
    return record;
  }

  /** Null for a part that is gone. */
  #complete(): SnapshotRecord | null {
    const pieces = this.#pieces;
    this.#pieces = [];
    const [first] = pieces;
    if (first === undefined || first.pieces === 0) return null;
    const { id, part } = first.place;
    if (pieces.length !== first.pieces) throw new Malformed(`record ${id}/${part} is incomplete`);
    const payload =
      first.pieces === 1 ? first.bytes : Buffer.concat(pieces.map(({ bytes }) => bytes));
    return { id, part, payload };
  }
}
