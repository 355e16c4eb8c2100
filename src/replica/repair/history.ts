/** A summary of the committed log that outlasts compaction, so that any two members can compare theirs. */
import { asLogIndex, asTerm } from '../../base/ids.ts';
import type { Position } from '../../raft/setup.ts';
import { type OwnLog, runsOf } from './plan.ts';

/** Older terms are forgotten. */
const MAX_TERMS = 160;
/** The term has begun at or before `first`, in entries that this node has never seen. */
const UNKNOWN_CHAIN = 2 ** 32;

/** A node that has forgotten its vote can give a term a second leader. The chain tells the two apart. */
interface TermStart {
  readonly term: number;
  readonly first: number;
  readonly chain: number;
}

export interface History {
  /** The last entry that is known to be committed. */
  readonly index: number;
  /** Every leader from this term on has that entry. */
  readonly knownInTerm: number;
  /** Ascending. Each lasts until the next begins. */
  readonly terms: readonly TermStart[];
}

export interface ChainedLog extends OwnLog {
  readonly chainAt: (index: number) => number;
}

export const NO_HISTORY: History = { index: 0, knownInTerm: 0, terms: [] };

export function endOf({ index, terms }: History): Position | null {
  const last = terms.at(-1);
  return last === undefined ? null : { index: asLogIndex(index), term: asTerm(last.term) };
}

export function termStartOf(history: History, index: number): TermStart | undefined {
  return index > history.index ? undefined : history.terms.findLast(({ first }) => first <= index);
}

/** Whether neither continues the other. Logs that agree at one entry agree at all before it. */
export function isForked(a: History, b: History): boolean {
  const index = Math.min(a.index, b.index);
  const [one, other] = [termStartOf(a, index), termStartOf(b, index)];
  if (one === undefined || other === undefined) return false;
  const areKnown = one.chain !== UNKNOWN_CHAIN && other.chain !== UNKNOWN_CHAIN;
  return one.term !== other.term || (areKnown && one.chain !== other.chain);
}

/** Whether the log's entry is the committed one; undefined: one of the two does not reach it. */
export function agreesAt(history: History, log: ChainedLog, index: number): boolean | undefined {
  const start = termStartOf(history, index);
  if (start === undefined || index < log.base || index > log.last) return undefined;
  if (log.termAt(index) !== start.term) return false;
  const { first, chain } = start;
  return chain === UNKNOWN_CHAIN || first < log.base || log.chainAt(first) === chain;
}

/** Whether the log is that of a leader which was elected without committed entries. */
export function contradicts(history: History, log: ChainedLog): boolean {
  if ((log.termAt(log.last) ?? 0) < history.knownInTerm) return false;
  return agreesAt(history, log, Math.min(log.last, history.index)) === false;
}

/** With the entries of `log`, which are all committed as of `term`. */
export function extended(history: History, log: ChainedLog, term: number): History {
  const known =
    agreesAt(history, log, Math.min(log.last, history.index)) === false ? NO_HISTORY : history;
  if (log.last <= known.index) return known;
  const base = Math.max(known.index, log.base);
  const baseTerm = log.termAt(base) ?? 0;
  let { terms } = known;
  if (baseTerm !== (terms.at(-1)?.term ?? 0))
    terms = [{ term: baseTerm, first: base, chain: UNKNOWN_CHAIN }];
  if (log.termAt(log.last) !== baseTerm) {
    const later = runsOf({ ...log, base }).filter((run) => run.term !== baseTerm);
    const starts = later.map((run) => ({
      term: run.term,
      first: run.first,
      chain: log.chainAt(run.first),
    }));
    terms = [...terms, ...starts].slice(-MAX_TERMS);
  }
  return { index: log.last, knownInTerm: term, terms };
}

/** All that two histories know, which are not forked. It keeps `own.terms` if they gain nothing. */
export function merged(own: History, other: History): History {
  const [shorter, longer] = other.index > own.index ? [own, other] : [other, own];
  const joint = shorter.terms.findIndex(
    ({ term, first }) => term === longer.terms[0]?.term && first <= longer.terms[0].first,
  );
  const terms = [
    ...shorter.terms.slice(0, joint + 1),
    ...longer.terms.slice(joint < 0 ? 0 : 1),
  ].slice(-MAX_TERMS);
  const isSame =
    terms.length === own.terms.length &&
    terms.every(({ first }, i) => first === own.terms[i]?.first);
  return isSame && longer === own ? own : { ...longer, terms: isSame ? own.terms : terms };
}

export function historyNumbers({ index, knownInTerm, terms }: History): number[] {
  return [
    index,
    knownInTerm,
    terms.length,
    ...terms.flatMap(({ term, first, chain }) => [term, first, chain]),
  ];
}

/** Null: these numbers begin with no history. */
export function readHistory([
  index = 0,
  knownInTerm = 0,
  count,
  ...rest
]: readonly number[]): History | null {
  if (count === undefined || count > MAX_TERMS || rest.length < 3 * count) return null;
  const terms = Array.from({ length: count }, (_, i) => {
    const [term = 0, first = 0, chain = 0] = rest.slice(3 * i, 3 * i + 3);
    return { term, first, chain };
  });
  return { index, knownInTerm, terms };
}
