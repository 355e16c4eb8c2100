import { excerpt, JsonError } from './error.ts';
import { UNMETERED } from './meter.ts';
import { parseJson } from './parse.ts';
import { quote } from './values.ts';

export interface JsonPath {
  readonly text: string;
  /** It does not begin with `$`. Commands then answer with one value, and not with a list. */
  readonly isLegacy: boolean;
  /** None: the root. */
  readonly steps: readonly Step[];
  /** Some slice, perhaps in a filter, has a negative step and lacks a bound. See `checkPath`. */
  readonly hasOpenBackwardSlice?: boolean;
}

/** Leads from one node to others. Names and literals are compact JSON. */
export type Step =
  | { readonly kind: 'names'; readonly names: readonly string[] }
  | { readonly kind: 'indexes'; readonly indexes: readonly number[] }
  | Slice
  | { readonly kind: 'children' }
  /** A container, and all containers inside it. */
  | { readonly kind: 'descend' }
  | { readonly kind: 'filter'; readonly condition: Condition };

export interface Slice {
  readonly kind: 'slice';
  readonly start: number;
  readonly end: number;
  readonly step: number;
}

export type Condition =
  | { readonly kind: 'and' | 'or'; readonly parts: readonly Condition[] }
  | { readonly kind: 'not'; readonly part: Condition }
  | { readonly kind: 'exists'; readonly query: Query }
  | {
      readonly kind: 'compare';
      readonly operator: Operator;
      readonly left: Operand;
      readonly right: Operand;
    };

/** A path inside a filter, from the tested node (`@`) or from the root (`$`). */
export interface Query {
  readonly isRelative: boolean;
  readonly steps: readonly Step[];
}

export type Operand = Query | string;
export type Operator = '==' | '!=' | '<' | '<=' | '>' | '>=' | '=~';

const MAX_PATH_BYTES: number = 128 * 1024;
/** Of filters and parentheses. */
const MAX_NESTING = 64;
/** Beyond the end of any array. */
const FAR: number = 2 ** 30;

const NAME = /[^ \t\r\n.[\]()<>=!'"|&*][^ \t\r\n.[\]()<>=!'"|&]*/y;
const INTEGER = /[+-]?\d+/y;
const LITERAL = /true|false|null|[+-]?\d+(?:\.\d+)?(?:[eE][+-]?\d+)?/y;
const OPERATOR = /==|!=|<=|>=|=~|<|>/y;
const ESCAPE_OR_RAW = /\\(?:u[0-9a-fA-F]{4}|["'\\/bfnrt])?|[^ !#-\xff]/g;

const DOLLAR: JsonPath = { text: '$', isLegacy: false, steps: [] };
/** What a command takes if it is given no path. */
export const LEGACY_ROOT: JsonPath = { text: '.', isLegacy: true, steps: [] };

/** Programs use the same few paths again and again. */
const recent: Map<string, JsonPath> = new Map();
const MAX_RECENT_PATHS = 512;
const MAX_RECENT_CHARS = 128;

/** Reads a JSONPath or a legacy path. Throws {@link JsonError}. */
export function parsePath(text: string): JsonPath {
  if (text === '$') return DOLLAR;
  if (text === '.') return LEGACY_ROOT;
  if (text.length > MAX_RECENT_CHARS) return readPath(text);
  let path = recent.get(text);
  if (path === undefined) {
    path = readPath(text);
    if (recent.size === MAX_RECENT_PATHS) recent.clear();
    recent.set(text, path);
  }
  return path;
}

function readPath(text: string): JsonPath {
  if (text.length > MAX_PATH_BYTES) {
    throw new JsonError(`LIMIT the path has ${text.length} bytes; the limit is ${MAX_PATH_BYTES}`);
  }
  const isLegacy = !text.startsWith('$.') && !text.startsWith('$[');
  const parser = new PathParser(text);
  const steps = parser.path(isLegacy);
  return { text, isLegacy, steps, hasOpenBackwardSlice: parser.hasOpenBackwardSlice };
}

/** Whether a path can match no more than one value, whatever the document. */
export function isStatic({ steps }: JsonPath): boolean {
  return steps.every(
    (step) =>
      (step.kind === 'names' && step.names.length === 1) ||
      (step.kind === 'indexes' && step.indexes.length === 1),
  );
}

class PathParser {
  hasOpenBackwardSlice = false;
  readonly #text: string;
  #at = 0;
  #nesting = 0;

  constructor(text: string) {
    this.#text = text;
  }

  path(isLegacy: boolean): Step[] {
    const steps: Step[] = [];
    if (!isLegacy) this.#at = 1;
    else if (!this.#sees('.') && !this.#sees('[')) steps.push(this.#dotted());
    this.#steps(steps);
    if (this.#at < this.#text.length) throw this.#expected("'.' or '['");
    return steps;
  }

  #steps(steps: Step[]): Step[] {
    for (;;) {
      if (this.#takes('[')) {
        steps.push(this.#bracketed());
        this.#demand(']');
      } else if (this.#takes('..')) {
        steps.push({ kind: 'descend' });
        if (!this.#sees('[') && this.#at < this.#text.length) steps.push(this.#dotted());
      } else if (this.#takes('.')) {
        if (!this.#sees('[')) steps.push(this.#dotted());
      } else return steps;
    }
  }

  #dotted(): Step {
    if (this.#takes('*')) return { kind: 'children' };
    const name = this.#match(NAME);
    if (name === undefined) throw this.#expected('a name');
    const isPlain = !/[^\w-]/.test(name);
    return { kind: 'names', names: [isPlain ? `"${name}"` : this.#compact(quote(name))] };
  }

  #bracketed(): Step {
    if (this.#takes('*')) return { kind: 'children' };
    if (this.#takes('?')) return { kind: 'filter', condition: this.#or() };
    if (this.#seesString()) return { kind: 'names', names: this.#list(',', () => this.#string()) };
    const before = this.#at;
    const start = this.#integer();
    if (!this.#takes(':')) {
      this.#at = before;
      return { kind: 'indexes', indexes: this.#list(',', () => this.#index()) };
    }
    const end = this.#integer();
    const step = (this.#takes(':') ? this.#integer() : undefined) ?? 1;
    if (step === 0) throw this.#expected('a step other than 0');
    if (step < 0 && (start === undefined || end === undefined)) this.hasOpenBackwardSlice = true;
    return { kind: 'slice', start: start ?? 0, end: end ?? FAR, step };
  }

  #or(): Condition {
    const parts = this.#list('||', () => this.#and());
    return parts.length === 1 ? (parts[0] as Condition) : { kind: 'or', parts };
  }

  #and(): Condition {
    const parts = this.#list('&&', () => this.#nested());
    return parts.length === 1 ? (parts[0] as Condition) : { kind: 'and', parts };
  }

  #nested(): Condition {
    if (++this.#nesting > MAX_NESTING) {
      throw new JsonError(`LIMIT the filters of the path are nested more than ${MAX_NESTING} deep`);
    }
    const condition = this.#term();
    this.#nesting--;
    return condition;
  }

  #term(): Condition {
    if (this.#takes('!')) return { kind: 'not', part: this.#nested() };
    if (this.#takes('(')) {
      const condition = this.#or();
      this.#demand(')');
      return condition;
    }
    const left = this.#operand();
    const operator = this.#match(OPERATOR) as Operator | undefined;
    if (operator !== undefined) return { kind: 'compare', operator, left, right: this.#operand() };
    if (typeof left === 'string') throw this.#expected('a comparison');
    return { kind: 'exists', query: left };
  }

  #operand(): Operand {
    const isRelative = this.#takes('@');
    if (isRelative || this.#takes('$')) return { isRelative, steps: this.#steps([]) };
    if (this.#seesString()) return this.#string();
    const literal = this.#match(LITERAL);
    if (literal === undefined) throw this.#expected("'@', '$' or a value");
    return literal;
  }

  /** In single or double quotes. A backslash that begins no escape stands for itself, as in `"\d"`. */
  #string(): string {
    if (!this.#seesString()) throw this.#expected('a name in quotes');
    const text = this.#text;
    const start = this.#at++;
    while (text[this.#at] !== text[start]) {
      if (this.#at >= text.length) throw this.#expected('a closing quote');
      this.#at += text[this.#at] === '\\' ? 2 : 1;
    }
    const content = text.slice(start + 1, this.#at++).replace(ESCAPE_OR_RAW, (found) => {
      if (found.length === 1) return quote(found).slice(1, -1);
      return found === "\\'" ? "'" : found;
    });
    return this.#compact(`"${content}"`);
  }

  /** A name can become a part of a document, so it is checked like one. */
  #compact(string: string): string {
    try {
      return parseJson(string, 0, UNMETERED).text;
    } catch (error) {
      throw error instanceof JsonError ? this.#expected('valid Unicode') : error;
    }
  }

  #index(): number {
    const index = this.#integer();
    if (index === undefined) throw this.#expected("an index, a name in quotes, '*' or '?'");
    return index;
  }

  #integer(): number | undefined {
    const digits = this.#match(INTEGER);
    return digits === undefined ? undefined : Math.max(-FAR, Math.min(Number(digits), FAR)) | 0;
  }

  #list<T>(separator: string, item: () => T): T[] {
    const items = [item()];
    while (this.#takes(separator)) items.push(item());
    return items;
  }

  #match(pattern: RegExp): string | undefined {
    this.#skipSpaces();
    pattern.lastIndex = this.#at;
    const found = pattern.exec(this.#text)?.[0];
    this.#at += found?.length ?? 0;
    return found;
  }

  #seesString(): boolean {
    return this.#sees('"') || this.#sees("'");
  }

  #sees(token: string): boolean {
    this.#skipSpaces();
    return this.#text.startsWith(token, this.#at);
  }

  #takes(token: string): boolean {
    if (!this.#sees(token)) return false;
    this.#at += token.length;
    return true;
  }

  #demand(token: string): void {
    if (!this.#takes(token)) throw this.#expected(`'${token}'`);
  }

  #skipSpaces(): void {
    const text = this.#text;
    while (this.#at < text.length && ' \t\r\n'.includes(text.charAt(this.#at))) this.#at++;
  }

  #expected(what: string): JsonError {
    const where = `on position ${this.#at + 1} of the path '${excerpt(this.#text)}'`;
    return new JsonError(`SYNTAXERR Error occurred ${where}: expected ${what}`);
  }
}
