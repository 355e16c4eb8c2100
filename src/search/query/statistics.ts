/** What scores need to know of all documents. Those of several groups add up. */
export interface Statistics {
  readonly documents: number;
  /** The sum of their lengths. */
  readonly length: number;
  /**
   * For each word or tag of the query, in its order: the terms that it stands for, each with the number of
   * documents that have it, in the order of their texts.
   */
  readonly terms: readonly (readonly TermCount[])[];
}

export type TermCount = readonly [term: string, documents: number];

export function sumOfStatistics(all: readonly Statistics[]): Statistics {
  const sums: Map<string, number>[] = [];
  let documents = 0;
  let length = 0;
  for (const one of all) {
    documents += one.documents;
    length += one.length;
    for (const [i, counts] of one.terms.entries()) {
      const sum = sums[i] ?? new Map<string, number>();
      sums[i] = sum;
      for (const [term, count] of counts) sum.set(term, (sum.get(term) ?? 0) + count);
    }
  }
  const terms = sums.map((sum) => [...sum].sort(([a], [b]) => (a < b ? -1 : 1)));
  return { documents, length, terms };
}
