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

/** The first aspect in which the replies differ, and a key that shows it. */
export function firstDifference(words, ours, theirs): { aspect: Aspect; key?: string } | null {
  if (!Array.isArray(ours) || !Array.isArray(theirs))
    return Array.isArray(ours) === Array.isArray(theirs) ? null : { aspect: 'error' };
  const [a, b] = [hitsIn(ours), hitsIn(theirs)];
  const [inA, inB] = [a, b].map((hits) => new Map(hits.map((hit) => [hit.key, hit])));
  const tests: [Aspect, (hit: Hit, i: number) => boolean][] = [
    ['matches', ({ key }) => !inA.has(key) || !inB.has(key)],
    ['scores', ({ key }) => !isNear(inA.get(key).score, inB.get(key).score)],
    ['fields', ({ key }) => inA.get(key).fields !== inB.get(key).fields],
  ];
  for (const [aspect, differs] of tests) {
    const hit = [...a, ...b].find(differs);
    if (hit !== undefined) return { aspect, key: hit.key };
  }
  // Scores that differ by rounding may change places, unless they are equal on both sides.
  const isRounding = (x: Hit, y: Hit) =>
    !words.includes('SORTBY') &&
    isNear(x.score, inA.get(y.key).score) &&
    a.some(({ key, score }) => isNear(score, x.score) && (score !== x.score || inB.get(key).score !== y.score));
  const moved = a.find((hit, i) => hit.key !== b[i].key && !isRounding(hit, b[i]));
  if (moved !== undefined) return { aspect: 'order', key: moved.key };
  return ours[0] === theirs[0] ? null : { aspect: 'matches' };
}

/** Undefined: no known reason explains it. */
export function reasonFor(aspect: Aspect, words: string[], ours, theirs): string | undefined {
  const query = words[2];
  if (aspect === 'error' && Array.isArray(ours) && /^Syntax error/.test(theirs.error))
    return 'a syntax error only in Redis';
  if (aspect === 'order' && query.includes('KNN') && !words.includes('SORTBY'))
    return 'KNN without SORTBY comes by distance';
  return undefined;
}
