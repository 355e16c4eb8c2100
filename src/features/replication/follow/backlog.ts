import { Queue } from '../../../base/queue.ts';
import type { Replica } from '../../../replica/replica.ts';
import type { Shared } from '../../../server/node/shared.ts';
import type { File, Files } from '../../../world/world.ts';

/** More than this goes to the file. */
const MAX_MEMORY_BYTES: number = 8 * 1024 * 1024;
/** Beyond this the source is not read, and may give up on its replica. */
const MAX_FILE_BYTES: number = 4 * 1024 ** 3;
const READ_BYTES: number = 64 * 1024;

/** The files that a node keeps while it receives from a source. */
export function spoolPaths(
  { settings: { dir } }: Shared,
  { self }: Replica,
): { rdb: string; stream: string } {
  const start = `${dir === '' || dir === '.' ? '' : `${dir}/`}temp-sync-${self}`;
  return { rdb: `${start}.rdb`, stream: `${start}.stream` };
}

/** A file that exists only while it is open, or until the next start after a crash. */
export class SpoolFile {
  readonly path: string;
  size = 0;
  readonly #files: Files;
  readonly #file: File;

  constructor(files: Files, path: string) {
    this.path = path;
    this.#files = files;
    this.#file = files.open(path, { create: true });
    this.#file.truncate(0);
  }

  add(bytes: Buffer): void {
    this.#file.write([bytes], this.size);
    this.size += bytes.length;
  }

  read(position: number, length: number): Buffer {
    const bytes = Buffer.allocUnsafe(Math.min(length, this.size - position));
    return bytes.subarray(0, this.#file.read(bytes, 0, bytes.length, position));
  }

  truncate(size: number): void {
    this.#file.truncate(size);
    this.size = size;
  }

  remove(): void {
    this.#file.close();
    if (this.#files.exists(this.path)) this.#files.remove(this.path);
  }
}

/**
 * What a source has sent that is not in the log yet. It is taken from the socket at once, even during a
 * load, because the source would otherwise keep it in memory and soon drop its replica.
 */
export class Backlog {
  readonly #open: () => SpoolFile;
  /** Whether a file of this size may grow. */
  readonly #hasRoom: (size: number) => boolean;
  readonly #chunks: Queue<Buffer> = new Queue();
  #bytes = 0;
  /** Comes after the chunks. */
  #file: SpoolFile | null = null;
  #position = 0;

  constructor(open: () => SpoolFile, hasRoom: (size: number) => boolean) {
    this.#open = open;
    this.#hasRoom = hasRoom;
  }

  get isEmpty(): boolean {
    return this.#bytes === 0 && this.#file === null;
  }

  get hasFile(): boolean {
    return this.#file !== null;
  }

  /** It still takes what was on its way when the socket was paused. */
  get isFull(): boolean {
    if (this.#file === null) return this.#bytes >= MAX_MEMORY_BYTES && !this.#hasRoom(0);
    return this.#file.size >= MAX_FILE_BYTES || !this.#hasRoom(this.#file.size);
  }

  /** Throws if the disk fails. */
  push(chunk: Buffer): void {
    if (this.#file === null && (this.#bytes < MAX_MEMORY_BYTES || !this.#hasRoom(0))) {
      this.#chunks.push(Buffer.from(chunk));
      this.#bytes += chunk.length;
      return;
    }
    this.#file ??= this.#open();
    this.#file.add(chunk);
  }

  /** The oldest bytes, for the caller to keep; null if there are none. */
  shift(): Buffer | null {
    const chunk = this.#chunks.shift();
    if (chunk !== undefined) {
      this.#bytes -= chunk.length;
      return chunk;
    }
    if (this.#file === null) return null;
    const bytes = this.#file.read(this.#position, READ_BYTES);
    if (bytes.length === 0) throw new Error(`${this.#file.path} has become shorter`);
    this.#position += bytes.length;
    if (this.#position === this.#file.size) this.close();
    return bytes;
  }

  close(): void {
    this.#file?.remove();
    this.#file = null;
    this.#position = 0;
  }
}
