import * as path from 'node:path';
import { type RecordChange, SortedRecords } from '../../../src/world/sorted-records.ts';
import type { File, Files } from '../../../src/world/world.ts';
import { SimSystemError } from './sim-options.ts';
import { decodeBatches, encodeBatch } from './sim-snapshot-format.ts';

export type Done = (error: Error | null) => void;

/**
 * The file in which the simulator keeps a snapshot: batches, each durable before the next is
 * written. The first holds everything present when the file was created; the file gets its name
 * once that is durable, so only a later batch can be torn.
 */
export class SimSnapshotFile {
  readonly #files: Files;
  readonly #folder: string;
  readonly #name: string;
  #file: File | null = null;
  #size = 0;
  #batches = 0;

  constructor(files: Files, folder: string) {
    this.#files = files;
    this.#folder = folder;
    this.#name = batchesName(folder);
  }

  get size(): number {
    return this.#size;
  }

  /** Reads the stored records. Throws the system's errors, and `CORRUPT`. */
  load(): SortedRecords {
    const records = new SortedRecords();
    if (!this.#files.exists(this.#name)) return records;
    const { batches, end, followed } = decodeBatches(this.#readAll());
    if (batches.length === 0 || followed) {
      throw new SimSystemError('CORRUPT', `'${this.#name}' is damaged at byte ${end}`);
    }
    for (const batch of batches) records.apply(batch);
    return records;
  }

  /** Creates the folder, and makes its name durable. */
  makeFolder(): void {
    const unsafe = [this.#folder];
    for (
      let name = path.dirname(this.#folder);
      !this.#files.exists(name);
      name = path.dirname(name)
    ) {
      unsafe.push(name);
    }
    this.#files.makeDirectory(this.#folder);
    for (const name of unsafe) this.#files.syncDirectory(path.dirname(name));
  }

  /**
   * Writes all records to a new file, which replaces the old one once it is durable. Done at every
   * opening too: after a failed sync, what was read may be only in the system's memory, and no
   * later sync of that file would change this.
   */
  rewrite(records: SortedRecords, done: Done): void {
    const all: RecordChange[] = [...records.view().entries()];
    const batch = encodeBatch(0, all);
    const temporary = temporaryName(this.#folder);
    const end: Done = (error) => {
      if (error !== null) this.#giveUp(temporary);
      done(error);
    };
    const failed = failure(() => {
      const file = this.#files.open(temporary, { create: true });
      if (file.size() > 0) file.truncate(0);
      file.write([batch], 0);
      file.syncCallback((error) => {
        end(
          error ??
            failure(() => {
              file.close();
              this.#files.rename(temporary, this.#name);
              this.#files.syncDirectory(this.#folder);
              this.close();
              this.#file = this.#files.open(this.#name, { create: false });
              this.#size = batch.length;
              this.#batches = 1;
            }),
        );
      });
    });
    if (failed !== null) end(failed);
  }

  /** Never throws: `done` gets all errors, perhaps before this returns. */
  append(changes: readonly RecordChange[], done: Done): void {
    const batch = encodeBatch(this.#batches, changes);
    const failed = failure(() => {
      this.#opened().write([batch], this.#size);
      this.#opened().syncCallback((error) => {
        if (error === null) {
          this.#size += batch.length;
          this.#batches += 1;
        }
        done(error);
      });
    });
    if (failed !== null) done(failed);
  }

  /** Fails unless all that was stored can still be read. */
  verify(): Error | null {
    return failure(() => {
      const { end } = decodeBatches(this.#readAll());
      if (end < this.#size)
        throw new SimSystemError('CORRUPT', `'${this.#name}' is damaged at byte ${end}`);
    });
  }

  /** Fails if the disk's reads do. */
  touch(): Error | null {
    return failure(() => this.#opened().read(Buffer.alloc(1), 0, 1, 0));
  }

  close(): void {
    this.#file?.close();
    this.#file = null;
  }

  #opened(): File {
    if (this.#file === null) throw new SimSystemError('EBADF', `closed '${this.#name}'`);
    return this.#file;
  }

  #readAll(): Buffer {
    const file = this.#files.open(this.#name, { create: false });
    const bytes = Buffer.alloc(file.size());
    file.read(bytes, 0, bytes.length, 0);
    file.close();
    return bytes;
  }

  /** Frees the space of an unfinished file. */
  #giveUp(temporary: string): void {
    failure(() => {
      if (this.#files.exists(temporary)) this.#files.remove(temporary);
    });
  }
}

export function batchesName(folder: string): string {
  return `${folder}/batches`;
}

/** The file's name until it is complete. */
export function temporaryName(folder: string): string {
  return `${batchesName(folder)}.new`;
}

/** The system error that `action` throws; other errors, and the end of the process, are rethrown. */
export function failure(action: () => void): SimSystemError | null {
  try {
    action();
    return null;
  } catch (error) {
    if (error instanceof SimSystemError) return error;
    throw error;
  }
}
