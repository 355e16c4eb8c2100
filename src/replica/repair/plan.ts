import type { EntryRun } from '../../../raftlog/index.ts';
import { assert } from '../../base/assert.ts';
import { asLogIndex, asTerm } from '../../base/ids.ts';
import type { Position } from '../../raft/setup.ts';

/** Entries of one term. */
export type Span = Omit<EntryRun, 'previousTerm'>;

/** A log, as far as planning needs it. */
export interface OwnLog {
  readonly base: number;
  readonly last: number;
  /** Of an entry from `base` to `last`. */
  readonly termAt: (index: number) => number | undefined;
}

export type Plan =
  | { readonly kind: 'done' }
  /** These come next. They replace the end of the log if it has others there. */
  | { readonly kind: 'fetch'; readonly span: Span }
  /** No copy of this entry is known. */
  | { readonly kind: 'gap'; readonly index: number };

export function holds(run: Span, index: number, term: number): boolean {
  return run.term === term && run.first <= index && index <= run.last;
}

/**
 * How a log gets to `target` with the entries of `runs`, among which some were never committed. Walks back
 * from the target: all entries of a term are from one leader, so only the steps between terms need care.
 * A wrong step is harmless, since the chain of each entry is checked when it arrives.
 */
export function planRefill(
  own: OwnLog,
  runs: readonly EntryRun[],
  target: { readonly index: number; readonly term: number },
): Plan {
  let { index, term } = target;
  let plan: Plan = { kind: 'done' };
  while (own.termAt(index) !== term) {
    const run = runs.find((one) => holds(one, index, term));
    if (run === undefined || index <= own.base) return { kind: 'gap', index };
    const lowest = Math.max(run.first, own.base + 1);
    let first = Math.max(lowest, Math.min(index, own.last + 1));
    while (first > lowest && own.termAt(first - 1) !== term) first--;
    assert(own.base < first && first <= index, 'a refill replaces nothing that a snapshot has');
    plan = { kind: 'fetch', span: { first, last: index, term } };
    term = termBefore(own, runs, first, term);
    index = first - 1;
  }
  assert(plan.kind === 'done' || plan.span.first <= own.last + 1, 'a refill leaves no hole');
  return plan;
}

function termBefore(own: OwnLog, runs: readonly EntryRun[], index: number, term: number): number {
  const same = runs.filter((run) => run.term === term);
  if (same.some(({ first }) => first < index)) return term;
  const known = same.find(({ first, previousTerm }) => first === index && previousTerm !== null);
  const covering = runs.filter(({ first, last }) => first < index && index - 1 <= last);
  const guesses = [own.termAt(index - 1) ?? 0, ...covering.map((run) => run.term)];
  return known?.previousTerm ?? Math.max(0, ...guesses.filter((guess) => guess <= term));
}

/** The end of the newest run that a log can get to; null: there is none. */
export function furthest(own: OwnLog, runs: readonly EntryRun[]): Position | null {
  const ends = runs.map(({ last, term }) => ({ index: asLogIndex(last), term: asTerm(term) }));
  return ends.findLast((end) => planRefill(own, runs, end).kind !== 'gap') ?? null;
}

/** The entries of a log, by term. */
export function runsOf({ base, last, termAt }: OwnLog): EntryRun[] {
  const runs: EntryRun[] = [];
  for (let first = base + 1; first <= last; ) {
    const term = termAt(first) ?? 0;
    let [low, high] = [first, last];
    while (low < high) {
      const middle = Math.ceil((low + high) / 2);
      if (termAt(middle) === term) low = middle;
      else high = middle - 1;
    }
    runs.push({ first, last: low, term, previousTerm: termAt(first - 1) ?? null });
    first = low + 1;
  }
  return runs;
}
