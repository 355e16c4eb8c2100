import { type Excerpt, excerpt } from '../../../../src/features/http/data/excerpts.ts';

export type Plain = string | number | null | readonly Plain[];

/** Returns a reply as the console's connection would have read it. */
export function replyOf(value: Plain): Excerpt {
  if (value === null) return excerpt('nil');
  if (typeof value === 'object') return { ...excerpt('array'), items: value.map(replyOf) };
  return excerpt(typeof value === 'number' ? 'integer' : 'bulk', `${value}`);
}
