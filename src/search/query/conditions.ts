/** The conditions on one TAG, NUMERIC or GEO field. */

import { type FeatureLevel, FIFTH_LEVEL, NEWEST_LEVEL } from '../../base/feature-level.ts';
import { readCircle, readPosition } from '../../geo/geo-args.ts';
import { Args } from '../../resp/args.ts';
import { isError } from '../../resp/reply.ts';
import { refuse } from '../errors.ts';
import { type Field, tagOf } from '../schema.ts';
import { unescaped } from '../terms.ts';
import { type Token, withoutEscapes } from './lexer.ts';
import { numberIn, type QuerySource } from './source.ts';
import { exactly, type Filter, isExact, type TermPattern } from './syntax.ts';

const MORE_TAGS = /[\s#?&,.!^/]*(?!ismissing\s*\()(\*?[\w\x80-\xff]|-\d)/iy;

export function requireEmptyValues(fields: readonly Field[]): void {
  if (!fields.some(({ flags }) => flags.has('INDEXEMPTY')))
    refuse('Use `INDEXEMPTY` in field creation in order to index and query for empty strings');
}

/** Of a token of the kind `pattern` or `wildcards`, in the case in which it is written. */
export function patternOf(source: QuerySource, token: Token): TermPattern {
  const { stem, text, start, end } = token;
  if (stem !== undefined) {
    const stars = { anyStart: start < stem.start, anyEnd: end > stem.end };
    return { text: withoutEscapes(source.valueOf(stem)), ...stars };
  }
  const named: Token =
    text[0] === '$' ? { ...token, kind: 'parameter', text: text.slice(1) } : token;
  return { ...exactly(source.valueOf(named)), hasWildcards: true };
}

/**
 * The next token is `{`. Redis takes punctuation without an escape for a space, or for an error. Such a tag
 * also matches as it is written here, as does the value of a parameter with a backslash.
 */
export function readTags(source: QuerySource): TermPattern[] {
  const { lexer } = source;
  const patterns: TermPattern[] = [];
  do {
    const from = lexer.take().end;
    const first = lexer.next;
    const written = isQuotedOrNamed(source, from) ? null : literalTag(source, from);
    const regular = regularTag(source, written?.end ?? Number.POSITIVE_INFINITY);
    if (regular !== null) patterns.push(regular);
    const other = written?.tag ?? otherReading(source, from, first, regular);
    if (other !== null && other.text !== regular?.text)
      patterns.push({ ...other, isSecondReading: regular !== null });
    if (written !== null) lexer.seek(written.end);
    source.budget.put(1);
  } while (lexer.next.kind === '|');
  lexer.expect('}');
  if (source.options.dialect === 1) patterns.push(...tagsBehindBrace(source));
  return patterns;
}

/** Whether the tag at this offset begins with quotes or a parameter, and so has no literal reading. */
function isQuotedOrNamed({ lexer, schema }: QuerySource, from: number): boolean {
  if (schema.level >= FIFTH_LEVEL && lexer.next.stem?.kind === 'quoted')
    if (lexer.matchAt(from, /\s*\*["']/y) !== undefined) return true;
  return lexer.matchAt(from, /\s*(w?["']|\*?\$)/y) !== undefined;
}

/** In dialect 1 of Redis, the list goes on over `| word` after its brace. */
function tagsBehindBrace(source: QuerySource): TermPattern[] {
  const { lexer } = source;
  const patterns: TermPattern[] = [];
  while (lexer.next.kind === '|' && lexer.matchAt(lexer.next.end, MORE_TAGS) !== undefined) {
    lexer.take();
    source.budget.put(1);
    const words = wordsBehindBrace(source);
    patterns.push(
      words.length > 0 ? exactly(words.join(' ')) : patternOf(source, lexer.expect('pattern')),
    );
  }
  return patterns;
}

/** A stop word is a tag by itself. It ends a tag of one word, and is left out of a longer one. */
function wordsBehindBrace(source: QuerySource): string[] {
  const { lexer } = source;
  if (source.isStopWord(lexer.next)) return [source.value()];
  const words: string[] = [];
  while (source.seesValue) {
    if (!source.isStopWord(lexer.next)) words.push(withoutEscapes(source.value()));
    else if (words.length === 1) break;
    else lexer.take();
  }
  return words;
}

/** All up to the next `|` or `}`. */
function literalTag({ lexer }: QuerySource, from: number): { tag: TermPattern; end: number } {
  const before = lexer.matchAt(from, /\s*\*/y) ?? '';
  const { text, end } = lexer.textFrom(from + before.length, '{}|*');
  const after = lexer.matchAt(end, /\s*\*/y) ?? '';
  if (text === '') lexer.fail();
  const tag = { text: unescaped(text), anyStart: before !== '', anyEnd: after !== '' };
  return { tag, end: end + after.length };
}

/** A pattern, or words that a space joins, before the offset `limit`. Null: anything else stands there. */
function regularTag(source: QuerySource, limit: number): TermPattern | null {
  const { lexer } = source;
  const words: string[] = [];
  let tag: TermPattern | null = null;
  if (lexer.next.kind === 'pattern' || lexer.next.kind === 'wildcards')
    tag = lexer.next.end > limit ? null : patternOf(source, lexer.take());
  else
    while ((source.seesValue || lexer.next.kind === 'quoted') && lexer.next.end <= limit) {
      // In the middle of a tag, `$` may be a letter.
      if (lexer.next.kind === 'parameter' && !source.options.parameters.has(lexer.next.text))
        if (Number.isFinite(limit)) return null;
      words.push(withoutEscapes(source.value()));
    }
  if (words.length > 0) tag = exactly(words.join(' '));
  return lexer.next.kind === '|' || lexer.next.kind === '}' ? tag : null;
}

/** For a tag that begins with a quote or a parameter. */
function otherReading(
  source: QuerySource,
  from: number,
  first: Token,
  regular: TermPattern | null,
): TermPattern | null {
  const { lexer } = source;
  const quoted = lexer.quotedAt(from + (lexer.matchAt(from, /\s*/y) ?? '').length);
  if (quoted !== null && source.options.dialect === 1) {
    const star = lexer.matchAt(quoted.end, /\*/y) ?? '';
    lexer.seek(quoted.end + star.length);
    return { ...exactly(unescaped(quoted.text)), anyEnd: star !== '' };
  }
  if (regular === null) return lexer.fail();
  const text = first.kind === 'parameter' ? source.valueOf(first) : regular.text;
  return withoutEscapes(text) === regular.text ? { ...regular, text } : null;
}

export function tagFilter(
  field: Field,
  written: readonly TermPattern[],
  level: FeatureLevel = NEWEST_LEVEL,
): Filter {
  if (written.some((tag) => tag.text === '' && isExact(tag))) requireEmptyValues([field]);
  const patterns = written.map((tag) => ({ ...tag, text: tagOf(field, tag.text, level) }));
  return { kind: 'terms', field, patterns };
}

/** A bound that begins with `(` is excluded. */
export function rangeFilter(field: Field, [low = '', high = low]: readonly string[]): Filter {
  const minOpen = low.startsWith('(');
  const maxOpen = high.startsWith('(');
  const min = numberIn(minOpen ? low.slice(1) : low);
  const max = numberIn(maxOpen ? high.slice(1) : high);
  return { kind: 'range', field, range: { min, max, minOpen, maxOpen } };
}

/** Longitude, latitude, radius and unit. */
export function circleFilter(field: Field, words: readonly string[]): Filter {
  const args = Args.of(words);
  const center = readPosition(args, 0);
  const extent = readCircle(args, 2);
  if (isError(center)) return refuse(center.text);
  if (isError(extent)) return refuse(extent.text);
  return { kind: 'circle', field, shape: { center, extent } };
}

/** After `[`: the one or two bounds of a range, or the four words of a circle. */
export function readBrackets(source: QuerySource): string[] {
  const { lexer } = source;
  const words: string[] = [];
  do words.push((lexer.skip('(') ? '(' : '') + source.number());
  while (words.length < 4 && lexer.next.kind !== ']');
  if (words.length === 3) lexer.fail();
  lexer.expect(']');
  return words;
}

/** After an operator such as `>=`. */
export function readComparison(source: QuerySource, field: Field, operator: string): Filter {
  const bound = (operator.endsWith('=') ? '' : '(') + source.number();
  const part = rangeFilter(field, [
    operator[0] === '<' ? '-inf' : bound,
    operator[0] === '>' ? 'inf' : bound,
  ]);
  return operator === '!=' ? { kind: 'not', part } : part;
}
