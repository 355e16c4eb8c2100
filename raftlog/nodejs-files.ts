import fs from 'node:fs';
import type { FileSystem, LogFile } from './file-system.ts';
import { flushDirectory, flushDirectorySync, openDirectory } from './nodejs-directory.ts';
import { totalBytes } from './pieces.ts';

/** Node.js refuses a length of 2 GiB. */
const MAX_WRITE_BYTES: number = 2 ** 30;

/** The files of this machine. */
export const nodeFiles: FileSystem = makeFiles((path, create) =>
  fs.openSync(
    path,
    create ? fs.constants.O_RDWR | fs.constants.O_CREAT : fs.constants.O_RDWR,
    0o644,
  ),
);

/** The same, but opens every file read-only. */
export const readOnlyNodeFiles: FileSystem = makeFiles((path) => fs.openSync(path, 'r'));

function makeFiles(open: (path: string, create: boolean) => number): FileSystem {
  return {
    open: (path, options) => new NodeFile(open(path, options.create)),
    exists: (path) => fs.existsSync(path),
    list: (path) => fs.readdirSync(path).sort(),
    makeDirectory(path): void {
      fs.mkdirSync(path, { recursive: true });
    },
    rename: (from, to) => fs.renameSync(from, to),
    remove: (path) => fs.unlinkSync(path),
    syncDirectoryCallback(path, done): void {
      const descriptor = openDirectory(path);
      flushDirectory(descriptor, (error) => {
        fs.close(descriptor, () => {});
        done(error);
      });
    },
    syncDirectory(path): void {
      const descriptor = openDirectory(path);
      try {
        flushDirectorySync(descriptor);
      } finally {
        fs.closeSync(descriptor);
      }
    },
  };
}

/** An open file of this machine. Failing calls throw Node's own error, which has a `code`. */
export class NodeFile implements LogFile {
  protected readonly descriptor: number;
  #syncing = false;
  #closed = false;

  constructor(descriptor: number) {
    this.descriptor = descriptor;
  }

  size(): number {
    return fs.fstatSync(this.descriptor).size;
  }

  read(into: Uint8Array, offset: number, length: number, position: number): number {
    let done = 0;
    while (done < length) {
      const got = fs.readSync(this.descriptor, into, offset + done, length - done, position + done);
      if (got === 0) break;
      done += got;
    }
    return done;
  }

  write(pieces: readonly Uint8Array[], position: number): void {
    let rest = pieces;
    let at = position;
    let left = totalBytes(pieces);
    while (left > 0) {
      const count =
        rest.length === 1
          ? fs.writeSync(
              this.descriptor,
              rest[0] as Uint8Array,
              0,
              Math.min(left, MAX_WRITE_BYTES),
              at,
            )
          : fs.writevSync(this.descriptor, rest, at);
      left -= count;
      at += count;
      // A system call may stop half-way (a signal, a nearly full disk, 2 GiB): continue there.
      if (left > 0) rest = withoutFirst(rest, count);
    }
  }

  truncate(size: number): void {
    fs.ftruncateSync(this.descriptor, size);
  }

  sync(): void {
    fs.fdatasyncSync(this.descriptor);
  }

  /** One at a time. */
  syncCallback(done: (error: Error | null) => void): void {
    if (this.#syncing) throw new Error('a file is synced by one call at a time');
    this.#syncing = true;
    fs.fdatasync(this.descriptor, (error) => {
      this.#syncing = false;
      if (this.#closed) this.#release();
      done(error);
    });
  }

  close(): void {
    this.#closed = true;
    // While the sync is running, the descriptor's number must not be given to another file.
    if (!this.#syncing) this.#release();
  }

  #release(): void {
    // Closing a file that has lost its name frees all its blocks, which takes long; nobody needs it any more.
    if (fs.fstatSync(this.descriptor).nlink === 0) fs.close(this.descriptor, () => {});
    else fs.closeSync(this.descriptor);
  }
}

/** The pieces without their first `count` bytes. */
export function withoutFirst(pieces: readonly Uint8Array[], count: number): Uint8Array[] {
  const rest: Uint8Array[] = [];
  let skip = count;
  for (const piece of pieces) {
    if (skip >= piece.length) skip -= piece.length;
    else {
      rest.push(skip === 0 ? piece : piece.subarray(skip));
      skip = 0;
    }
  }
  return rest;
}
