import { RECORD_HEADER_BYTES, sealRecord } from '../../../../raftlog/index.ts';
import { type FeatureLevel, FIRST_LEVEL } from '../../../base/feature-level.ts';
import type { Configuration } from '../../../raft/configuration.ts';
import {
  ENTRY_CONFIGURATION,
  ENTRY_LEVEL,
  ENTRY_NOOP,
  packConfiguration,
  packLevel,
  packLimit,
  TIME_BYTES,
} from '../../../replica/entry.ts';

/** Every founding member's log begins with the same two entries, of a term that has no leader. */
export const FOUNDING_ENTRIES = 2;
export const FOUNDING_TERM = 1;

interface Founding {
  readonly level: FeatureLevel;
  readonly entryBytes: number;
  readonly time: number;
  /** All founders vote from the start, so nothing is acknowledged that only one of them has. */
  readonly configuration: Configuration;
}

export function foundingRecords({ level, entryBytes, time, configuration }: Founding): Buffer {
  const entries = [
    level === FIRST_LEVEL
      ? { kind: ENTRY_NOOP, body: packLimit(entryBytes) }
      : { kind: ENTRY_LEVEL, body: packLevel(level, entryBytes) },
    { kind: ENTRY_CONFIGURATION, body: packConfiguration(configuration) },
  ];
  let chain = 0;
  const records = entries.map(({ kind, body }, i) => {
    const record = Buffer.concat([Buffer.alloc(RECORD_HEADER_BYTES + TIME_BYTES), body]);
    record.writeDoubleLE(time, RECORD_HEADER_BYTES);
    chain = sealRecord(record, 0, i + 1, FOUNDING_TERM, kind, TIME_BYTES + body.length, chain);
    return record;
  });
  return Buffer.concat(records);
}
