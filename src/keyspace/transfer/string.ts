import type { ByteReader } from '../snapshot/byte-reader.ts';
import { RawString } from '../string/raw-string.ts';
import { MAX_STRING_BYTES, stringOf } from '../string/value.ts';
import type { Value } from '../value.ts';
import type { BytesListener } from './listeners.ts';
import { demand, type PatchWriter, type Sender } from './patch.ts';

/** Operations on a raw string, and forms of a plain one. These numbers are in logs forever. */
const RESIZE = 1;
const WRITE = 2;
const TEXT = 1;
const INTEGER = 2;

/** Changes are noted with a bit for each page: 256 KiB for the longest string. */
const PAGE_BYTES = 256;
const WORD_BITS = 32;
/** Cost of an operation besides its bytes. */
const OPERATION_COST = 32;

/** Apart from the changed pages, the target has the bytes before `#sent`. */
export class RawStringSender implements Sender, BytesListener {
  readonly #value: RawString;
  /** The length at the target; -1 before the first patch. */
  #length = -1;
  #sent = 0;
  #changed: Uint32Array = new Uint32Array(0);
  #changedPages = 0;
  /** Where the search for changed pages goes on. */
  #word = 0;

  constructor(value: RawString) {
    this.#value = value;
    value.listener = this;
  }

  get isValid(): boolean {
    return this.#value.listener === this;
  }

  get backlog(): number {
    const { length } = this.#value;
    const resize = length === this.#length ? 0 : OPERATION_COST;
    const changed = this.#changedPages * (PAGE_BYTES + OPERATION_COST);
    return resize + Math.max(0, length - this.#sent) + changed;
  }

  beforeBytes(start: number, end: number): void {
    if (start >= this.#sent) return;
    if (end >= this.#sent) {
      this.#sent = start;
      return;
    }
    const pages = Math.ceil(end / PAGE_BYTES);
    if (pages > this.#changed.length * WORD_BITS) {
      const grown = new Uint32Array(Math.ceil(this.#length / PAGE_BYTES / WORD_BITS));
      grown.set(this.#changed);
      this.#changed = grown;
    }
    for (let page = Math.floor(start / PAGE_BYTES); page < pages; page++) {
      const word = Math.floor(page / WORD_BITS);
      const bits = this.#changed[word] as number;
      const bit = 1 << (page % WORD_BITS);
      if ((bits & bit) === 0) this.#changedPages++;
      this.#changed[word] = bits | bit;
    }
  }

  write(patch: PatchWriter): void {
    const bytes = this.#value.view();
    if (bytes.length !== this.#length && patch.begin(RESIZE, OPERATION_COST)) {
      patch.into.varint(bytes.length);
      this.#length = bytes.length;
    }
    this.#sent = Math.min(this.#sent, bytes.length);
    if (this.#sent < bytes.length) {
      const most = Math.max(PAGE_BYTES, Math.floor(patch.room) - OPERATION_COST);
      const end = Math.min(bytes.length, this.#sent + most);
      if (!writeBytes(patch, this.#sent, bytes.subarray(this.#sent, end))) return;
      this.#sent = end;
    }
    this.#writeChanged(patch, bytes);
  }

  close(): void {
    if (this.isValid) this.#value.listener = undefined;
  }

  #writeChanged(patch: PatchWriter, bytes: Buffer): void {
    while (this.#changedPages > 0) {
      const bits = this.#changed[this.#word] as number;
      if (bits === 0) {
        this.#word = (this.#word + 1) % this.#changed.length;
        continue;
      }
      const bit = WORD_BITS - 1 - Math.clz32(bits);
      const start = (this.#word * WORD_BITS + bit) * PAGE_BYTES;
      const page = bytes.subarray(start, start + PAGE_BYTES);
      if (start < this.#sent && !writeBytes(patch, start, page)) return;
      this.#changed[this.#word] = bits ^ (1 << bit);
      this.#changedPages--;
    }
  }
}

function writeBytes(patch: PatchWriter, offset: number, bytes: Buffer): boolean {
  if (!patch.begin(WRITE, OPERATION_COST + bytes.length)) return false;
  patch.into.varint(offset);
  patch.into.varint(bytes.length);
  patch.into.raw(bytes);
  return true;
}

/** The first length allocates the whole string, so that no later patch has to move it. */
export function patchRawString(old: Value | undefined, from: ByteReader): Value {
  if (old === undefined) demand(from.byte() === RESIZE, 'a string without a length');
  const value = old ?? RawString.ofZeros(readLength(from));
  demand(value instanceof RawString, 'the key has no raw string');
  while (from.remaining > 0) {
    const operation = from.byte();
    if (operation === RESIZE) {
      value.resize(readLength(from));
      continue;
    }
    demand(operation === WRITE, 'an unknown operation');
    const offset = from.varint();
    const bytes = from.raw(from.varint());
    demand(offset + bytes.length <= value.length, 'a write outside the string');
    value.write(offset, bytes);
  }
  return value;
}

function readLength(from: ByteReader): number {
  const length = from.varint();
  demand(length <= MAX_STRING_BYTES, 'a string that is too long');
  return length;
}

/** A value that is no object cannot change. */
export class PlainStringSender implements Sender {
  readonly isValid = true;
  #unsent: number | bigint | string | undefined;

  constructor(value: number | bigint | string) {
    this.#unsent = value;
  }

  get backlog(): number {
    return this.#unsent === undefined ? 0 : OPERATION_COST + String(this.#unsent).length;
  }

  write(patch: PatchWriter): void {
    if (this.#unsent === undefined) return;
    patch.begin(typeof this.#unsent === 'string' ? TEXT : INTEGER, this.backlog);
    patch.into.text(String(this.#unsent));
    this.close();
  }

  close(): void {
    this.#unsent = undefined;
  }
}

export function patchPlainString(_old: Value | undefined, from: ByteReader): Value {
  const form = from.byte();
  demand(form === TEXT || form === INTEGER, 'an unknown operation');
  const text = from.text();
  from.end();
  return form === TEXT ? text : stringOf(text);
}
