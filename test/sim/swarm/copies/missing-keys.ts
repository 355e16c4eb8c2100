import type { Prng } from '../../../../src/base/prng.ts';
import type { Words } from '../connection.ts';
import { pick } from '../random.ts';

/** An array with one element, and the bytes that end a file without a checksum. */
const ARRAY = '\x01\x00\x00\x00\x01x';
const END = `\xff${'\x00'.repeat(8)}`;

/** The arrays of a simulated Redis. balsa lacks that type, so a follower must list exactly these. */
export class MissingKeys {
  readonly #random: Prng;
  readonly #names: readonly string[];
  readonly #present: Set<string> = new Set();
  /** From which offset of the stream on the source had which arrays. */
  readonly #history: { offset: number; names: string }[] = [];

  constructor(random: Prng, tag: string) {
    this.#random = random;
    this.#names = [...'abcde'].map((letter) => `{${tag}}array:${letter}`);
  }

  /** Returns the commands that Redis would replicate for a random write. */
  write(): Words[] {
    const [name, other] = [0, 1].map(() => pick(this.#random, this.#names));
    const kind = this.#present.has(name) ? this.#random.below(4) : 0;
    if (kind === 1 || kind === 2) this.#present.delete(name);
    if (kind !== 1) this.#present.add(kind === 2 ? other : name);
    return [
      [['ARSET', name, '0', 'x']],
      [['DEL', name]],
      [['RENAME', name, other]],
      [['MULTI'], ['ARINSERT', name, 'y'], ['PERSIST', name], ['EXEC']],
    ][kind];
  }

  record(offset: number): void {
    this.#history.push({ offset, names: [...this.#present].sort().join(' ') });
  }

  namesAt(offset: number): string {
    return this.#history.findLast((one) => one.offset <= offset)?.names ?? '';
  }

  /** An RDB file with the arrays added to database `db`. */
  addTo(file: Buffer, db: number): Buffer {
    const arrays = [...this.#present].map(
      (name) => `\x1c${String.fromCharCode(name.length)}${name}${ARRAY}`,
    );
    const keys = file.latin1Slice('REDIS0014'.length, file.length - END.length);
    const select = `\xfe${String.fromCharCode(db)}`;
    return Buffer.from(`REDIS0014${keys}${select}${arrays.join('')}${END}`, 'latin1');
  }
}
