import { isString, type Value } from './value.ts';

/** About this many bytes are sampled. A value needs few: it comes from the log or a script's argument. */
const VALUE_BYTES = 8;
const ARGUMENT_BYTES = 64;
const DELETED = 0x5bd1e995;
const TWO_TO_32 = 4294967296;

/**
 * A running checksum of all changes to the dataset, which nodes compare to detect divergence. It is
 * replicated state: how it is computed belongs to the feature level. Each change costs constant time.
 */
export class ChangeChecksum {
  // A typed array, because V8 may box a field of 32 bits.
  readonly #sum: Int32Array = new Int32Array(1);

  get value(): number {
    return this.#sum[0] as number;
  }

  set value(value: number) {
    this.#sum[0] = value;
  }

  /** The key with this hash was given this value, or its value was edited in place. */
  written(keyHash: number, value: Value): void {
    this.#add(keyHash, hashOfValue(value));
  }

  /** The key expires at `deadline`; 0: never. */
  expires(keyHash: number, deadline: number): void {
    this.#add(~keyHash, hashOfNumber(deadline));
  }

  deleted(keyHash: number): void {
    this.#add(keyHash, DELETED);
  }

  /** Adds an argument that a script has computed for a write, and that therefore is not in the log. */
  argument(bytes: Uint8Array, start: number, end: number): void {
    const stride = strideFor(end - start, ARGUMENT_BYTES);
    let hash = 0;
    for (let i = end - 1; i >= start; i -= stride) hash = mix(hash, bytes[i] as number);
    this.#add(end - start, hash);
  }

  #add(subject: number, content: number): void {
    this.#sum[0] = (this.#sum[0] as number) + mix(mix(subject, 1), content);
  }
}

/** Folds 32 bits into a hash. For a given `hash`, different words give different results. */
export function mix(hash: number, word: number): number {
  const product = Math.imul(hash ^ word, 0x9e3779b1);
  return product ^ (product >>> 15);
}

/** Hashes a sample of a string, or the size of a value that is edited in place, in constant time. */
export function hashOfValue(value: Value): number {
  if (typeof value === 'string') return hashOfString(value);
  if (typeof value === 'number') return hashOfNumber(value);
  if (typeof value === 'bigint') return hashOfString(String(value));
  return isString(value) ? value.length : value.size;
}

function hashOfString(text: string): number {
  const stride = strideFor(text.length, VALUE_BYTES);
  let hash = text.length;
  for (let i = text.length - 1; i >= 0; i -= stride) {
    hash = (Math.imul(hash, 257) + text.charCodeAt(i)) | 0;
  }
  return hash;
}

function hashOfNumber(integer: number): number {
  return mix(mix(integer | 0, 1), (integer / TWO_TO_32) | 0);
}

function strideFor(length: number, samples: number): number {
  return 1 + (((length - 1) / samples) | 0);
}
