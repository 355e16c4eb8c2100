import {
  checkRecords,
  payloadStart,
  recordBytes,
  recordIndex,
  recordKind,
  recordTerm,
} from '../../raftlog/index.ts';
import { asLogIndex, asTerm } from '../base/ids.ts';
import type { ConfigurationEntry, EntryBatch, TermRun } from '../raft/message.ts';
import { ENTRY_CONFIGURATION, TIME_BYTES, unpackConfiguration } from './entry.ts';

/** The records of an append from a leader, and where each begins. */
export interface ReceivedBody {
  readonly buffer: Buffer;
  readonly starts: readonly number[];
  readonly previousChain: number;
}

/**
 * Checks records from a peer and describes them for the core. Null if they are damaged or not the
 * entries `first` to `last`.
 */
export function receiveEntries(
  body: Buffer,
  first: number,
  last: number,
  previousChain: number,
): EntryBatch | null {
  if (first < 1 || last < first) return null;
  const starts = checkRecords(body, last - first + 1, previousChain);
  if (starts === null) return null;
  const runs: TermRun[] = [];
  const configurations: ConfigurationEntry[] = [];
  let term = -1;
  for (let index = first; index <= last; index++) {
    const at = starts[index - first] as number;
    if (recordIndex(body, at) !== index) return null;
    const entryTerm = recordTerm(body, at);
    if (entryTerm < term) return null;
    if (entryTerm !== term) runs.push({ first: asLogIndex(index), term: asTerm(entryTerm) });
    term = entryTerm;
    if (recordKind(body, at) === ENTRY_CONFIGURATION) {
      const entry = readConfiguration(index, body, at, at + recordBytes(body, at));
      if (entry === null) return null;
      configurations.push(entry);
    }
  }
  const received: ReceivedBody = { buffer: body, starts, previousChain };
  return {
    first: asLogIndex(first),
    last: asLogIndex(last),
    runs,
    configurations,
    body: received,
  };
}

/** Like {@link configurationOf}, but returns null for malformed bytes. */
export function readConfiguration(
  index: number,
  buffer: Buffer,
  start: number,
  end: number,
): ConfigurationEntry | null {
  try {
    return configurationOf(index, buffer, start, end);
  } catch {
    return null;
  }
}

/** Throws on anything that this version does not write. */
export function configurationOf(
  index: number,
  buffer: Buffer,
  start: number,
  end: number,
): ConfigurationEntry {
  const payload = payloadStart(start);
  return {
    index: asLogIndex(index),
    configuration: unpackConfiguration(buffer.subarray(payload + TIME_BYTES, end)),
  };
}
