/** 64 bits that decide the order of keys; clients must not know them. */
export interface HashSeed {
  readonly high: number;
  readonly low: number;
}

const FINAL_STEPS = 3;
const KEPT_CHARS = 256;
/** The start of the key that was hashed last, four chars to a word. Reading a string again is slow. */
const HASHED_WORDS = new Int32Array(KEPT_CHARS / 4);

/**
 * A keyed hash of key names: HalfSipHash-1-3 over the chars of a latin1 string. Clients choose key
 * names; with a plain hash, an attacker could choose a million that fall into one bucket. About 25
 * ns for 16 chars.
 */
export class KeyHash {
  readonly #k0: number;
  readonly #k1: number;

  constructor(seed: HashSeed) {
    this.#k0 = seed.low | 0;
    this.#k1 = seed.high | 0;
  }

  /** 32 bits, signed. */
  of(key: string): number {
    return this.#of(key, null, 0, key.length);
  }

  /** The same for the key in `length` bytes from `start` on. */
  ofBytes(bytes: Uint8Array, start: number, length: number): number {
    return this.#of('', bytes, start, length);
  }

  #of(key: string, bytes: Uint8Array | null, start: number, length: number): number {
    let v0 = this.#k0;
    let v1 = this.#k1;
    let v2 = 0x6c796765 ^ v0;
    let v3 = 0x74656462 ^ v1;
    const whole = length & ~3;
    // Four chars per step, then a step with the rest and the length, then three steps to finish.
    // One loop, so that the step is inline: a call would cost more than the step.
    for (let at = 0, step = 0; step <= FINAL_STEPS; at += 4) {
      let word = 0;
      if (at < whole) {
        word = bytes === null ? fourChars(key, at) : fourBytes(bytes, start + at);
        if (at < KEPT_CHARS) HASHED_WORDS[at >> 2] = word;
      } else {
        if (step === 0) word = lastWord(key, bytes, start, length);
        else if (step === 1) v2 ^= 0xff;
        step++;
      }
      v3 ^= word;
      v0 = (v0 + v1) | 0;
      v1 = ((v1 << 5) | (v1 >>> 27)) ^ v0;
      v0 = (v0 << 16) | (v0 >>> 16);
      v2 = (v2 + v3) | 0;
      v3 = ((v3 << 8) | (v3 >>> 24)) ^ v2;
      v0 = (v0 + v3) | 0;
      v3 = ((v3 << 7) | (v3 >>> 25)) ^ v0;
      v2 = (v2 + v1) | 0;
      v1 = ((v1 << 13) | (v1 >>> 19)) ^ v2;
      v2 = (v2 << 16) | (v2 >>> 16);
      v0 ^= word;
    }
    return v1 ^ v3;
  }
}

/** Whether `key`, which must be the one that was hashed last, lies at `start` of `view`. */
export function isHashedKeyAt(key: string, view: DataView, start: number): boolean {
  const kept = Math.min(key.length & ~3, KEPT_CHARS);
  let at = 0;
  for (; at < kept; at += 4)
    if (view.getInt32(start + at, true) !== HASHED_WORDS[at >> 2]) return false;
  for (; at < key.length; at++) if (view.getUint8(start + at) !== key.charCodeAt(at)) return false;
  return true;
}

function fourChars(key: string, at: number): number {
  return (
    key.charCodeAt(at) |
    (key.charCodeAt(at + 1) << 8) |
    (key.charCodeAt(at + 2) << 16) |
    (key.charCodeAt(at + 3) << 24)
  );
}

function fourBytes(bytes: Uint8Array, at: number): number {
  return (
    (bytes[at] as number) |
    ((bytes[at + 1] as number) << 8) |
    ((bytes[at + 2] as number) << 16) |
    ((bytes[at + 3] as number) << 24)
  );
}

function lastWord(key: string, bytes: Uint8Array | null, start: number, length: number): number {
  let word = length << 24;
  for (let i = length & ~3, shift = 0; i < length; i++, shift += 8) {
    word |= (bytes === null ? key.charCodeAt(i) : (bytes[start + i] as number)) << shift;
  }
  return word;
}
