/** Compares two replies to FT.SEARCH, and names the differences from RediSearch 8.0 that are intended. */

/** Redis computes some factors with floats of 32 bits. */
const TOLERANCE = 1e-9;

interface Hit {
  readonly key: string;
  readonly score: number;
  readonly fields: string;
}

export type Aspect = 'error' | 'matches' | 'scores' | 'fields' | 'order';

function hitsIn(reply): Hit[] {
  return Array.from({ length: (reply.length - 1) / 3 }, (_, i) => ({
    key: reply[3 * i + 1],
    score: Number(reply[3 * i + 2]),
    fields: JSON.stringify(reply[3 * i + 3]),
  }));
}

function isNear(a: number, b: number): boolean {
  return Math.abs(a - b) <= TOLERANCE * Math.max(Math.abs(a), Math.abs(b));
}

export interface Difference {
  readonly aspect: Aspect;
  /** The keys that show it. */
  readonly keys: string[];
}

/** A word with an escaped separator is marked whole here, and up to the separator in Redis. */
function withoutEscapedMarks(fields: string): string {
  return fields.replace(/[^ ",.]*\\[^ ",.]*/g, (word) => word.replace(/<\/?b>/g, ''));
}

/** The first aspect in which the replies differ, with the keys that differ in any. */
export function differenceOf(words, ours, theirs): Difference | null {
  if (!Array.isArray(ours) || !Array.isArray(theirs))
    return Array.isArray(ours) === Array.isArray(theirs) ? null : { aspect: 'error', keys: [] };
  const [a, b] = [hitsIn(ours), hitsIn(theirs)];
  const [inA, inB] = [a, b].map((hits) => new Map(hits.map((hit) => [hit.key, hit])));
  const aspectOf = (key: string): Aspect | undefined => {
    const [x, y] = [inA.get(key), inB.get(key)];
    if (x === undefined || y === undefined) return 'matches';
    if (!isNear(x.score, y.score)) return 'scores';
    return withoutEscapedMarks(x.fields) === withoutEscapedMarks(y.fields) ? undefined : 'fields';
  };
  const keys = [...new Set([...inA.keys(), ...inB.keys()])].filter(aspectOf);
  const aspect = (['matches', 'scores', 'fields'] as const).find((one) =>
    keys.map(aspectOf).includes(one),
  );
  if (aspect !== undefined) return { aspect, keys };
  // Scores that differ by rounding may change places.
  const isRounding = ({ score }: Hit, other: Hit) =>
    !words.includes('SORTBY') &&
    isNear(score, other.score) &&
    [a, b].some(
      (hits) => new Set(hits.map((hit) => hit.score).filter((x) => isNear(x, score))).size > 1,
    );
  const moved = a.find((hit, i) => hit.key !== b[i].key && !isRounding(hit, b[i]));
  if (moved !== undefined) return { aspect: 'order', keys: [moved.key] };
  return ours[0] === theirs[0] ? null : { aspect: 'matches', keys: [] };
}

/**
 * When Redis skips ahead in a union, such as that of a word and its stem, it keeps only one of the parts that
 * the next document has. So its score, and where its words stand, depend on the documents before it.
 */
export const DEPENDS_ON_NEIGHBOURS =
  'Redis agrees on each document alone, or written in another order';

/** Undefined: no known reason explains it. */
export function reasonFor(
  { aspect }: Difference,
  words: string[],
  ours,
  theirs,
): string | undefined {
  const query = words[2];
  if (
    aspect === 'error' &&
    Array.isArray(ours) &&
    /^(Syntax error|No such parameter)/.test(theirs.error)
  )
    return 'a syntax error only in Redis';
  if (aspect === 'order' && query.includes('KNN') && !words.includes('SORTBY'))
    return 'KNN without SORTBY comes by distance';
  const hasConditions = /[{[]|ismissing|@price/.test(query.replaceAll('=>{', ''));
  const measuresDistances = words.some((word) => /^(TFIDF|BM25$)/.test(word));
  if (aspect === 'scores' && measuresDistances && (hasConditions || query.includes('~')))
    return 'TFIDF and BM25 of Redis measure distances to tags, numbers and optional parts';
  if (query.includes('$slop') && (hasConditions || query.split('$slop').length > 2))
    return 'a slop in Redis takes in tags, numbers or another slop';
  // A document that another part of a union finds only lacks the score of the slop.
  const mayBeMissed = aspect === 'matches' || (aspect === 'scores' && query.includes('|'));
  if (mayBeMissed && /\((\w{3})[^ )]* \1[^ )]*\)=>\{\$slop/i.test(query))
    return 'a slop in Redis can miss two words with one stem';
  if (aspect === 'scores' && /~.*~/.test(query))
    return 'Redis scores an optional part of an optional part that is absent';
  return undefined;
}
