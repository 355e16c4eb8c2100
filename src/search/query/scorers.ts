/** The formulas of Redis's scorers. Where it computes with floats of 32 bits, so do these. */

import { binaryExponent, exponential, logarithm } from '../text/logarithm.ts';

/** What scores depend on in all documents together. */
export interface Corpus {
  readonly documents: number;
  readonly averageLength: number;
}

export interface Scorer {
  /** How much a term counts that so many documents have. */
  rarity(corpus: Corpus, documents: number): number;
  /** The score of one term in a document of this length. */
  term(corpus: Corpus, rarity: number, frequency: number, length: number): number;
  /** Whether a range or a circle counts like a term with a rarity of 1, as `*` always does. */
  readonly countsRanges: boolean;
  /** A union has the best score of its parts, and not their sum. */
  readonly takesBest?: boolean;
  /** What a document's sum is divided by, besides the spread of its words. Absent: by neither. */
  readonly divisor?: 'one' | 'length' | 'highest frequency';
  /** Whether it is 0 for all documents of an index without words. */
  readonly needsWords: boolean;
}

const K1: number = Math.fround(1.2);
const K1_PLUS_1: number = Math.fround(K1 + 1);

function coarseRarity({ documents: all }: Corpus, documents: number): number {
  return binaryExponent(1 + (all + 1) / (documents || 1));
}

const BM25STD: Scorer = {
  rarity({ documents: all }, documents) {
    const odds = Math.fround(Math.max(all - documents, 0) + 0.5) / Math.fround(documents + 0.5);
    return logarithm(Math.fround(1 + Math.fround(odds)));
  },
  term({ averageLength }, rarity, frequency, length) {
    const saturation = K1 * (0.25 + Math.fround(0.75 * length) / averageLength);
    return (rarity * frequency * K1_PLUS_1) / (frequency + saturation);
  },
  countsRanges: false,
  needsWords: true,
};

const TFIDF: Scorer = {
  rarity: coarseRarity,
  term: (_corpus, rarity, frequency) => frequency * rarity,
  countsRanges: true,
  divisor: 'highest frequency',
  needsWords: true,
};

const BY_FREQUENCY: Scorer = {
  rarity: () => 1,
  term: (_corpus, _rarity, frequency) => frequency,
  countsRanges: true,
  takesBest: true,
  needsWords: false,
};

export type ScorerName =
  | 'BM25STD'
  | 'BM25STD.TANH'
  | 'BM25'
  | 'TFIDF'
  | 'TFIDF.DOCNORM'
  | 'DISMAX'
  | 'DOCSCORE';

/** DOCSCORE looks at no term. */
export const SCORERS: Readonly<Record<ScorerName, Scorer | null>> = {
  BM25STD,
  'BM25STD.TANH': BM25STD,
  BM25: {
    rarity: coarseRarity,
    term: ({ averageLength }, rarity, frequency) =>
      (rarity * frequency) / (frequency + K1 * (0.5 + 0.5 * averageLength)),
    countsRanges: true,
    divisor: 'one',
    needsWords: false,
  },
  TFIDF,
  'TFIDF.DOCNORM': { ...TFIDF, divisor: 'length' },
  DISMAX: BY_FREQUENCY,
  DOCSCORE: null,
};

export function isScorer(name: string): name is ScorerName {
  return Object.hasOwn(SCORERS, name);
}

export function hyperbolicTangent(x: number): number {
  return 1 - 2 / (exponential(2 * x) + 1);
}
