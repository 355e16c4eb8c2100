import { parseDouble } from '../resp/numbers.ts';
import { excerpt, refuse } from './errors.ts';

/** Reads the arguments of a command from left to right. `what` names the option in an error. */
export class Words {
  readonly #words: readonly string[];
  #at = 0;

  constructor(words: readonly string[]) {
    this.#words = words;
  }

  get left(): number {
    return this.#words.length - this.#at;
  }

  next(what: string): string {
    return this.#words[this.#at++] ?? badArguments(what, 'a value is missing');
  }

  /** Takes the next word if it is one of these, in any case. */
  option<Name extends string>(...names: readonly Name[]): Name | undefined {
    const word = this.#words[this.#at]?.toUpperCase();
    const found = names.find((name) => name === word);
    if (found !== undefined) this.#at++;
    return found;
  }

  choice<Name extends string>(what: string, names: readonly Name[]): Name {
    return this.option(...names) ?? badArguments(what, `expected one of ${names.join(', ')}`);
  }

  integer(what: string, least = 0, most: number = Number.MAX_SAFE_INTEGER): number {
    const word = this.next(what);
    if (/^\d+$/.test(word) && Number(word) >= least && Number(word) <= most) return Number(word);
    return badArguments(what, `expected an integer from ${least} to ${most}`);
  }

  number(what: string): number {
    return parseDouble(this.next(what)) ?? badArguments(what, 'expected a number');
  }

  take(what: string, count: number): string[] {
    if (count > this.left) badArguments(what, `expected ${count} values`);
    this.#at += count;
    return this.#words.slice(this.#at - count, this.#at);
  }

  /** A count, and as many words. */
  list(what: string, most?: number): string[] {
    return this.take(what, this.integer(what, 0, most));
  }
}

export function badArguments(what: string, why: string): never {
  return refuse(`Bad arguments for ${excerpt(what)}: ${why}`);
}

export function unknownArgument(word: string): never {
  return refuse(`Unknown argument \`${excerpt(word)}\``);
}
