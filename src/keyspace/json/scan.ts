import {
  BACKSLASH,
  CLOSE_ARRAY,
  CLOSE_OBJECT,
  COMMA,
  LETTER_U,
  OPEN_ARRAY,
  OPEN_OBJECT,
  QUOTE,
} from './chars.ts';

/** Where a scan can be between two chars. */
const OUTSIDE = 0;
const IN_STRING = 1;
const AFTER_BACKSLASH = 2;

/** More commas than any document has. */
export const ALL_COMMAS: number = 2 ** 30 - 1;

/** Up to the next bracket, or to a string that the page cuts. Several times as fast as a loop over chars. */
const BETWEEN_BRACKETS = /[^"[\]{}]*(?:"[^"\\]*(?:\\.[^"\\]*)*"[^"[\]{}]*)*/y;
const PLAIN_CHARS = /[^"\\]*/y;
/** For fewer chars than this, a loop is faster. */
const SHORT_CHARS = 12;

function skip(pattern: RegExp, page: string, at: number): number {
  pattern.lastIndex = at;
  pattern.test(page);
  return pattern.lastIndex;
}

/** Moves forward through the items of one container of compact JSON, which may span many pages. */
export class Scan {
  state: number = OUTSIDE;
  /** Containers that have opened since the start, and not closed. */
  depth = 0;
  /** The container's own commas that were met. */
  commas = 0;
  /** How many more chars the container's own strings have than the bytes that they stand for. */
  escapes = 0;

  /** Unless empty, only the commas count that this name may follow. */
  #name = '';

  reset(name = ''): void {
    this.#name = name;
    this.state = OUTSIDE;
    this.depth = 0;
    this.commas = 0;
    this.escapes = 0;
  }

  /**
   * Returns the offset of comma number `lastComma`, or of the container's closing bracket if that comes
   * first; -1 if the page ends before either.
   */
  run(page: string, from: number, lastComma: number): number {
    let at = this.state === OUTSIDE ? from : this.#string(page, from);
    while (at < page.length) {
      if (this.depth > 0) at = skip(BETWEEN_BRACKETS, page, at);
      if (at === page.length) break;
      const char = page.charCodeAt(at++);
      if (char === QUOTE) at = this.#string(page, at);
      else if (char === COMMA) {
        if (this.depth === 0 && this.#mayBeName(page, at) && ++this.commas === lastComma)
          return at - 1;
      } else if (char === OPEN_ARRAY || char === OPEN_OBJECT) this.depth++;
      else if (char === CLOSE_ARRAY || char === CLOSE_OBJECT) {
        if (this.depth === 0) return at - 1;
        this.depth--;
      }
    }
    return -1;
  }

  /** Compares the name's last char, in which similar names differ most often. */
  #mayBeName(page: string, at: number): boolean {
    const last = this.#name.length - 2;
    return (
      last < 0 ||
      at + last >= page.length ||
      page.charCodeAt(at + last) === this.#name.charCodeAt(last)
    );
  }

  /** Returns the offset after the closing quote, or the page's end. */
  #string(page: string, from: number): number {
    let isEscaped = this.state === AFTER_BACKSLASH;
    for (let at = from; at < page.length; at++) {
      const char = page.charCodeAt(at);
      if (isEscaped) {
        this.escapes += char === LETTER_U ? 5 : 1;
        isEscaped = false;
      } else if (char === QUOTE) {
        this.state = OUTSIDE;
        return at + 1;
      } else if (char === BACKSLASH) isEscaped = true;
      else if (at - from > SHORT_CHARS) at = skip(PLAIN_CHARS, page, at) - 1;
    }
    this.state = isEscaped ? AFTER_BACKSLASH : IN_STRING;
    return page.length;
  }
}

/** The offset after the string whose opening quote is at `start`; -1 if the text ends before it does. */
export function stringEnd(text: string, start: number): number {
  for (let at = start + 1; at < text.length; at++) {
    const char = text.charCodeAt(at);
    if (char === QUOTE) return at + 1;
    if (char === BACKSLASH) at++;
  }
  return -1;
}
