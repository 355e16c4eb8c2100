/** Finds the terms of a dictionary that fit a pattern. */

import type { Budget } from '../../budget/budget.ts';
import { refuse } from '../errors.ts';
import { NONE } from '../tables/column.ts';
import type { Dictionary } from '../tables/dictionary.ts';
import { retain } from '../tables/id-sets.ts';
import type { TermPattern } from './syntax.ts';

/** Sorts behind every text that begins like the one that it is appended to. */
const BEYOND = '\u0100';
const SEEK_STEPS = 3000;
/** For comparing one character of a term with one of a pattern. */
const CELL_STEPS = 40;
/** A longer fuzzy word or pattern with wildcards is refused. */
const MAX_PATTERN_BYTES = 1024;
/** A character of UTF-8, or any other single byte. */
const CHARACTER = /[\xc0-\xff][\x80-\xbf]{0,3}|./gs;

/** In the order of their texts. */
export function fittingTerms(
  dictionary: Dictionary,
  pattern: TermPattern,
  budget: Budget,
): Int32Array {
  const { text, anyStart, anyEnd, hasWildcards, edits } = pattern;
  budget.put(1);
  if ((edits !== undefined || hasWildcards === true) && text.length > MAX_PATTERN_BYTES)
    refuse(`ERR a fuzzy word or a pattern with wildcards is limited to ${MAX_PATTERN_BYTES} bytes`);
  if (edits !== undefined) return similarTerms(dictionary, text, edits, budget);
  if (hasWildcards === true) return wildcardTerms(dictionary, text, budget);
  if (!anyStart && !anyEnd) {
    const id = dictionary.find(text);
    return id === NONE ? new Int32Array(0) : Int32Array.of(id);
  }
  const ids = dictionary.withPrefix(anyStart ? '' : text);
  budget.answer(ids.length);
  if (!anyStart) return ids;
  return retain(ids, (id) => {
    const term = dictionary.text(id);
    budget.find(1, term.length);
    return anyEnd ? term.includes(text) : term.endsWith(text);
  });
}

function charactersOf(text: string): string[] {
  return /[\xc0-\xff]/.test(text) ? (text.match(CHARACTER) ?? []) : text.split('');
}

/** An escaped `*` or `?` keeps its backslash, which tells it from a wildcard. */
function wildcardTerms(dictionary: Dictionary, glob: string, budget: Budget): Int32Array {
  budget.answer(glob.length);
  const parts = (glob.match(/\\[*?]|\\?([\xc0-\xff][\x80-\xbf]{0,3}|.)/gs) ?? []).map((part) =>
    /^\\[^*?]/s.test(part) ? part.slice(1) : part,
  );
  const wild = parts.findIndex((part) => part === '*' || part === '?');
  const start = parts.slice(0, wild === -1 ? parts.length : wild).map(literalOf);
  const ids = dictionary.withPrefix(start.join(''));
  budget.answer(ids.length);
  return retain(ids, (id) => {
    const term = dictionary.text(id);
    budget.find(1, term.length);
    budget.spendSteps(term.length * CELL_STEPS);
    return fitsWildcards(charactersOf(term), parts, budget);
  });
}

function literalOf(part: string): string {
  return part === '\\*' || part === '\\?' ? part.slice(1) : part;
}

/** After a mismatch, only the last star takes another character. */
function fitsWildcards(term: readonly string[], parts: readonly string[], budget: Budget): boolean {
  let next = 0;
  let afterStar = -1;
  let taken = 0;
  for (let at = 0; at < term.length; ) {
    const part = parts[next];
    budget.spendSteps(CELL_STEPS);
    if (part === '*') {
      afterStar = ++next;
      taken = at;
    } else if (part === '?' || (part !== undefined && literalOf(part) === term[at])) {
      next++;
      at++;
    } else if (afterStar === -1) return false;
    else {
      next = afterStar;
      at = ++taken;
    }
  }
  for (; parts[next] === '*'; next++) budget.spendSteps(CELL_STEPS);
  return next === parts.length;
}

/**
 * By Levenshtein's distance. Neighbours in the dictionary share the rows of their common beginning, and all
 * terms with a beginning that is too far from the word are skipped together.
 */
function similarTerms(
  dictionary: Dictionary,
  word: string,
  edits: number,
  budget: Budget,
): Int32Array {
  budget.answer(word.length);
  const wanted = charactersOf(word);
  const rows: number[][] = [Array.from({ length: wanted.length + 1 }, (_, i) => i)];
  const found: number[] = [];
  let previous: string[] = [];
  dictionary.walk((id) => {
    const text = dictionary.text(id);
    const term = charactersOf(text.slice(0, 4 * (wanted.length + edits + 1)));
    budget.spendSteps(SEEK_STEPS);
    let depth = 0;
    while (depth < rows.length - 1 && term[depth] === previous[depth]) depth++;
    rows.length = depth + 1;
    let isNear = true;
    for (; isNear && depth < term.length; depth++) {
      budget.spendSteps(wanted.length * CELL_STEPS);
      if (depth >= previous.length) budget.spendBytes(8 * wanted.length);
      const row = nextRow(rows[depth] as number[], wanted, term[depth] as string);
      isNear = row.some((distance) => distance <= edits);
      if (isNear) rows.push(row);
    }
    if (isNear && (rows[depth]?.[wanted.length] as number) <= edits) found.push(id);
    previous = term;
    return isNear ? `${text}\0` : nextHopeful(term, rows, wanted, edits);
  });
  return Int32Array.from(found);
}

/**
 * The character of `term` behind the last row is too far. So all edits are used up, and only a character of
 * the word can follow. Returns the first text from which on a term may be near again.
 */
function nextHopeful(
  term: readonly string[],
  rows: readonly (readonly number[])[],
  wanted: readonly string[],
  edits: number,
): string {
  const depth = rows.length - 1;
  let next = BEYOND;
  for (let i = 0; i < wanted.length; i++) {
    const character = wanted[i] as string;
    if (
      (rows[depth]?.[i] as number) <= edits &&
      character > (term[depth] as string) &&
      character < next
    )
      next = character;
  }
  return term.slice(0, depth).join('') + next;
}

function nextRow(above: readonly number[], wanted: readonly string[], character: string): number[] {
  const row = [(above[0] as number) + 1];
  for (let i = 0; i < wanted.length; i++) {
    const replaced = (above[i] as number) + (wanted[i] === character ? 0 : 1);
    row.push(Math.min(replaced, (above[i + 1] as number) + 1, (row[i] as number) + 1));
  }
  return row;
}
