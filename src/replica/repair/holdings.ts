import type { EntryRun } from '../../../raftlog/index.ts';
import { asLogIndex, asTerm } from '../../base/ids.ts';
import type { Position } from '../../raft/setup.ts';
import { FRAME_HOLDINGS, numbersFrame, readNumbers } from '../links/frame.ts';

/** Runs in one frame: each term, file and damaged place makes one. */
const MAX_RUNS = 4096;

/** What nodes tell each other while one of them is below its floor. */
export interface Holdings {
  readonly floor: Position | null;
  /** The sender's term and last entry, if it leads. */
  readonly leads: Position | null;
  readonly runs: readonly EntryRun[];
}

/** Groups of four numbers: floor and leadership, then the runs. */
export function holdingsFrame({ floor, leads, runs }: Holdings): Buffer {
  return numbersFrame(FRAME_HOLDINGS, [
    ...[floor, leads].flatMap((end) => [end?.index ?? 0, end?.term ?? 0]),
    ...runs
      .slice(-MAX_RUNS)
      .flatMap(({ first, last, term, previousTerm }) => [
        first,
        last,
        term,
        (previousTerm ?? -1) + 1,
      ]),
  ]);
}

/** Null: the frame is malformed. */
export function readHoldings(header: Buffer): Holdings | null {
  const numbers = readNumbers(header);
  const groups = numbers.length / 4;
  if (groups < 1 || !Number.isInteger(groups) || groups > MAX_RUNS + 1) return null;
  const position = ([index = 0, term = 0]: number[]): Position | null =>
    term === 0 ? null : { index: asLogIndex(index), term: asTerm(term) };
  const runs: EntryRun[] = [];
  for (let at = 4; at < numbers.length; at += 4) {
    const [first = 0, last = 0, term = 0, before = 0] = numbers.slice(at, at + 4);
    if (first < 1 || last < first) return null;
    runs.push({ first, last, term, previousTerm: before === 0 ? null : before - 1 });
  }
  return { floor: position(numbers), leads: position(numbers.slice(2, 4)), runs };
}
