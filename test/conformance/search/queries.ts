/** Random queries for the index of `dataset.ts`. They leave out most parentheses, to try the precedence. */
import type { Prng } from '../../../src/base/prng.ts';
import { blob, pick } from '../../search/model.ts';
import { COLORS, randomWord, STOP_WORDS, TAGS } from './dataset.ts';

const SCORERS = ['BM25STD.TANH', 'TFIDF', 'TFIDF.DOCNORM', 'BM25', 'DISMAX', 'DOCSCORE'];

export interface RandomQuery {
  readonly text: string;
  /** PARAMS and DIALECT. */
  readonly options: string[];
}

class QueryMaker {
  readonly random: Prng;
  readonly dialect: number;
  readonly parameters: string[] = [];

  constructor(random: Prng) {
    this.random = random;
    this.dialect = pick(random, [1, 1, 2, 2, 2, 3]);
  }

  /** The text itself, or now and then a parameter for it. */
  value(text: string, chance = 0.1): string {
    if (this.dialect === 1 || !this.random.chance(chance)) return text;
    const name = `p${this.parameters.length}`;
    this.parameters.push(name, text);
    return `$${name}`;
  }

  /** At least two whole characters of a word. */
  piece(fromEnd = false): string {
    const letters = randomWord(this.random).match(/[\xc0-\xff][\x80-\xbf]*|./g);
    const length = 2 + this.random.below(3);
    if (letters.length < 2 || letters.includes('\\')) return this.piece(fromEnd);
    return (fromEnd ? letters.slice(-length) : letters.slice(0, length)).join('');
  }

  word(): string {
    const { random } = this;
    const word = randomWord(random);
    if (random.chance(0.65)) return this.value(word);
    return pick(random, [
      () => pick(random, STOP_WORDS),
      () => `${this.value(this.piece())}*`,
      () => `${this.piece()}*`,
      () => `*${this.piece(true)}`,
      () => `*${this.piece()}*`,
      () => `%${this.value(word)}%`,
      () => `%%${word}%%`,
      () => `%${word.replace(pick(random, [/(\w)(\w)$/, /(\w)(\w)/]), '$2$1')}%`,
      () => `"${word}"`,
      () => `"${word} ${randomWord(random)}"`,
      () => `"${word} ${randomWord(random)}"`,
      () => `${pick(random, [...'#?&,'])}${word}`,
      () => pick(random, ['-5', 'unknown', 'runn', 'studying', 'RUNNING']),
      () =>
        this.dialect === 1 ? word : `w'${this.piece()}${pick(random, ['*', '?', '*s', '?*'])}'`,
    ])();
  }

  tag(values: readonly string[]): string {
    const tag = pick(this.random, values);
    if (this.random.chance(0.1) && /^\w\w/.test(tag)) return `${tag.slice(0, 2)}*`;
    if (this.dialect > 1 && this.random.chance(0.15)) return `"${tag}"`;
    return this.value(tag.replace(this.random.chance(0.5) ? /\W/g : /[^\w ]/g, '\\$&'));
  }

  condition(): string {
    const { random } = this;
    const low = random.below(20) - 6;
    const open = () => (random.chance(0.2) ? '(' : '');
    const tags = (values) =>
      Array.from({ length: 1 + random.below(2) }, () => this.tag(values)).join(
        pick(random, ['|', ' | ']),
      );
    const newer = [
      () => `@price${pick(random, ['>', '>=', '<', '<=', '==', '!='])}${this.value(`${low}`)}`,
      () => 'ismissing(@color)',
      () => `@vec:[VECTOR_RANGE ${random.below(20)} ${this.value(this.vector(), 1)}]`,
    ];
    return pick(random, [
      () => `@color:{${tags(COLORS)}}`,
      () => `@tags:{${tags(TAGS)}}`,
      () => `@tags:{${tags(TAGS)}}`,
      () => `@price:[${open()}${this.value(`${low}`)} ${open()}${low + 1 + random.below(10)}]`,
      () => `@stock:[${pick(random, ['-inf', '2'])} ${pick(random, ['+inf', 'inf', '6'])}]`,
      () => `@place:[0 0 ${pick(random, [50, 200, 1000])} km]`,
      ...(this.dialect === 1
        ? [() => pick(random, ['@none:{a}', '@none:[1 2]', '@none:run'])]
        : newer),
    ])();
  }

  vector(): string {
    return blob([this.random.float() * 10, this.random.float() * 10]);
  }

  /** A long row of operands, whose meaning only the precedence decides. */
  chain(): string {
    const { random } = this;
    const prefix = () => pick(random, ['', '', '', '', '', '-', '@title:', '@body:']);
    const operand = () => (random.chance(0.75) ? prefix() + this.word() : this.condition());
    const rest = () => pick(random, [' ', '|', '|']) + operand();
    return operand() + Array.from({ length: 2 + random.below(6) }, rest).join('');
  }

  expression(depth: number, isText: boolean): string {
    const { random } = this;
    if (depth === 0 || random.chance(0.2))
      return isText || random.chance(0.6) ? this.word() : this.condition();
    const part = (text = isText) => this.expression(depth - 1, text);
    const field = () => pick(random, ['title', 'body', 'code', 'title|body', 'body|code']);
    return pick(random, [
      () => `${part()} ${part()}`,
      () => `${part()} ${part()}`,
      () => `${part()} | ${part()}`,
      () => `${part()}|${part()}`,
      () => `(${part()})`,
      () => `-${part()}`,
      () => `${part()} ~${part()}`,
      () => (isText ? part() : `@${field()}:${part(true)}`),
      () => (isText ? part() : `@${field()}:(${part(true)})`),
      () => `(${part()})=>{$weight: ${pick(random, [0.5, 3])}}`,
      () =>
        `((${randomWord(random)} ${randomWord(random)})=>{$slop: ${random.below(4)}; $inorder: ${random.chance(0.5)}})`,
    ])();
  }
}

export function randomQuery(random: Prng): RandomQuery {
  const maker = new QueryMaker(random);
  let text = '*';
  if (random.chance(0.15)) text = maker.chain();
  else if (random.chance(0.95)) text = maker.expression(1 + random.below(3), false);
  if (maker.dialect > 1 && random.chance(0.06))
    text = `(${text})=>[KNN ${1 + random.below(10)} @vec ${maker.value(maker.vector(), 1)} AS far]`;
  const { parameters, dialect } = maker;
  const options = parameters.length > 0 ? ['PARAMS', `${parameters.length}`, ...parameters] : [];
  return { text, options: dialect === 1 ? options : [...options, 'DIALECT', `${dialect}`] };
}

/** The options of an FT.SEARCH whose reply has a key, a score and fields for each match. */
export function randomOptions(random: Prng): string[] {
  const options = ['WITHSCORES'];
  const maybe = (chance: number, ...words: string[]) =>
    random.chance(chance) && options.push(...words);
  maybe(0.1, 'SCORER', pick(random, SCORERS));
  maybe(0.08, 'VERBATIM');
  maybe(0.03, 'NOSTOPWORDS');
  maybe(0.03, 'LANGUAGE', 'german');
  maybe(0.04, 'INFIELDS', '1', pick(random, ['title', 'body']));
  maybe(0.1, 'SORTBY', pick(random, ['price', 'stock', 'color']), pick(random, ['ASC', 'DESC']));
  if (!maybe(0.1, 'RETURN', '2', 'title', 'body', 'HIGHLIGHT')) options.push('RETURN', '1', 'note');
  return [...options, 'LIMIT', '0', '10000'];
}
