import { COMMA } from './chars.ts';
import { ALL_COMMAS, Scan, stringEnd } from './scan.ts';

/*
 * The columns of a page's row. A page first closes some containers of earlier pages. The one that it is
 * then in is its outer container: no scan that leaves the page counts the commas of another one.
 */
/** One more than the state of a scan that enters the page; 0: the row is not computed. */
const ENTRY = 0;
const EXIT = 1;
const CLOSED = 2;
/** Containers that it opens and does not close. */
const OPENED = 3;
/** Of the outer container. */
const COMMAS = 4;
const ESCAPES = 5;
const COLUMNS = 6;

/** A scan that looks for no name. */
export const NO_NAME = -1;

/** Fingerprints of the names after a page's outer commas. Null: the page ends inside such a name. */
type Names = Uint16Array | null;

/**
 * A summary of each page of a large document, with which a scan skips the page unread. It is a cache: a
 * row is computed when a scan first needs it, and never changes what the scan finds.
 */
export class Outline {
  #rows: Int32Array;
  #names: (Names | undefined)[];

  constructor(pages: number) {
    this.#rows = new Int32Array(pages * COLUMNS);
    this.#names = new Array(pages).fill(undefined);
  }

  /** `removed` pages from `first` on were replaced with `added` others. */
  replaced(first: number, removed: number, added: number): void {
    if (removed !== added) {
      const rows = new Int32Array(this.#rows.length + (added - removed) * COLUMNS);
      rows.set(this.#rows.subarray(0, first * COLUMNS));
      rows.set(this.#rows.subarray((first + removed) * COLUMNS), (first + added) * COLUMNS);
      this.#rows = rows;
      this.#names = this.#names
        .slice(0, first)
        .concat(new Array(added), this.#names.slice(first + removed));
    }
    this.#rows.fill(0, first * COLUMNS, (first + added) * COLUMNS);
  }

  /**
   * Advances a scan over the pages from `first` on, and returns the first in which it may stop. With a
   * `name`, which is a hash, the commas of pages that lack that name do not count.
   */
  skip(
    scan: Scan,
    pages: readonly string[],
    first: number,
    lastComma: number,
    name: number,
  ): number {
    const rows = this.#rows;
    let { state, depth, commas, escapes } = scan;
    let i = first;
    for (; i < pages.length - 1; i++) {
      const row = i * COLUMNS;
      if (rows[row + ENTRY] !== state + 1) this.#summarize(i, pages[i] as string, state);
      const outer = depth - (rows[row + CLOSED] as number);
      if (outer < 0) break;
      const own = outer === 0 ? (rows[row + COMMAS] as number) : 0;
      if (commas + own < lastComma) commas += own;
      else if (name === NO_NAME || mayHave(this.#namesIn(i, pages, state), name)) break;
      depth = outer + (rows[row + OPENED] as number);
      escapes += rows[row + ESCAPES] as number;
      state = rows[row + EXIT] as number;
    }
    scan.state = state;
    scan.depth = depth;
    scan.commas = commas;
    scan.escapes = escapes;
    return i;
  }

  #summarize(i: number, page: string, state: number): void {
    const scan = new Scan();
    scan.state = state;
    let closed = 0;
    for (
      let at = scan.run(page, 0, ALL_COMMAS);
      at !== -1;
      at = scan.run(page, at + 1, ALL_COMMAS)
    ) {
      closed++;
      scan.commas = 0;
    }
    this.#rows.set(
      [state + 1, scan.state, closed, scan.depth, scan.commas, scan.escapes],
      i * COLUMNS,
    );
    this.#names[i] = undefined;
  }

  #namesIn(i: number, pages: readonly string[], state: number): Names {
    let names = this.#names[i];
    if (names === undefined) {
      names = namesOf(pages[i] as string, state);
      this.#names[i] = names;
    }
    return names;
  }
}

/** 30 bits for a name with its quotes. */
export function hashName(text: string, start: number, end: number): number {
  let hash = 0;
  for (let at = start; at < end; at++) {
    hash = Math.imul(hash ^ text.charCodeAt(at), 0x9e3779b1);
    hash ^= hash >>> 15;
  }
  return hash >>> 2;
}

/** A table with open addressing, for a page whose outer container is an object. */
function namesOf(page: string, state: number): Names {
  const scan = new Scan();
  scan.state = state;
  const starts: number[] = [];
  for (let at = scan.run(page, 0, 1); at !== -1; at = scan.run(page, at + 1, scan.commas + 1)) {
    if (page.charCodeAt(at) === COMMA) starts.push(at + 1);
    else starts.length = 0;
  }
  const names = new Uint16Array(2 << (32 - Math.clz32(starts.length)));
  for (const start of starts) {
    const end = stringEnd(page, start);
    if (end === -1) return null;
    const hash = hashName(page, start, end);
    names[slotOf(names, hash)] = fingerprint(hash);
  }
  return names;
}

function mayHave(names: Names, hash: number): boolean {
  return names === null || names[slotOf(names, hash)] !== 0;
}

/** Where the fingerprint is, or else a free slot. */
function slotOf(names: Uint16Array, hash: number): number {
  const mask = names.length - 1;
  let slot = hash & mask;
  while (names[slot] !== 0 && names[slot] !== fingerprint(hash)) slot = (slot + 1) & mask;
  return slot;
}

function fingerprint(hash: number): number {
  return hash >>> 14 || 1;
}
