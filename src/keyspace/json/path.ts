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
  /** The error for its first part that Redis refuses or reads in another way. See `checkSyntax`. */
  readonly syntaxError?: string | undefined;
  /** The error for its first part that only a read may have, from feature level 5 on. */
  readonly writeError?: string | undefined;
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
/**
 * What may not stand in a name without quotes. Redis's names do have `+`, `-`, `/`, `%`, `^`, `$`, `:` and
 * `~`, so `@.a+1` is a member there too.
 */
const NOT_IN_NAME = /[*,;?\\{}]|[^ -~\x80-\xff]/;
/**
 * In a filter, a name that swallows the rest of an expression is a missing member, for which `!=` holds. This
 * finds a second operand, the `~` operator of Redis 8.10, and in UTF-8 the spaces, dashes, quotes and
 * mathematical signs of Unicode.
 */
const NOT_IN_FILTER_NAME =
  /(?!^)@|~$|\xc2[\xa0\xb1\xb7]|\xc3[\x97\xb7]|\xe2\x80[\x80-\x8b\x90-\x9f\xaf]|\xe2[\x88-\x8b]|\xe3\x80\x80/;
/** A space beside the `$` would make it the first name of a legacy path. */
const SPACED_ROOT = /^(?:[ \t\r\n]+\$(?=[ \t\r\n.[]|$)|\$[ \t\r\n])/;
/** A name or a `*` follows the `$` at once. */
const UNDOTTED_ROOT = /^\$(?:[^ \t\r\n.[\]()<>=!'"|&*]|\*(?=[.[]|$))/;
/** A `\b` whose backslash is not escaped. */
const BACKSPACE = /(?<!\\)(?:\\\\)*\\b/;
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

/** The same, but the dot after the `$` may be left out, as in `$city` and `$*`. */
export function parseRootedPath(text: string): JsonPath {
  return UNDOTTED_ROOT.test(text) ? readPath(text, true) : parsePath(text);
}

function readPath(text: string, isUndotted = false): JsonPath {
  if (text.length > MAX_PATH_BYTES) {
    throw new JsonError(`LIMIT the path has ${text.length} bytes; the limit is ${MAX_PATH_BYTES}`);
  }
  const isLegacy = !isUndotted && !text.startsWith('$.') && !text.startsWith('$[');
  const parser = new PathParser(text);
  const steps = parser.path(isLegacy, isUndotted);
  const { hasOpenBackwardSlice, syntaxError, writeError } = parser;
  return { text, isLegacy, steps, hasOpenBackwardSlice, syntaxError, writeError };
}

/** Whether a path can match no more than one value, whatever the document. */
export function isStatic({ steps }: JsonPath): boolean {
  return steps.every(
    (step) =>
      (step.kind === 'names' && step.names.length === 1) ||
      (step.kind === 'indexes' && step.indexes.length === 1),
  );
}

/** It reads all that any feature level accepts, and notes what later levels refuse. */
class PathParser {
  hasOpenBackwardSlice = false;
  syntaxError: string | undefined = undefined;
  writeError: string | undefined = undefined;
  readonly #text: string;
  #at = 0;
  #nesting = 0;

  constructor(text: string) {
    this.#text = text;
  }

  path(isLegacy: boolean, isUndotted: boolean): Step[] {
    const steps: Step[] = [];
    if (SPACED_ROOT.test(this.#text)) this.#note("'$' without a space beside it", 0);
    if (!isLegacy) this.#at = 1;
    if ((isLegacy || isUndotted) && !this.#sees('.') && !this.#sees('['))
      steps.push(this.#dotted());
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
        if (this.#sees('[')) continue;
        if (this.#at < this.#text.length) steps.push(this.#dotted());
        else this.writeError ??= this.#message("a name, '*' or '[' after '..' in a write");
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
    if (!isPlain) this.#checkName(name);
    return { kind: 'names', names: [isPlain ? `"${name}"` : this.#compact(quote(name))] };
  }

  #checkName(name: string): void {
    const found = NOT_IN_NAME.exec(name) ?? (this.#nesting > 0 && NOT_IN_FILTER_NAME.exec(name));
    if (!found) return;
    this.#note(
      'the end of the name. Write a name with this character in quotes, as ["name"]',
      this.#at - name.length + found.index,
    );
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
    if (step < 0) this.writeError ??= this.#message('a positive step in a write');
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

  #nested(isNegated = false): Condition {
    if (++this.#nesting > MAX_NESTING) {
      throw new JsonError(`LIMIT the filters of the path are nested more than ${MAX_NESTING} deep`);
    }
    const condition = this.#term(isNegated);
    this.#nesting--;
    return condition;
  }

  #term(isNegated: boolean): Condition {
    if (this.#takes('!')) return { kind: 'not', part: this.#nested(true) };
    if (this.#takes('(')) {
      const condition = this.#or();
      this.#demand(')');
      return condition;
    }
    const start = this.#at;
    const left = this.#operand();
    const operator = this.#match(OPERATOR) as Operator | undefined;
    if (operator === undefined) {
      if (typeof left === 'string') throw this.#expected('a comparison');
      return { kind: 'exists', query: left };
    }
    if (isNegated) this.#note("parentheses around the comparison after '!'", start);
    if (operator === '=~' && typeof left === 'string') this.#note("a path before '=~'", start);
    const right = operator === '=~' ? this.#pattern() : this.#operand();
    return { kind: 'compare', operator, left, right };
  }

  /** In a string `\b` is a backspace, and in a regular expression the edge of a word. */
  #pattern(): Operand {
    const start = this.#at;
    const pattern = this.#operand();
    if (typeof pattern === 'string' && BACKSPACE.test(this.#text.slice(start, this.#at)))
      this.#note('\\\\b for the edge of a word, or \\x08 for a backspace', start);
    return pattern;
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

  #note(expected: string, at: number): void {
    this.syntaxError ??= this.#message(expected, at);
  }

  #expected(what: string): JsonError {
    return new JsonError(this.#message(what));
  }

  #message(expected: string, at: number = this.#at): string {
    const where = `on position ${at + 1} of the path '${excerpt(this.#text)}'`;
    return `SYNTAXERR Error occurred ${where}: expected ${expected}`;
  }
}
