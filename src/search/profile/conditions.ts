/** How many documents each condition of a query matches by itself. */

import { unreachable } from '../../base/assert.ts';
import { numberText } from '../aggregate/values.ts';
import type { Filter } from '../query/syntax.ts';
import { isStemmed, patternText, shapeText } from './explain.ts';
import type { RecordedQuery } from './recorder.ts';

/** A node of a tree, in a list where its parts follow it. */
export interface Condition {
  readonly depth: number;
  /** The name of Redis's iterator for it. */
  readonly type: string;
  readonly term: string | null;
  readonly matches: number;
  readonly time: number;
}

/** It matches each condition once more. `isLimited`: a word is one condition with the forms of its stem. */
export function conditionsOf(
  matches: RecordedQuery,
  isLimited: boolean,
  now: () => number,
): Condition[] {
  const { filter: whole, nearest } = matches.query;
  const all: Condition[] = [];
  const add = (depth: number, [type, term]: Label, find: () => Int32Array): void => {
    const start = now();
    all.push({ depth, type, term, matches: find().length, time: now() - start });
  };
  const visit = (filter: Filter, depth: number): void => {
    add(depth, labelOf(filter), () => matches.matcher.matches(filter));
    if ('part' in filter) visit(filter.part, depth + 1);
    else if ('parts' in filter && !(isLimited && isStemmed(filter.parts)))
      for (const part of filter.parts) visit(part, depth + 1);
  };
  if (nearest !== null) add(0, ['VECTOR', null], () => matches.find());
  visit(whole, all.length);
  return all;
}

type Label = readonly [type: string, term: string | null];

function labelOf(filter: Filter): Label {
  switch (filter.kind) {
    case 'all':
      return ['WILDCARD', null];
    case 'and':
      return ['INTERSECT', null];
    case 'or':
      return [filter.parts.length === 0 ? 'EMPTY' : 'UNION', null];
    case 'not':
    case 'optional':
      return [filter.kind.toUpperCase(), null];
    case 'keys':
      return ['ID-LIST', null];
    case 'missing':
      return ['MISSING', filter.field.name];
    case 'terms':
      return ['TAG', filter.patterns.map(patternText).join('|')];
    case 'text':
      return ['TEXT', patternText(filter.pattern)];
    case 'range':
      return ['NUMERIC', `${numberText(filter.range.min)} - ${numberText(filter.range.max)}`];
    case 'circle':
      return ['GEO', shapeText(filter.shape)];
    case 'near':
      return ['VECTOR', null];
    default:
      return unreachable(filter);
  }
}
