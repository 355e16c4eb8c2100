import { crc32c, FileReader, type FileSystem } from '../../raftlog/index.ts';
import { messageOf } from '../base/message-of.ts';
import { PIECE_BYTES, RECORD_KEY_BYTES, recordRange } from '../replica/snapshot/store/record.ts';
import type { SnapshotEntry } from '../world/snapshot-store.ts';
import {
  type BackupHead,
  decodeHeader,
  decodeMeta,
  decodeTrailer,
  END_MARK,
  HEADER_BYTES,
  MARK_BYTES,
  TRAILER_BYTES,
} from './backup-format.ts';
import { SnapshotCheck } from './snapshot-check.ts';

/** A piece plus room for the header in front of its bytes. */
const MAX_VALUE_BYTES: number = PIECE_BYTES + 64;
/** Further damage is not listed. */
const MOST_DAMAGES = 100;
/** Bytes between remembered places, which make any key quick to find. */
const PLACE_EVERY_BYTES: number = 1024 * 1024;
const TELL_EVERY_BYTES: number = 16 * 1024 * 1024;

export interface BackupDamage {
  readonly offset: number;
  readonly what: string;
}

/** Where an entry begins. */
export interface Place {
  readonly key: Buffer;
  readonly offset: number;
}

/** Everything found out about a backup file. */
export interface BackupFound {
  /** Null if unreadable. */
  readonly head: BackupHead | null;
  /** Empty: everything is as it was written. */
  readonly damages: readonly BackupDamage[];
  readonly size: number;
  readonly entries: number;
  /** Places of some entries, in order, including the first. */
  readonly places: readonly Place[];
}

/** Reads a backup from end to end and checks every byte. Throws if it cannot be read. */
export function checkBackup(
  files: FileSystem,
  path: string,
  tell: (bytes: number, of: number) => void,
): BackupFound {
  const file = files.open(path, { create: false });
  try {
    return new BackupScan(new FileReader(file, path, file.size()), tell).run();
  } finally {
    file.close();
  }
}

/** The entry at `offset`, in the reader's window; null if none can begin there. */
export function entryAt(reader: FileReader, offset: number): SnapshotEntry | null {
  if (offset + MARK_BYTES + RECORD_KEY_BYTES > reader.size) return null;
  const length = u32(reader, offset);
  const bytes = MARK_BYTES + RECORD_KEY_BYTES + length;
  if (length > MAX_VALUE_BYTES || offset + bytes > reader.size) return null;
  const at = reader.view(offset, bytes) + MARK_BYTES;
  const valueAt = at + RECORD_KEY_BYTES;
  return {
    key: reader.buffer.subarray(at, valueAt),
    value: reader.buffer.subarray(valueAt, valueAt + length),
  };
}

function u32(reader: FileReader, offset: number): number {
  // Before `buffer` is read, because `view` may replace it.
  const at = reader.view(offset, MARK_BYTES);
  return reader.buffer.readUInt32LE(at);
}

export function entryBytes({ key, value }: SnapshotEntry): number {
  return MARK_BYTES + key.length + value.length;
}

class BackupScan {
  readonly #reader: FileReader;
  readonly #tell: (bytes: number, of: number) => void;
  readonly #damages: BackupDamage[] = [];
  readonly #places: Place[] = [];
  #at = 0;
  #sum = 0;
  #entries = 0;
  #toldAt = 0;

  constructor(reader: FileReader, tell: (bytes: number, of: number) => void) {
    this.#reader = reader;
    this.#tell = tell;
  }

  run(): BackupFound {
    const head = this.#head();
    if (head !== null) this.#body(head);
    return {
      head,
      damages: this.#damages,
      size: this.#reader.size,
      entries: this.#entries,
      places: this.#places,
    };
  }

  #damaged(offset: number, what: string): void {
    if (this.#damages.length < MOST_DAMAGES) this.#damages.push({ offset, what });
    else if (this.#damages.length === MOST_DAMAGES) {
      this.#damages.push({ offset, what: 'further errors omitted' });
    }
  }

  #head(): BackupHead | null {
    const { size } = this.#reader;
    const start = this.#bytes(0, Math.min(size, HEADER_BYTES));
    const header = decodeHeader(start);
    if (typeof header === 'string') {
      this.#damaged(0, header);
      return null;
    }
    const { nodeId, metaBytes } = header;
    if (HEADER_BYTES + metaBytes > size) {
      this.#damaged(size, 'the file is truncated in the snapshot metadata');
      return null;
    }
    try {
      const stored = decodeMeta(this.#bytes(HEADER_BYTES, metaBytes));
      this.#take(HEADER_BYTES + metaBytes);
      return { nodeId, stored };
    } catch (error) {
      this.#damaged(HEADER_BYTES, messageOf(error));
      return null;
    }
  }

  /** Returns a copy. */
  #bytes(offset: number, length: number): Buffer {
    const at = length === 0 ? 0 : this.#reader.view(offset, length);
    return Buffer.from(this.#reader.buffer.subarray(at, at + length));
  }

  /** Consumes bytes and adds them to the checksum of the whole file. */
  #take(length: number): void {
    const at = this.#reader.view(this.#at, length);
    this.#sum = crc32c(this.#reader.buffer, at, at + length, this.#sum) >>> 0;
    this.#at += length;
  }

  #body({ stored }: BackupHead): void {
    const { size } = this.#reader;
    const check = new SnapshotCheck(stored.meta);
    const { from, to } = recordRange(stored.generation);
    for (;;) {
      if (this.#at + MARK_BYTES <= size && this.#mark() === END_MARK) break;
      const entry = entryAt(this.#reader, this.#at);
      if (entry === null) {
        this.#stopped();
        return;
      }
      const isOther = entry.key.compare(from) < 0 || entry.key.compare(to) >= 0;
      const found = check.add(entry);
      if (typeof found === 'string') this.#damaged(this.#at, found);
      else if (isOther) this.#damaged(this.#at, 'a record of another generation');
      this.#remember(entry);
      this.#entries++;
      this.#take(entryBytes(entry));
    }
    const missing = check.finish();
    if (missing !== null) this.#damaged(this.#at, missing);
    this.#trailer();
  }

  #mark(): number {
    return u32(this.#reader, this.#at);
  }

  #stopped(): void {
    const { size } = this.#reader;
    const isShort = size - this.#at < MARK_BYTES || this.#mark() <= MAX_VALUE_BYTES;
    if (isShort) this.#damaged(size, 'the file is truncated before its end mark');
    else this.#damaged(this.#at, 'invalid record header: the rest of the file is unreadable');
  }

  #remember(entry: SnapshotEntry): void {
    const last = this.#places.at(-1);
    if (last === undefined || this.#at - last.offset >= PLACE_EVERY_BYTES) {
      this.#places.push({ key: Buffer.from(entry.key), offset: this.#at });
    }
    if (this.#at - this.#toldAt < TELL_EVERY_BYTES) return;
    this.#toldAt = this.#at;
    this.#tell(this.#at, this.#reader.size);
  }

  #trailer(): void {
    const { size } = this.#reader;
    if (this.#at + TRAILER_BYTES > size) {
      this.#damaged(size, 'the file is truncated in its end mark');
      return;
    }
    const { entries, sum } = decodeTrailer(this.#bytes(this.#at, TRAILER_BYTES));
    if (entries !== this.#entries) {
      const found = `the end mark counts ${entries} entries, found ${this.#entries}`;
      this.#damaged(this.#at + MARK_BYTES, found);
    }
    this.#take(TRAILER_BYTES - MARK_BYTES);
    if (this.#damages.length === 0 && sum !== this.#sum) {
      this.#damaged(this.#at, 'the checksum of the whole file does not match');
    }
    const rest = size - this.#at - MARK_BYTES;
    if (rest > 0)
      this.#damaged(this.#at + MARK_BYTES, `${rest} bytes follow the end of the backup`);
  }
}
