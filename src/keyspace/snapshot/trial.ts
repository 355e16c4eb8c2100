import { type Span, textIn } from '../../base/bytes.ts';
import { KeyHash } from '../tables/key-hash.ts';
import { type ByteReader, Malformed } from './byte-reader.ts';
import type { TextReference } from './text-reference.ts';

/** Asking for the free memory takes time, so that is done once in so many bytes. */
const MEASURE_BYTES: number = 256 * 1024;

/**
 * Makes the load of a snapshot a trial, which decodes and checks every record but keeps no user's key.
 * It holds one large value at a time, and a note of each that is still to come.
 */
export class Trial {
  readonly #hasRoom: () => boolean;
  #unmeasured = 0;
  /** Large values that were not decoded, for lack of memory. */
  skippedValues = 0;
  /** Records that may belong to those, or to nothing. */
  unreadRecords = 0;

  constructor(hasRoom: () => boolean) {
    this.#hasRoom = hasRoom;
  }

  /** Whether so many more bytes may be held for a large value. If not, it counts as skipped. */
  admits(bytes: number): boolean {
    this.#unmeasured += bytes;
    if (this.#unmeasured < MEASURE_BYTES) return true;
    const hasRoom = this.#hasRoom();
    if (hasRoom) this.#unmeasured = 0;
    else this.skippedValues++;
    return hasRoom;
  }
}

const HASH: KeyHash = new KeyHash({ high: 0, low: 0 });

/** Never 0. */
function fingerprint(name: string, length: number): number {
  return HASH.of(name) ^ length || 1;
}

/** Stands for the `TextParts` of a database in a trial, with four bytes for each text. */
export class TrialTexts {
  readonly #id: number;
  #fingerprints: Int32Array = new Int32Array(0);
  #missing = 0;

  constructor(id: number) {
    this.#id = id;
  }

  expect(name: Span, { part, length }: TextReference): void {
    if (part >= this.#fingerprints.length) {
      const longer = new Int32Array(2 * (part + 1));
      longer.set(this.#fingerprints);
      this.#fingerprints = longer;
    }
    if (this.#fingerprints[part] !== 0)
      throw new Malformed(`two keys refer to text ${part} of ${this.#id}`);
    this.#fingerprints[part] = fingerprint(textIn(name), length);
    this.#missing++;
  }

  /** Returns false if no key refers to the record. */
  load(part: number, from: ByteReader): boolean {
    const expected = this.#fingerprints[part] ?? 0;
    if (expected === 0) return false;
    if (fingerprint(from.text(), from.span().length) !== expected)
      throw new Malformed(`text ${part} of ${this.#id} is not that of its key`);
    from.end();
    this.#missing--;
    return true;
  }

  loaded(): void {
    if (this.#missing !== 0)
      throw new Malformed(`${this.#missing} texts of ${this.#id} have no record`);
  }
}
