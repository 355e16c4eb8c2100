/** The beginning of a RESP2 reply. */
export interface Excerpt {
  readonly kind: 'status' | 'error' | 'integer' | 'bulk' | 'array' | 'nil';
  /** A byte string. */
  text: string;
  readonly items: Excerpt[];
  /** Bytes of a string, or items of an array, that were not kept. */
  omitted: number;
}

/** How much is kept of one reply. */
export interface ExcerptLimits {
  /** Of all its arrays together. */
  readonly items: number;
  /** Of all its strings together. Further strings keep {@link LEAST_STRING_BYTES}. */
  readonly bytes: number;
}

export const MAX_STRING_BYTES: number = 64 * 1024;
const LEAST_STRING_BYTES = 256;
/** Of deeper arrays only the length is kept. */
const MAX_DEPTH = 32;
const LF = 10;
const CRLF_BYTES = 2;
const KINDS: Readonly<Record<string, Excerpt['kind']>> = {
  '+': 'status',
  ':': 'integer',
  $: 'bulk',
  '*': 'array',
};

export function excerpt(kind: Excerpt['kind'], text = ''): Excerpt {
  return { kind, text, items: [], omitted: 0 };
}

/**
 * Reads this node's own replies in bounded memory. `ReplyParser` would copy a whole value of 512 MB,
 * of which a page shows only the beginning.
 */
export class ExcerptReader {
  readonly #limits: ExcerptLimits;
  readonly #take: (reply: Excerpt) => void;
  readonly #open: { readonly array: Excerpt; missing: number }[] = [];
  #line = '';
  #lineBytes = 0;
  /** The string being read: how many more bytes to keep, and how many are still to come. */
  #bulk: { readonly value: Excerpt; wanted: number; missing: number } | null = null;
  #items = 0;
  #bytes = 0;

  constructor(limits: ExcerptLimits, take: (reply: Excerpt) => void) {
    this.#limits = limits;
    this.#take = take;
  }

  push(chunk: Buffer): void {
    for (let at = 0; at < chunk.length; ) {
      const bulk = this.#bulk;
      if (bulk === null) {
        at = this.#readLine(chunk, at);
        continue;
      }
      const taken = Math.min(bulk.missing, chunk.length - at);
      const kept = Math.min(bulk.wanted, taken);
      if (kept > 0) bulk.value.text += chunk.toString('latin1', at, at + kept);
      bulk.wanted -= kept;
      bulk.missing -= taken;
      at += taken;
      if (bulk.missing > 0) return;
      this.#bulk = null;
      this.#complete(bulk.value);
    }
  }

  #readLine(chunk: Buffer, at: number): number {
    const found = chunk.indexOf(LF, at);
    const end = found < 0 ? chunk.length : found + 1;
    this.#line += chunk.toString('latin1', at, Math.min(end, at + this.#room - this.#line.length));
    this.#lineBytes += end - at;
    if (found < 0) return end;
    const length = this.#lineBytes - CRLF_BYTES;
    const line = this.#line.slice(0, length);
    this.#line = '';
    this.#lineBytes = 0;
    this.#begin(line, length - line.length);
    return end;
  }

  get #room(): number {
    return this.#bytes < this.#limits.bytes ? MAX_STRING_BYTES : LEAST_STRING_BYTES;
  }

  #begin(line: string, omitted: number): void {
    const kind = KINDS[line.charAt(0)] ?? 'error';
    const size = kind === 'bulk' || kind === 'array' ? Number(line.slice(1)) : null;
    const value = size === null ? excerpt(kind, line.slice(1)) : excerpt(size < 0 ? 'nil' : kind);
    const isKept = this.#attach(value);
    if (size !== null && value.kind === 'bulk') {
      const wanted = isKept ? Math.min(size, this.#room) : 0;
      value.omitted = size - wanted;
      this.#bytes += wanted;
      this.#bulk = { value, wanted, missing: size + CRLF_BYTES };
    } else if (size !== null && size > 0) this.#open.push({ array: value, missing: size });
    else {
      value.omitted = omitted;
      this.#bytes += value.text.length;
      this.#complete(value);
    }
  }

  #attach(value: Excerpt): boolean {
    const parent = this.#open.at(-1)?.array;
    if (parent === undefined) return true;
    const isKept = this.#open.length <= MAX_DEPTH && this.#items++ < this.#limits.items;
    if (isKept) parent.items.push(value);
    else parent.omitted++;
    return isKept;
  }

  #complete(value: Excerpt): void {
    let whole = value;
    for (let last = this.#open.at(-1); last !== undefined; last = this.#open.at(-1)) {
      if (--last.missing > 0) return;
      whole = last.array;
      this.#open.pop();
    }
    this.#items = 0;
    this.#bytes = 0;
    this.#take(whole);
  }
}
