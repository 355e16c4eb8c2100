import { putChars, scratchOf } from './packed.ts';

/**
 * A packed string opened for several changes at the cost of one copy. Must be closed, by
 * {@link packed}, before any other packed string is made. Positions are those of `packed.ts`.
 */
export class PackedEdit {
  readonly #bytes: Buffer;
  #length: number;

  /** `added`: most chars that the added elements take in packed form. */
  constructor(packed: string, added: number) {
    this.#bytes = scratchOf(packed.length + added);
    this.#length = packed === '' ? 0 : this.#bytes.latin1Write(packed, 0);
  }

  get length(): number {
    return this.#length;
  }

  /** The position after the element at `at`. */
  next(at: number): number {
    return at + 1 + (this.#bytes[at] as number);
  }

  /** Position of `key`, or -1. Elements come in pairs, and only the first of each is compared. */
  findKey(key: string): number {
    const end = this.#length;
    for (let at = 0; at < end; at = this.next(this.next(at))) {
      if (this.#is(at, key)) return at;
    }
    return -1;
  }

  /** Appends an element. */
  add(element: string): void {
    this.put(this.#length, this.#length, element);
  }

  /** Replaces the chars from `from` to `to` with an element. */
  put(from: number, to: number, element: string): void {
    const bytes = this.#bytes;
    const { length } = element;
    const end = from + 1 + length;
    if (end !== to && to < this.#length) bytes.copyWithin(end, to, this.#length);
    this.#length += end - to;
    bytes[from] = length;
    putChars(bytes, from + 1, element);
  }

  /** The string as it is now. */
  packed(): string {
    return this.#bytes.latin1Slice(0, this.#length);
  }

  #is(at: number, element: string): boolean {
    const bytes = this.#bytes;
    const { length } = element;
    if (bytes[at] !== length) return false;
    // From the end: related names tend to start alike.
    for (let i = length - 1; i >= 0; i--) {
      if (bytes[at + 1 + i] !== element.charCodeAt(i)) return false;
    }
    return true;
  }
}
