import { FileReader } from '../file-reader.ts';
import type { FileSystem } from '../file-system.ts';
import type { FileHeader, HardState } from '../layout.ts';
import type { LogEnd } from '../log-types.ts';
import type { Records } from '../read-records.ts';
import { checkRecord, checkRecordHeader, RECORD_HEADER_BYTES, recordBytes } from '../record.ts';
import { DamagedFileScan, type Finds, type FoundRecord } from './scan.ts';

/** Entries of one term, without a gap. */
export interface EntryRun {
  readonly first: number;
  readonly last: number;
  readonly term: number;
  /** Of the entry before `first`; null: not known. */
  readonly previousTerm: number | null;
}

interface StoredRun extends EntryRun {
  last: number;
  readonly path: string;
  readonly offsets: number[];
}

/** Of two hard states of one node. */
export function laterHardState(a: HardState, b: HardState): HardState {
  return a.term > b.term || (a.term === b.term && a.vote !== 0) ? a : b;
}

/**
 * All that can still be read in the data files of a damaged log. That includes entries which the log had
 * dropped: only the chain tells what follows what. It changes no file, and keeps none open.
 */
export class Salvage {
  readonly #files: FileSystem;
  readonly #runs: StoredRun[] = [];
  readonly #newest: Map<number, { readonly path: string; readonly offset: number }> = new Map();
  #end = { lastIndex: 0, lastTerm: 0, hardState: { term: 0, vote: 0 } };
  /** The newest that is sound. */
  header: FileHeader | null = null;
  hardState: HardState = { term: 0, vote: 0 };
  /** The entry that the last readable batch header follows. */
  claimedIndex = 0;
  /** The last entry of which any trace is left, even of a torn write. Its term may be too high. */
  traced = { lastIndex: 0, lastTerm: 0 };
  /** `inside`: a sound batch follows all damage. A file that is cut between two batches shows none. */
  damage: 'none' | 'inside' | 'at-end' = 'none';

  /** `paths`: oldest first. */
  constructor(files: FileSystem, paths: readonly string[]) {
    this.#files = files;
    for (const path of paths)
      this.#reading(path, (reader) => new DamagedFileScan(reader, this.#finds(path)).run());
  }

  get runs(): readonly EntryRun[] {
    return this.#runs;
  }

  /** After the last sound batch with entries. */
  get end(): LogEnd {
    return { ...this.#end, has: (index, term) => this.#holding(index, term).length > 0 };
  }

  /** The last record of a kind. Its payload may be unchecked. */
  newest(kind: number): Buffer | null {
    const place = this.#newest.get(kind);
    if (place === undefined) return null;
    return this.#reading(place.path, (reader) => recordAt(reader, place.offset));
  }

  /** Sound entries from `first` on that follow `chain`: at least one, or null. */
  read(wanted: Omit<EntryRun, 'previousTerm'>, chain: number, maxBytes: number): Records | null {
    const { first, last, term } = wanted;
    for (const run of this.#holding(first, term)) {
      const offsets = run.offsets.slice(first - run.first, last - run.first + 1);
      const records = this.#reading(run.path, (reader) =>
        chained(reader, offsets, chain, maxBytes),
      );
      if (records.length > 0)
        return { buffer: Buffer.concat(records), last: first + records.length - 1 };
    }
    return null;
  }

  #holding(index: number, term: number): StoredRun[] {
    return this.#runs.filter((run) => run.term === term && run.first <= index && index <= run.last);
  }

  #reading<T>(path: string, use: (reader: FileReader) => T): T {
    const file = this.#files.open(path, { create: false });
    try {
      return use(new FileReader(file, path, file.size()));
    } finally {
      file.close();
    }
  }

  #finds(path: string): Finds {
    const complete: Finds['complete'] = ({ index, term }, hardState) => {
      this.traced = { lastIndex: index, lastTerm: term };
      this.#end = { ...this.traced, hardState };
      this.hardState = laterHardState(this.hardState, hardState);
      if (this.damage === 'at-end') this.damage = 'inside';
    };
    return {
      complete,
      header: (header) => {
        this.header = header;
        // The header of a compacted file is newer than the entries after it, so its term says nothing.
        complete(header.base, { term: header.base.term, vote: 0 });
        this.hardState = laterHardState(this.hardState, header.hardState);
      },
      batch: ({ first, count, hardState }) => {
        if (count > 0 || first - 1 > this.traced.lastIndex)
          this.traced = { lastIndex: first + count - 1, lastTerm: hardState.term };
        this.claimedIndex = first - 1;
        this.hardState = laterHardState(this.hardState, hardState);
      },
      record: (record, isSound) => {
        const { index: lastIndex, term: lastTerm } = record;
        if (lastIndex >= this.traced.lastIndex || lastTerm > this.traced.lastTerm)
          this.traced = { lastIndex, lastTerm };
        if (isSound) this.#add(path, record);
      },
      damage: () => {
        this.damage = 'at-end';
      },
    };
  }

  #add(path: string, { index, term, previousTerm, offset, kind }: FoundRecord): void {
    const run = this.#runs.at(-1);
    this.#newest.set(kind, { path, offset });
    if (run?.path === path && run.term === term && run.last === index - 1) {
      run.last = index;
      run.offsets.push(offset);
    } else {
      this.#runs.push({ first: index, last: index, term, previousTerm, path, offsets: [offset] });
    }
  }
}

function chained(reader: FileReader, offsets: number[], from: number, maxBytes: number): Buffer[] {
  const records: Buffer[] = [];
  let [chain, bytes] = [from, 0];
  for (const offset of offsets) {
    const record = bytes < maxBytes ? recordAt(reader, offset) : null;
    chain = record === null ? -1 : checkRecord(record, 0, record.length, chain);
    if (record === null || chain < 0) break;
    records.push(record);
    bytes += record.length;
  }
  return records;
}

/** A copy; null if the file has changed since the scan. */
function recordAt(reader: FileReader, offset: number): Buffer | null {
  if (offset + RECORD_HEADER_BYTES > reader.size) return null;
  const head = reader.view(offset, RECORD_HEADER_BYTES);
  const length = recordBytes(reader.buffer, head);
  if (!checkRecordHeader(reader.buffer, head) || offset + length > reader.size) return null;
  const at = reader.view(offset, length);
  return Buffer.from(reader.buffer.subarray(at, at + length));
}
