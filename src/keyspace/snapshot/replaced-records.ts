import type { Parts, WrittenRecord } from './parts.ts';

export type Owner = Pick<Parts, 'id'>;

/** The record that a part had before the snapshot being written. */
export interface ReplacedRecord<P extends Owner = Parts> {
  readonly parts: P;
  readonly part: number;
  readonly before: WrittenRecord;
  /** The snapshot has a tombstone for it. */
  readonly tombstone: boolean;
}

const CHUNK_RECORDS = 4096;
/** Words of a record: part, snapshot, checksum, bytes, tombstone. */
const STRIDE = 5;

/**
 * The records that a snapshot replaces, in order. There is one for every eight keys, kept until the
 * snapshot is complete, so they are columns of numbers: objects would take a tenth of the memory of
 * the keys, just when memory may be short.
 */
export class ReplacedRecords<P extends Owner = Parts> {
  readonly #chunks: Uint32Array[] = [];
  #count = 0;
  /** The owner of each run of records, and the record it starts with: runs are mostly long. */
  readonly #owners: P[] = [];
  readonly #from: number[] = [];

  add({ parts, part, before, tombstone }: ReplacedRecord<P>): void {
    const at = (this.#count % CHUNK_RECORDS) * STRIDE;
    if (at === 0) this.#chunks.push(new Uint32Array(CHUNK_RECORDS * STRIDE));
    const words = this.#chunks.at(-1) as Uint32Array;
    words[at] = part;
    words[at + 1] = before.snapshot;
    words[at + 2] = before.sum;
    words[at + 3] = before.bytes;
    words[at + 4] = tombstone ? 1 : 0;
    if (this.#owners.at(-1) !== parts) {
      this.#owners.push(parts);
      this.#from.push(this.#count);
    }
    this.#count++;
  }

  /** The same records, with only the ids of their owners. No more may be added. */
  detached(): ReplacedRecords<Owner> {
    const copy = new ReplacedRecords<Owner>();
    for (const chunk of this.#chunks) copy.#chunks.push(chunk);
    for (const { id } of this.#owners) copy.#owners.push({ id });
    for (const from of this.#from) copy.#from.push(from);
    copy.#count = this.#count;
    return copy;
  }

  *forwards(): Iterable<ReplacedRecord<P>> {
    for (let owner = 0; owner < this.#owners.length; owner++) {
      const end = this.#from[owner + 1] ?? this.#count;
      for (let i = this.#from[owner] as number; i < end; i++) yield this.#at(i, owner);
    }
  }

  *backwards(): Iterable<ReplacedRecord<P>> {
    let end = this.#count;
    for (let owner = this.#owners.length - 1; owner >= 0; owner--) {
      const from = this.#from[owner] as number;
      for (let i = end - 1; i >= from; i--) yield this.#at(i, owner);
      end = from;
    }
  }

  #at(i: number, owner: number): ReplacedRecord<P> {
    // Every record that was added has a chunk.
    const words = this.#chunks[Math.floor(i / CHUNK_RECORDS)] as Uint32Array;
    const at = (i % CHUNK_RECORDS) * STRIDE;
    const before = {
      snapshot: words[at + 1] as number,
      sum: words[at + 2] as number,
      bytes: words[at + 3] as number,
    };
    const parts = this.#owners[owner] as P;
    return { parts, part: words[at] as number, before, tombstone: words[at + 4] === 1 };
  }
}
