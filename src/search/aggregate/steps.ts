/** Reads the steps that FT.AGGREGATE and FT.HYBRID share. Their properties are resolved by the plan. */

import { excerpt, refuse } from '../errors.ts';
import { badArguments, Words } from '../words.ts';
import { type Expression, parseExpression } from './expression/parser.ts';

export const MAX_STEPS = 256;
/** The bytes of all names and expressions in the steps, with a few more for each. */
const MAX_STEP_BYTES: number = 256 * 1024;
const WORD_BYTES = 16;
const MAX_SORT_KEYS = 8;
const MAX_OFFSET = 1_000_000;
const MAX_LIMIT = 0x8000_0000;

export interface ReduceSyntax {
  readonly name: string;
  readonly args: readonly string[];
  readonly alias: string;
}

/** SORTBY and LIMIT. As in Redis, all that no GROUPBY separates form one step, at the place of the first. */
export interface ArrangeSyntax {
  readonly kind: 'arrange';
  keys: readonly { readonly name: string; direction: number }[] | null;
  offset: number;
  /** 0: none is given. */
  limit: number;
}

export type StepSyntax =
  | { readonly kind: 'load'; readonly fields: readonly (readonly [source: string, name: string])[] }
  | { readonly kind: 'load-all' }
  | { readonly kind: 'apply'; readonly expression: Expression; readonly name: string }
  | { readonly kind: 'filter'; readonly expression: Expression }
  | {
      readonly kind: 'group';
      readonly names: readonly string[];
      readonly reducers: readonly ReduceSyntax[];
    }
  | ArrangeSyntax;

export class Steps {
  readonly list: StepSyntax[] = [];
  /** `LIMIT 0 0` asks for the count alone. */
  isCountOnly = false;
  #bytes = 0;

  /** Returns false if `option`, which is in upper case, begins no step. */
  read(option: string, words: Words): boolean {
    if (option === 'LIMIT') this.#readLimit(words);
    else if (option === 'SORTBY') this.#readSort(words);
    else if (option === 'LOAD') this.#add(this.#readLoad(words));
    else if (option === 'GROUPBY') this.#add(this.#readGroup(words));
    else if (option === 'APPLY' || option === 'FILTER')
      this.#add(this.#readExpression(option, words));
    else return false;
    return true;
  }

  /** Returns the step that a further SORTBY or LIMIT belongs to, and adds it if there is none. */
  arrangement(): ArrangeSyntax {
    const last = this.list.findLast(({ kind }) => kind === 'arrange' || kind === 'group');
    if (last?.kind === 'arrange') return last;
    return this.#add({ kind: 'arrange', keys: null, offset: 0, limit: 0 });
  }

  /** The size of the steps, on which the work of planning them depends. */
  get bytes(): number {
    return this.#bytes;
  }

  #add<Step extends StepSyntax>(step: Step): Step {
    if (this.list.push(step) > MAX_STEPS)
      refuse(`ERR an aggregation is limited to ${MAX_STEPS} steps`);
    return step;
  }

  #counted(word: string): string {
    this.#bytes += WORD_BYTES + word.length;
    if (this.#bytes > MAX_STEP_BYTES)
      refuse(`ERR the steps of an aggregation are limited to ${MAX_STEP_BYTES} bytes`);
    return word;
  }

  #list(what: string, words: Words): string[] {
    return words.list(what).map((word) => this.#counted(word));
  }

  #readLimit(words: Words): void {
    if (words.left < 2) refuse('LIMIT requires two arguments');
    const [offset = 0, limit = 0] = words
      .take('LIMIT', 2)
      .map((word) =>
        /^\d+$/.test(word) ? Number(word) : refuse('LIMIT needs two numeric arguments'),
      );
    if (limit === 0 && offset > 0) refuse('The `offset` of the LIMIT must be 0 when `num` is 0');
    if (limit > MAX_LIMIT) refuse(`LIMIT exceeds maximum of ${MAX_LIMIT}`);
    if (offset > MAX_OFFSET) refuse(`OFFSET exceeds maximum of ${MAX_OFFSET}`);
    this.isCountOnly ||= limit === 0;
    Object.assign(this.arrangement(), { offset, limit });
  }

  #readSort(words: Words): void {
    const step = this.arrangement();
    if (step.keys !== null)
      refuse('Multiple SORTBY steps are not allowed. Sort multiple fields in a single step');
    const keys: { name: string; direction: number }[] = [];
    for (const word of this.#list('SORTBY', words)) {
      const last = keys.at(-1);
      if (word[0] === '@') keys.push({ name: word.slice(1), direction: 1 });
      else if (!/^(ASC|DESC)$/i.test(word))
        refuse(`MISSING ASC or DESC after sort field (${excerpt(word)})`);
      else if (last !== undefined) last.direction = word.toUpperCase() === 'ASC' ? 1 : -1;
      if (keys.length > MAX_SORT_KEYS) refuse(`Cannot sort by more than ${MAX_SORT_KEYS} fields`);
    }
    step.keys = keys;
    if (words.option('MAX')) step.limit = words.integer('MAX');
  }

  #readLoad(outer: Words): StepSyntax {
    if (outer.option('*')) return { kind: 'load-all' };
    const count = outer.next('LOAD');
    if (!/^\d+$/.test(count)) badArguments('LOAD', 'Expected number of fields or `*`');
    const words = new Words(outer.take('LOAD', Number(count)).map((word) => this.#counted(word)));
    const fields: [string, string][] = [];
    while (words.left > 0) {
      const source = words.next('LOAD').replace(/^@/, '');
      const isRenamed = words.option('AS') !== undefined;
      if (isRenamed && words.left === 0)
        refuse('LOAD path AS name - must be accompanied with NAME');
      if (isRenamed && words.option('AS')) refuse('Alias for LOAD cannot be `AS`');
      fields.push([source, isRenamed ? words.next('AS') : source]);
    }
    return { kind: 'load', fields };
  }

  #readGroup(words: Words): StepSyntax {
    const names = this.#list('GROUPBY', words).map((word) => {
      if (word[0] === '@') return word.slice(1);
      const name = excerpt(word);
      return badArguments('GROUPBY', `Unknown property \`${name}\`. Did you mean \`@${name}\`?`);
    });
    const reducers: ReduceSyntax[] = [];
    while (words.option('REDUCE')) {
      const name = this.#counted(words.next('REDUCE'));
      const args = this.#list(name, words);
      const alias = words.option('AS') ? this.#counted(words.next('AS')) : impliedAlias(name, args);
      reducers.push({ name, args, alias });
    }
    return { kind: 'group', names, reducers };
  }

  #readExpression(option: 'APPLY' | 'FILTER', words: Words): StepSyntax {
    const text = this.#counted(words.next('APPLY/FILTER'));
    const expression = parseExpression(text);
    if (option === 'FILTER') return { kind: 'filter', expression };
    if (!words.option('AS')) return { kind: 'apply', expression, name: text };
    if (words.left === 0) refuse('AS needs argument');
    return { kind: 'apply', expression, name: this.#counted(words.next('AS')) };
  }
}

/** Programs read a result without AS by this name. */
function impliedAlias(name: string, args: readonly string[]): string {
  const written = name + args.map((word) => word.replace(/^@+/, '')).join(',');
  return `__generated_alias${written.replace(/[A-Z]+/g, (letters) => letters.toLowerCase())}`;
}
