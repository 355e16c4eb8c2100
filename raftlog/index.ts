export { accelerateCrc32c, type Crc32c, crc32c, getU32, putU32 } from './bytes.ts';
export type { Compaction } from './compaction.ts';
export { RaftLogError, type RaftLogErrorCode } from './errors.ts';
export { FileReader } from './file-reader.ts';
export type { FileSystem, LogFile } from './file-system.ts';
export type { FsyncStats } from './group/commit.ts';
export type { AppendCallback } from './group/encoder.ts';
export { type InspectedLog, type Inspection, inspectLog, tornTail } from './inspect.ts';
export type { Base, HardState } from './layout.ts';
export type { Log } from './log.ts';
export { type LogFiles, logExists, logFiles, moveLog, removeLog } from './log-files.ts';
export type { AppendBatch, LogEnd, LogOptions, Recovered } from './log-types.ts';
export { nodeFiles, readOnlyNodeFiles } from './nodejs-files.ts';
export { type CreateOptions, createLog, endOfLog, openLog } from './open.ts';
export type { Records } from './read-records.ts';
export {
  checkRecord,
  checkRecordHeader,
  checkRecords,
  MAX_PAYLOAD_BYTES,
  payloadStart,
  RECORD_HEADER_BYTES,
  recordBytes,
  recordChain,
  recordIndex,
  recordKind,
  recordTerm,
  sealRecord,
} from './record.ts';
export { type EntryRun, laterHardState, Salvage } from './salvage/salvage.ts';
export { readHeader } from './segments/head.ts';
