import { crc32c } from '../../raftlog/index.ts';
import type { File, Files } from '../world/world.ts';
import { type BackupHead, encodeHead, encodeTrailer } from './backup-format.ts';
import { folderOf } from './tools.ts';

/** Writes a backup next to its target name and renames it once everything is on disk. */
export class BackupWriter {
  readonly #files: Files;
  readonly #path: string;
  readonly #file: File;
  #at = 0;
  #sum = 0;
  #entries = 0;
  #isOpen = true;

  /** Throws if the file cannot be created. Overwrites what an earlier attempt left. */
  constructor(files: Files, path: string, head: BackupHead) {
    this.#files = files;
    this.#path = path;
    this.#file = files.open(this.#partial, { create: true });
    try {
      this.#file.truncate(0);
      this.#write(encodeHead(head));
    } catch (error) {
      this.abort();
      throw error;
    }
  }

  get #partial(): string {
    return `${this.#path}.partial`;
  }

  /** Bytes written so far. */
  get bytes(): number {
    return this.#at;
  }

  #write(bytes: Buffer): void {
    this.#file.write([bytes], this.#at);
    this.#at += bytes.length;
    this.#sum = crc32c(bytes, 0, bytes.length, this.#sum) >>> 0;
  }

  /** `joined`: the bytes of this many entries. */
  add(entries: number, joined: Buffer): void {
    this.#write(joined);
    this.#entries += entries;
  }

  /** Completes the file under its temporary name, and returns that. */
  seal(): string {
    this.#write(encodeTrailer(this.#entries, this.#sum));
    this.#file.sync();
    this.#isOpen = false;
    this.#file.close();
    return this.#partial;
  }

  /** Once this returns, the file is complete and durable. */
  finish(): void {
    if (this.#isOpen) this.seal();
    this.#files.rename(this.#partial, this.#path);
    this.#files.syncDirectory(folderOf(this.#path));
  }

  /** Removes what was written. */
  abort(): void {
    try {
      if (this.#isOpen) this.#file.close();
      this.#isOpen = false;
      if (this.#files.exists(this.#partial)) this.#files.remove(this.#partial);
    } catch {
      // The original failure matters more, and the name of the leftover says what it is.
    }
  }
}
