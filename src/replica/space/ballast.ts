import { Prng } from '../../base/prng.ts';
import type { File, Files } from '../../world/world.ts';

/** Bytes written at once. */
export const BALLAST_STEP: number = 256 * 1024;
/** Words of the smallest block that a file system stores by itself. */
const BLOCK_WORDS = 128;

/**
 * Disk space that a node occupies only to give it up when another program has filled the volume. The
 * file is unlinked while open, so the space also returns when the process ends, for its next start.
 */
export class Ballast {
  readonly #files: Files;
  readonly #path: string;
  /** A file system may compress zeros, and store equal blocks once. */
  readonly #noise = new Prng(1, 1);
  /** One step, while the ballast is in use. */
  #words: Uint32Array | null = null;
  #file: File | null = null;
  /** The file whose sync is under way. */
  #syncing: File | null = null;
  bytes = 0;

  constructor(files: Files, path: string) {
    this.#files = files;
    this.#path = path;
  }

  /** Takes one more step. False: the disk has refused, and all of the ballast is given up. */
  grow(): boolean {
    // After the first step, one new word in each block makes it differ from all others.
    const stride = this.#words === null ? 1 : BLOCK_WORDS;
    const words = this.#words ?? new Uint32Array(BALLAST_STEP / Uint32Array.BYTES_PER_ELEMENT);
    this.#scramble(words, stride);
    this.#words = words;
    const hasGrown = succeeds(() => {
      if (this.#file === null) {
        this.#file = this.#files.open(this.#path, { create: true });
        this.#files.remove(this.#path);
        // A power failure may have brought back the name of an earlier one.
        this.#file.truncate(0);
      }
      this.#file.write([new Uint8Array(words.buffer)], this.bytes);
      this.#writeBack(this.#file);
    });
    if (hasGrown) this.bytes += BALLAST_STEP;
    else this.close();
    return hasGrown;
  }

  /** Otherwise the system writes all steps at once some time later, and the log's syncs wait behind them. */
  #writeBack(file: File): void {
    if (this.#syncing === file) return;
    this.#syncing = file;
    file.syncCallback(() => {
      if (this.#syncing === file) this.#syncing = null;
    });
  }

  /** Apart from `grow`, which V8 would otherwise compile again and again during a start. */
  #scramble(words: Uint32Array, stride: number): void {
    for (let i = 0; i < words.length; i += stride) words[i] = this.#noise.uint32();
  }

  shrinkTo(bytes: number): void {
    if (bytes >= this.bytes) return;
    this.bytes = Math.max(0, Math.floor(bytes));
    if (!succeeds(() => this.#file?.truncate(this.bytes))) this.close();
  }

  close(): void {
    // A file stays open until its sync ends, but its space is needed now.
    if (this.#syncing === this.#file) succeeds(() => this.#file?.truncate(0));
    succeeds(() => this.#file?.close());
    this.#file = null;
    this.#words = null;
    this.bytes = 0;
  }
}

/** The file holds no data, so no error of the disk matters beyond the operation. */
function succeeds(operation: () => void): boolean {
  try {
    operation();
    return true;
  } catch (error) {
    if (error instanceof Error && 'code' in error) return false;
    throw error;
  }
}
