import { createHash } from 'node:crypto';
import { mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';

const DIGEST_BYTES = 20;
/** The build ends a script with a hash of its text, which lies within so many characters. */
const TAIL = 200;

/**
 * V8's compiled code of one script, in a file for each version of Node.js. V8 notices neither damage nor
 * another source of the same length, so the file ends with a digest of both. The folder must be as
 * trusted as the script. If it cannot be written, every start compiles the script.
 */
export class CodeCache {
  readonly #file: string;
  readonly #sourceTail: string;

  constructor(folder: string, source: string) {
    this.#file = path.join(folder, `${process.version}-${process.platform}-${process.arch}`);
    this.#sourceTail = source.slice(-TAIL);
  }

  read(): Buffer | undefined {
    try {
      const bytes = readFileSync(this.#file);
      const code = bytes.subarray(0, -DIGEST_BYTES);
      return this.#digest(code).equals(bytes.subarray(-DIGEST_BYTES)) ? code : undefined;
    } catch {
      return undefined;
    }
  }

  /** Returns whether the file was written. Other processes may do the same at once. */
  write(code: Buffer): boolean {
    const temporary = `${this.#file}.${process.pid}`;
    try {
      mkdirSync(path.dirname(this.#file), { recursive: true });
      try {
        writeFileSync(temporary, Buffer.concat([code, this.#digest(code)]));
        renameSync(temporary, this.#file);
      } finally {
        rmSync(temporary, { force: true });
      }
      return true;
    } catch {
      return false;
    }
  }

  #digest(code: Buffer): Buffer {
    return createHash('sha1').update(this.#sourceTail).update(code).digest();
  }
}
