import { BACKSLASH, CLOSE_ARRAY, CLOSE_OBJECT, COMMA, type Kind, kindOf, QUOTE } from './chars.ts';
import type { Meter } from './meter.ts';
import { hashName, NO_NAME } from './outline.ts';
import { MAX_PAGE_CHARS, PagedText } from './paged-text.ts';
import { ALL_COMMAS, Scan } from './scan.ts';

/** A value in a document's text. Its offsets hold until the text before it changes. */
export interface JsonNode {
  /** Where its name begins if it is a member of an object; otherwise `start`. */
  readonly from: number;
  readonly start: number;
  /** How many containers enclose it. */
  readonly depth: number;
}

export const ROOT: JsonNode = { from: 0, start: 0, depth: 0 };

const SEEK_STEPS = 60;
const CHAR_STEPS = 5;
/** A seek reads its first and last page, and skips the others at this many chars a step. */
const SKIPPED_CHARS = 128;

const FEW_LOOKUPS = 32;
/** One lookup costs as much as putting about this many members into a map. */
const MEMBERS_PER_LOOKUP = 20;
const MAPPED_STEPS = 400;
const MAPPED_BYTES = 128;
/** A small map is garbage soon, so its memory is not charged. */
const FREE_MEMBERS = 1024;

const scan: Scan = new Scan();

/** Finds values in compact JSON text, without building a tree. */
export class JsonReader {
  readonly meter: Meter;
  readonly #text: PagedText;

  constructor(text: PagedText, meter: Meter) {
    this.#text = text;
    this.meter = meter;
  }

  /** For a compact text that is no document, such as a command's argument. */
  static of(text: string, meter: Meter): JsonReader {
    return new JsonReader(PagedText.of(text), meter);
  }

  kind(node: JsonNode): Kind {
    return kindOf(this.#text.charAt(node.start));
  }

  isComma(at: number): boolean {
    return this.#text.charAt(at) === COMMA;
  }

  /** The offset after the value. */
  end(node: JsonNode): number {
    return node.start === 0 ? this.#text.length : this.#seek(node.start, 1);
  }

  text(node: JsonNode): string {
    const end = this.end(node);
    this.meter.spendSteps(end - node.start);
    return this.#text.slice(node.start, end);
  }

  /** The name of a member, as a JSON string. */
  name(node: JsonNode): string {
    return this.#text.slice(node.from, node.start - 1);
  }

  isEmpty(container: JsonNode): boolean {
    const next = this.#text.charAt(container.start + 1);
    return next === CLOSE_ARRAY || next === CLOSE_OBJECT;
  }

  /** The number of elements or members. */
  count(container: JsonNode): number {
    if (this.isEmpty(container)) return 0;
    this.#seek(container.start + 1, ALL_COMMAS);
    return scan.commas + 1;
  }

  /** The bytes that a string stands for. */
  stringLength(string: JsonNode): number {
    return this.#seek(string.start, 1) - string.start - 2 - scan.escapes;
  }

  /** A negative index counts from the end. */
  element(array: JsonNode, index: number): JsonNode | undefined {
    const position = index < 0 ? index + this.count(array) : index;
    if (position < 0 || this.isEmpty(array)) return undefined;
    const first = { from: array.start + 1, start: array.start + 1, depth: array.depth + 1 };
    return position === 0 ? first : this.after(first, position);
  }

  /** The element that comes `distance` positions later in the same array. */
  after(element: JsonNode, distance: number): JsonNode | undefined {
    const at = this.#seek(element.start, Math.min(distance, ALL_COMMAS));
    return this.isComma(at) ? { from: at + 1, start: at + 1, depth: element.depth } : undefined;
  }

  /** `name` is a compact JSON string. */
  member(object: JsonNode, name: string): JsonNode | undefined {
    const hash = this.#text.length > MAX_PAGE_CHARS ? hashName(name, 0, name.length) : NO_NAME;
    let from = object.start + 1;
    let isThere = true;
    while (isThere && !this.#has(name, from)) {
      scan.reset(name);
      from = this.#text.seek(scan, from, 1, hash) + 1;
      isThere = this.isComma(from - 1);
    }
    this.#charge(from - object.start);
    this.meter.spendSteps(name.length * CHAR_STEPS);
    return isThere ? { from, start: from + name.length + 1, depth: object.depth + 1 } : undefined;
  }

  /** {@link member} for this many lookups in one object. If they are many, reading it once costs less. */
  members(object: JsonNode, lookups: number): (name: string) => JsonNode | undefined {
    if (lookups < FEW_LOOKUPS || lookups * MEMBERS_PER_LOOKUP < this.count(object)) {
      return (name) => this.member(object, name);
    }
    const byName = new Map<string, JsonNode>();
    this.forEach(object, (member) => {
      this.meter.spendSteps(MAPPED_STEPS);
      if (byName.size > FREE_MEMBERS) this.meter.spendBytes(MAPPED_BYTES);
      byName.set(this.name(member), member);
    });
    return (name) => byName.get(name);
  }

  /** Visits the elements or members in order. */
  forEach(container: JsonNode, visit: (child: JsonNode) => void): void {
    if (this.isEmpty(container)) return;
    const hasNames = this.kind(container) === 'object';
    let at = container.start;
    do {
      const start = hasNames ? this.#afterName(at + 1) : at + 1;
      visit({ from: at + 1, start, depth: container.depth + 1 });
      at = this.#seek(start, 1);
    } while (this.isComma(at));
  }

  #has(name: string, at: number): boolean {
    for (let i = 0; i < name.length; i++) {
      if (this.#text.charAt(at + i) !== name.charCodeAt(i)) return false;
    }
    return true;
  }

  /** The offset after the colon. */
  #afterName(from: number): number {
    let at = from + 1;
    while (at < this.#text.length) {
      const char = this.#text.charAt(at);
      if (char === QUOTE) break;
      at += char === BACKSLASH ? 2 : 1;
    }
    this.meter.spendSteps((at - from) * CHAR_STEPS);
    return Math.min(at + 2, this.#text.length);
  }

  #seek(from: number, lastComma: number): number {
    scan.reset();
    const found = this.#text.seek(scan, from, lastComma, NO_NAME);
    this.#charge(found - from);
    return found;
  }

  #charge(chars: number): void {
    const read = Math.min(chars, MAX_PAGE_CHARS) * CHAR_STEPS;
    this.meter.spendSteps(SEEK_STEPS + read + Math.floor(chars / SKIPPED_CHARS));
  }
}
