/** Merges the best documents of a text query and of a vector query into one ranking. */

import { byPosition, type Row } from '../aggregate/row.ts';
import type { RowMeter } from '../aggregate/row-meter.ts';
import { numberOf, order } from '../aggregate/values.ts';
import type { VectorShape } from '../vectors.ts';
import type { HybridRequest } from './request.ts';

/** The slots of a row that hold what the queries and their fusion say about its document. */
export interface ScoreSlots {
  readonly text: number;
  readonly distance: number;
  /** The distance as a score, which is higher for a nearer vector. */
  readonly vector: number;
  readonly combined: number;
}

/** The rows of both queries, in any order. Each group adds its own best ones. */
export interface Candidates {
  readonly text: Row[];
  readonly vector: Row[];
}

/** With IP, Redis's score rises with the distance. Programs have tuned their weights to that. */
function vectorScore(distance: number, metric: VectorShape['metric']): number {
  if (metric === 'L2') return 1 / (1 + distance);
  return metric === 'IP' ? (1 + distance) / 2 : (1 + (1 - distance)) / 2;
}

/** Returns a row for each document, the best first. Their versions are their ranks, which so break ties. */
export function fuse(
  { fusion, window, vectorWindow }: HybridRequest,
  candidates: Candidates,
  { slots, metric }: { readonly slots: ScoreSlots; readonly metric: VectorShape['metric'] },
  { budget }: RowMeter,
): Row[] {
  const count = candidates.text.length + candidates.vector.length;
  budget.put(count);
  budget.sort(2 * count);
  const at = (row: Row, slot: number): number => numberOf(row.cells[slot]) ?? 0;
  const descending = (slot: number) => (a: Row, b: Row) =>
    order(at(b, slot), at(a, slot)) || byPosition(a, b);
  // Among equally near vectors the one written first wins, as it does in each group.
  const nearer = (a: Row, b: Row): number =>
    order(at(a, slots.distance), at(b, slots.distance)) || byPosition(a, b);
  const share = (rank: number, weight: 'alpha' | 'beta', score: number): number =>
    fusion.method === 'RRF' ? 1 / (fusion.constant + rank + 1) : fusion[weight] * score;

  const fused = new Map<string, Row>();
  for (const [rank, row] of candidates.text
    .sort(descending(slots.text))
    .slice(0, window)
    .entries()) {
    row.cells[slots.combined] = share(rank, 'alpha', at(row, slots.text));
    fused.set(row.key, row);
  }
  for (const [rank, near] of candidates.vector.sort(nearer).slice(0, vectorWindow).entries()) {
    const row = fused.get(near.key) ?? near;
    const score = vectorScore(at(near, slots.distance), metric);
    row.cells[slots.vector] = score;
    row.cells[slots.combined] = at(row, slots.combined) + share(rank, 'beta', score);
    fused.set(row.key, row);
  }
  return [...fused.values()]
    .sort(descending(slots.combined))
    .map((row, version) => ({ ...row, version }));
}
