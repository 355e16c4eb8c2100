import type { QueuedBatch } from './group/encoder.ts';
import type { HardState } from './layout.ts';
import type { AppendBatch } from './log-types.ts';
import { totalBytes } from './pieces.ts';

const NO_PIECES: readonly Uint8Array[] = [];

/**
 * Adapts the waiting batches to a log that ends with entry `last`. It may end before the first of
 * them begins, if a later one truncates the gap: the batches before that one lose their entries and
 * keep only their hard state.
 */
export function withoutOvertaken(
  queue: readonly QueuedBatch[],
  last: number,
  chain: number,
): QueuedBatch[] {
  const reached = queue.findIndex(
    (batch) => batch.first === last + 1 || (batch.truncates && batch.first <= last),
  );
  const overtaken = reached < 0 ? queue.length : reached;
  return queue.map((batch, i) => {
    if (i >= overtaken) return batch;
    const { hardState, done } = batch;
    const nothing = { count: 0, truncates: false, pieces: NO_PIECES, bytes: 0 };
    return { hardState, first: last + 1, chain, ...nothing, done };
  });
}

/** Last entry of a log that ends with `batch`, not counting those that waiting batches truncate. */
export function lastEntry(batch: QueuedBatch, waiting: readonly QueuedBatch[]): number {
  let last = batch.first + batch.count - 1;
  for (const { truncates, first } of waiting) if (truncates) last = Math.min(last, first - 1);
  return last;
}

/** State of the log that a new batch must follow. */
export interface BatchPlace {
  readonly hardState: HardState;
  readonly last: number;
  /** Entries up to this index can no longer be truncated. */
  readonly kept: number;
}

/** Why a batch cannot follow the log, or null if it can. Does not check the records. */
export function whyRefused(
  batch: AppendBatch,
  truncates: boolean,
  { hardState: before, last, kept }: BatchPlace,
): string | null {
  const { hardState, truncateFrom, first, count, pieces, bytes } = batch;
  if (hardState.term < before.term) return 'the term decreases';
  const sameTerm = hardState.term === before.term;
  if (sameTerm && before.vote !== 0 && hardState.vote !== before.vote) {
    return 'the vote of a term changes';
  }
  if (truncates && truncateFrom <= kept) {
    return `cannot truncate from ${truncateFrom}: already compacted`;
  }
  const next = truncates ? truncateFrom : last + 1;
  if (count > 0 && first !== next) return `batch from ${first}, expected ${next}`;
  return totalBytes(pieces) === bytes ? null : 'pieces do not have the length given';
}
