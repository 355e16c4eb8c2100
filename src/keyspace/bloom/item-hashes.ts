import { murmur64 } from '../../base/murmur.ts';

const SEED_LOW = 0x5bd1e995;
const SEED_HIGH = 0xc6a4a793;
const WORDS_PER_ITEM = 4;
const TWO_TO_16 = 0x1_0000;
const TWO_TO_32 = 0x1_0000_0000;

const state: Int32Array = new Int32Array(2);

/** Two 64-bit hashes of each item of a command, from which its bits in every sub-filter follow. */
export class ItemHashes {
  readonly count: number;
  readonly #words: Uint32Array;

  constructor(count: number) {
    this.count = count;
    this.#words = new Uint32Array(count * WORDS_PER_ITEM);
  }

  /** The item is bytes `start` to `end`. Its first hash is the seed of its second. */
  set(item: number, bytes: Uint8Array, start: number, end: number): void {
    state[0] = SEED_LOW;
    state[1] = SEED_HIGH;
    for (let at = item * WORDS_PER_ITEM; at < (item + 1) * WORDS_PER_ITEM; at += 2) {
      murmur64(bytes, start, end, state);
      this.#words[at] = state[0];
      this.#words[at + 1] = state[1];
    }
  }

  /** The item's `n`th bit among `bits`, at most 2^32: (first + n * second) mod 2^64 mod bits. */
  bit(item: number, n: number, bits: number): number {
    const words = this.#words;
    const at = item * WORDS_PER_ITEM;
    const low = (words[at] as number) + n * (words[at + 2] as number);
    const carry = Math.floor(low / TWO_TO_32);
    const high = ((words[at + 1] as number) + n * (words[at + 3] as number) + carry) >>> 0;
    // In two steps of at most 48 bits, which doubles hold exactly.
    const upper = remainder(high * TWO_TO_16 + (low >>> 16), bits);
    return remainder(upper * TWO_TO_16 + (low & 0xffff), bits);
  }
}

/** `%` on doubles is a slow library call. */
function remainder(dividend: number, divisor: number): number {
  return dividend - Math.floor(dividend / divisor) * divisor;
}
