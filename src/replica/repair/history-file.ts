import { crc32c, type Log } from '../../../raftlog/index.ts';
import { messageOf } from '../../base/message-of.ts';
import type { File, Files } from '../../world/world.ts';
import { readNumbers } from '../links/frame.ts';
import { folderOf } from './damaged-files.ts';
import { type History, historyNumbers, NO_HISTORY, readHistory } from './history.ts';

const COPY_BYTES = 4096;
const MAGIC = 'rafthis1';
const CHECKED_FROM = 12;
const NUMBERS_AT = 48;
const NUMBER_BYTES = 8;
/** Milliseconds between two writes, and between two syncs. */
export const WRITE_INTERVAL = 25;
const SYNC_INTERVAL = 1000;

export function historyPath(logPath: string): string {
  return `${logPath}.history`;
}

/**
 * Stores a node's history; see FORMAT.md. An older history is still true, so nothing waits for this file,
 * and the node runs on without it.
 */
export class HistoryFile {
  readonly #files: Files;
  readonly #path: string;
  readonly #warn: (text: string) => void;
  readonly #bytes: Buffer = Buffer.alloc(COPY_BYTES);
  /** The file stays open from a write to the next sync. The write after that notices if it was deleted. */
  #file: File | null = null;
  #written: History = NO_HISTORY;
  #synced: History = NO_HISTORY;
  /** The copy that is written. The other is durable, so a torn write leaves one. */
  #copy = 0;
  #writeAt = 0;
  #syncAt = 0;
  #isSyncing = false;
  #hasWarned = false;

  constructor(files: Files, log: Log, warn: (text: string) => void) {
    this.#files = files;
    this.#path = historyPath(log.path);
    this.#warn = warn;
    this.#bytes.write(MAGIC, 0, 'latin1');
    this.#bytes.writeUInt32LE(log.nodeId, CHECKED_FROM);
    this.#bytes.write(log.clusterId, 16, 32, 'latin1');
  }

  read(): History {
    this.#attempt(() => {
      if (!this.#files.exists(this.#path)) return;
      const bytes = Buffer.alloc(2 * COPY_BYTES);
      this.#open().read(bytes, 0, bytes.length, 0);
      this.close();
      const first = this.#decode(bytes.subarray(0, COPY_BYTES));
      const second = this.#decode(bytes.subarray(COPY_BYTES));
      this.#copy = first.index > second.index ? 1 : 0;
      this.#written = first.index > second.index ? first : second;
      this.#synced = this.#written;
    });
    return this.#written;
  }

  #decode(bytes: Buffer): History {
    const isOwn =
      bytes.compare(this.#bytes, CHECKED_FROM, NUMBERS_AT, CHECKED_FROM, NUMBERS_AT) === 0;
    if (!isOwn || bytes.readUInt32LE(MAGIC.length) !== checksumOf(bytes)) return NO_HISTORY;
    return readHistory(readNumbers(bytes.subarray(NUMBERS_AT))) ?? NO_HISTORY;
  }

  /** Called periodically, and with an infinite `now` when the node stops. */
  save(history: History, now: number): void {
    if (history === this.#synced || now < this.#writeAt) return;
    if (history !== this.#written) this.#writeAt = now + WRITE_INTERVAL;
    this.#attempt(() => {
      if (history.index < this.#written.index) this.remove();
      if (history !== this.#written) this.#write(history);
      if (now < this.#syncAt || this.#isSyncing || history.index === 0) return;
      this.#syncAt = now + SYNC_INTERVAL;
      if (Number.isFinite(now)) this.#sync();
    });
  }

  /** What the file says is no longer to be relied on. */
  remove(): void {
    if (this.#written.index === 0) return;
    this.#attempt(() => {
      this.close();
      if (this.#files.exists(this.#path)) this.#files.remove(this.#path);
      this.#files.syncDirectory(folderOf(this.#path));
      this.#written = NO_HISTORY;
    });
  }

  close(): void {
    const file = this.#file;
    this.#file = null;
    file?.close();
  }

  #open(create = false): File {
    this.#file ??= this.#files.open(this.#path, { create });
    return this.#file;
  }

  #write(history: History): void {
    const bytes = this.#bytes.fill(0, NUMBERS_AT);
    for (const [i, value] of historyNumbers(history).entries())
      bytes.writeDoubleLE(value, NUMBERS_AT + i * NUMBER_BYTES);
    bytes.writeUInt32LE(checksumOf(bytes), MAGIC.length);
    if (this.#file === null && !this.#files.exists(this.#path)) {
      this.#open(true).write([bytes, bytes], 0);
      this.#files.syncDirectory(folderOf(this.#path));
    } else this.#open().write([bytes], this.#copy * COPY_BYTES);
    this.#written = history;
  }

  #sync(): void {
    const history = this.#written;
    const file = this.#open();
    this.#file = null;
    this.#isSyncing = true;
    file.syncCallback((error) => {
      this.#isSyncing = false;
      file.close();
      if (error !== null) return;
      this.#synced = history;
      if (history === this.#written) this.#copy = 1 - this.#copy;
    });
  }

  #attempt(action: () => void): void {
    try {
      action();
    } catch (error) {
      this.close();
      if (this.#hasWarned) return;
      this.#hasWarned = true;
      this.#warn(
        `Cannot use ${this.#path}: ${messageOf(error)}. Until that works again, a volume that is rolled ` +
          'back may go unnoticed',
      );
    }
  }
}

function checksumOf(bytes: Buffer): number {
  return crc32c(bytes, CHECKED_FROM, COPY_BYTES, 0) >>> 0;
}
