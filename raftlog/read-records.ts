import type { EntryTable } from './entry-table.ts';
import { RaftLogError, unreadableError } from './errors.ts';
import { FileReader } from './file-reader.ts';
import { checkRecord, checkRecordHeader, recordBytes, recordIndex } from './record.ts';
import type { Segments } from './segments/segments.ts';

/** Records closer together than this in the file are fetched with one read. */
const GAP_BYTES = 4096;

/** Where to read; `table` has the position of every record. */
export interface RecordSource {
  readonly path: string;
  readonly segments: Segments;
  readonly table: EntryTable;
}

/** Encoded records, back to back, and the index of the last one. */
export interface Records {
  readonly buffer: Buffer;
  readonly last: number;
}

/**
 * The records from `first` on, up to `last` and `maxBytes`, but at least one. All checksums are
 * verified again, so that nothing the disk has damaged is returned.
 */
export function readRecords(
  source: RecordSource,
  first: number,
  last: number,
  maxBytes: number,
): Records {
  const { table } = source;
  let total = table.bytes(first);
  let fitting = first;
  while (fitting < last && total + table.bytes(fitting + 1) <= maxBytes) {
    fitting++;
    total += table.bytes(fitting);
  }
  const buffer = Buffer.allocUnsafe(total);
  let at = 0;
  for (let index = first; index <= fitting; ) {
    const runEnd = endOfRun(table, index, fitting, GAP_BYTES);
    at = readRun(source, index, runEnd, buffer, at);
    index = runEnd + 1;
  }
  checkAll(source, first, buffer);
  return { buffer, last: fitting };
}

/** Passes the records `from .. last` to `onRecord` one by one; the buffer is reused after each call. */
export function replayRecords(
  source: RecordSource,
  from: number,
  last: number,
  onRecord: (buffer: Buffer, at: number) => void,
): void {
  const { table, path, segments } = source;
  if (from > last) return;
  const reader = new FileReader(segments, path, table.offset(last) + table.bytes(last));
  for (let index = from; index <= last; index++) {
    const at = reader.view(table.offset(index), table.bytes(index));
    const whole = checkRecordHeader(reader.buffer, at);
    if (!whole || recordIndex(reader.buffer, at) !== index) throw damaged(source, index);
    onRecord(reader.buffer, at);
  }
}

/** Last entry, up to `last`, before the first gap of more than `maxGap` bytes. */
function endOfRun(table: EntryTable, first: number, last: number, maxGap: number): number {
  let index = first;
  while (index < last) {
    const gap = table.offset(index + 1) - table.offset(index) - table.bytes(index);
    if (gap < 0 || gap > maxGap) break;
    index++;
  }
  return index;
}

/** Reads the records `first .. last` into `into[at ..)` without the gaps between; returns the end. */
function readRun(
  source: RecordSource,
  first: number,
  last: number,
  into: Buffer,
  at: number,
): number {
  const { table } = source;
  const start = table.offset(first);
  const span = table.offset(last) + table.bytes(last) - start;
  let end = at;
  for (let index = first; index <= last; index++) end += table.bytes(index);
  if (end - at === span) {
    fetch(source, into, at, span, first);
    return end;
  }
  const raw = Buffer.allocUnsafe(span);
  fetch(source, raw, 0, span, first);
  let to = at;
  for (let index = first; index <= last; ) {
    const batchEnd = endOfRun(table, index, last, 0);
    const until = table.offset(batchEnd) + table.bytes(batchEnd);
    to += raw.copy(into, to, table.offset(index) - start, until - start);
    index = batchEnd + 1;
  }
  return to;
}

/** Reads `length` bytes from the start of entry `first` on. */
function fetch(
  source: RecordSource,
  into: Buffer,
  at: number,
  length: number,
  first: number,
): void {
  const { table } = source;
  const position = table.offset(first);
  let got: number;
  try {
    got = source.segments.read(into, at, length, position);
  } catch (cause) {
    throw unreadableError({ ...source.segments.locate(position), index: first, cause });
  }
  if (got === length) return;
  let index = first;
  while (table.offset(index) + table.bytes(index) <= position + got) index++;
  const facts = { ...source.segments.locate(position + got), index };
  throw new RaftLogError('RAFTLOG_CORRUPT', `the file ends at offset ${facts.offset}`, facts);
}

function checkAll(source: RecordSource, first: number, buffer: Buffer): void {
  let chain = source.table.chain(first - 1);
  let index = first;
  for (let at = 0; at < buffer.length; at += recordBytes(buffer, at)) {
    chain = checkRecord(buffer, at, buffer.length, chain);
    if (chain < 0 || recordIndex(buffer, at) !== index) throw damaged(source, index);
    index++;
  }
}

function damaged(source: RecordSource, index: number): RaftLogError {
  const { file, offset } = source.segments.locate(source.table.offset(index));
  const message = `entry ${index} at offset ${offset} is damaged`;
  return new RaftLogError('RAFTLOG_CORRUPT', message, { file, offset, index });
}
