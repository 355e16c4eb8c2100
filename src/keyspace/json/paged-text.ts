import { assert } from '../../base/assert.ts';
import { flat } from '../flat.ts';
import { Outline } from './outline.ts';
import type { Scan } from './scan.ts';

/** A text up to this length is one page. A longer page is cut into pieces of about `CUT_CHARS`. */
export const MAX_PAGE_CHARS = 8192;
const CUT_CHARS = 4096;
/** A shorter page is joined to its neighbour. */
const MIN_PAGE_CHARS = 1024;

export interface PageListener {
  /** `removed` pages from `first` on are about to be replaced. At least one goes, and one comes. */
  beforeReplace(first: number, removed: number, added: readonly string[]): void;
}

/** A text in pages, so that an edit copies only the pages that it touches. */
export class PagedText {
  length = 0;
  listener: PageListener | undefined = undefined;
  #pages: string[];
  /** The offset of each page. */
  readonly #starts: number[] = [0];
  /** The page that was read last. */
  #recent = 0;
  #outline: Outline | undefined = undefined;

  /** Takes over the array, which has at least one page. */
  constructor(pages: string[]) {
    this.#pages = pages;
    this.#measure(0);
  }

  /** `text` must be flat. */
  static of(text: string): PagedText {
    return new PagedText(text.length <= MAX_PAGE_CHARS ? [text] : cut(text));
  }

  get pages(): readonly string[] {
    return this.#pages;
  }

  /** -1 past the end. */
  charAt(at: number): number {
    if (at >= this.length) return -1;
    const i = this.#pageAt(at);
    return this.#page(i).charCodeAt(at - this.#start(i));
  }

  slice(start: number, end: number): string {
    let i = this.#pageAt(start);
    let text = this.#page(i).slice(start - this.#start(i), end - this.#start(i));
    for (i++; i < this.#pages.length && this.#start(i) < end; i++) {
      text += this.#page(i).slice(0, end - this.#start(i));
    }
    return text;
  }

  /** {@link Scan.run} across pages; see {@link Outline.skip} for `name`. It also stops at the end. */
  seek(scan: Scan, from: number, lastComma: number, name: number): number {
    const pages = this.#pages;
    let i = this.#pageAt(from);
    let found = scan.run(this.#page(i), from - this.#start(i), lastComma);
    while (found === -1) {
      if (++i === pages.length) return this.length;
      this.#outline ??= new Outline(pages.length);
      i = this.#outline.skip(scan, pages, i, lastComma, name);
      found = scan.run(this.#page(i), 0, lastComma);
    }
    this.#recent = i;
    return this.#start(i) + found;
  }

  /** Replaces the chars from `start` up to `end`. */
  splice(start: number, end: number, text: string): void {
    assert(start <= end && end <= this.length, 'an edit lies within its text');
    const growth = text.length - (end - start);
    const lastPage = this.#pages.length - 1;
    const isSmall = this.length + growth <= MAX_PAGE_CHARS;
    let first = isSmall ? 0 : this.#pageAt(start);
    let last = isSmall ? lastPage : this.#pageAt(Math.max(start, end - 1));
    if (!isSmall && this.#end(last) - this.#start(first) + growth < MIN_PAGE_CHARS) {
      if (last < lastPage) last++;
      else first--;
    }
    const added = pagesOf(
      this.slice(this.#start(first), start),
      text,
      this.slice(end, this.#end(last)),
    );
    const removed = last - first + 1;
    this.listener?.beforeReplace(first, removed, added);
    this.#outline?.replaced(first, removed, added.length);
    this.#recent = first;
    if (removed === 1 && added.length === 1) {
      this.#pages[first] = added[0] as string;
      this.#shift(first + 1, growth);
    } else {
      this.#pages = this.#pages.slice(0, first).concat(added, this.#pages.slice(last + 1));
      this.#starts.length = first + 1;
      this.#measure(first);
    }
  }

  #shift(first: number, growth: number): void {
    if (growth === 0) return;
    const starts = this.#starts;
    for (let i = first; i < starts.length; i++) starts[i] = (starts[i] as number) + growth;
    this.length += growth;
  }

  /** Computes the offsets of the pages after `first`. */
  #measure(first: number): void {
    const lastPage = this.#pages.length - 1;
    for (let i = first; i < lastPage; i++) this.#starts.push(this.#end(i));
    this.length = this.#end(lastPage);
  }

  /** The end of the text counts to the last page. */
  #pageAt(at: number): number {
    let high = this.#pages.length - 1;
    if (high === 0) return 0;
    if (at >= this.#start(this.#recent) && at < this.#end(this.#recent)) return this.#recent;
    let low = 0;
    while (low < high) {
      const middle = (low + high + 1) >> 1;
      if (this.#start(middle) <= at) low = middle;
      else high = middle - 1;
    }
    this.#recent = low;
    return low;
  }

  #page(i: number): string {
    return this.#pages[i] as string;
  }

  #start(i: number): number {
    return this.#starts[i] as number;
  }

  #end(i: number): number {
    return this.#start(i) + this.#page(i).length;
  }
}

function pagesOf(before: string, text: string, after: string): string[] {
  const joined = [before, text, after].join('');
  // Joining two or more texts makes a flat one.
  const isFlat = before !== '' && after !== '';
  return isFlat && joined.length <= MAX_PAGE_CHARS ? [joined] : cut(joined);
}

/** Cuts before a member if one is near, because a page that ends inside a name cannot be skipped. */
function cut(text: string): string[] {
  const pages: string[] = [];
  let at = 0;
  while (text.length - at > MAX_PAGE_CHARS) {
    const least = at + CUT_CHARS;
    const end = least + Math.max(0, text.slice(least, least + MIN_PAGE_CHARS).indexOf(',"'));
    pages.push(flat(text.slice(at, end)));
    at = end;
  }
  pages.push(flat(text.slice(at)));
  return pages;
}
