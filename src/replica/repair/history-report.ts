import { asLogIndex, asTerm } from '../../base/ids.ts';
import type { Position } from '../../raft/setup.ts';
import { FRAME_HISTORY, numbersFrame, readNumbers } from '../links/frame.ts';
import { type History, historyNumbers, readHistory } from './history.ts';

/** What members tell each other so that a rolled-back volume shows. */
export interface HistoryReport {
  readonly term: number;
  readonly isLeader: boolean;
  /** The sender does not wait for its disk. */
  readonly mayForget: boolean;
  /** From a leader: the last entry that the receiver has acknowledged; index 0: none. */
  readonly acknowledged: Position;
  readonly history: History;
}

export function reportFrame({
  term,
  isLeader,
  mayForget,
  acknowledged,
  history,
}: HistoryReport): Buffer {
  const head = [term, Number(isLeader), Number(mayForget), acknowledged.index, acknowledged.term];
  return numbersFrame(FRAME_HISTORY, [...head, ...historyNumbers(history)]);
}

/** Null: the frame is malformed. */
export function readReport(header: Buffer): HistoryReport | null {
  const [term = 0, leads, forgets, index = 0, entryTerm = 0, ...rest] = readNumbers(header);
  const history = readHistory(rest);
  if (history === null) return null;
  const acknowledged = { index: asLogIndex(index), term: asTerm(entryTerm) };
  return { term, isLeader: leads === 1, mayForget: forgets === 1, acknowledged, history };
}
