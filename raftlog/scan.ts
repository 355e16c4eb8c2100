import { EntryTable } from './entry-table.ts';
import type { FileReader } from './file-reader.ts';
import {
  BATCH_HEADER_BYTES,
  BATCH_MAGIC,
  type BatchHead,
  decodeBatchHead,
  FILE_HEADER_BYTES,
  type FileHeader,
  type HardState,
} from './layout.ts';
import {
  chainOverHeader,
  checkRecordHeader,
  RECORD_HEADER_BYTES,
  recordBytes,
  recordChain,
  recordIndex,
  recordTerm,
} from './record.ts';
import type { StopFound } from './recovery.ts';

/** The content of all valid batches, and why the scan stopped after them. */
export interface Scan {
  readonly table: EntryTable;
  readonly hardState: HardState;
  readonly batches: number;
  /** End of the last valid batch. */
  readonly end: number;
  /** Highest watermark among the valid batches. */
  readonly watermark: number;
  readonly stop: Stop;
}

export interface Stop {
  readonly found: StopFound;
  /** Offset of the damage: {@link Scan.end} or later. */
  readonly offset: number;
  /** First entry that could not be read. */
  readonly index: number;
  /** Description for people. */
  readonly detail: string;
}

/** Called for every valid batch, once its entries are in `table`. */
export type BatchVisitor = (head: BatchHead, table: EntryTable) => void;

/** What precedes a segment: the scan whose table it extends, and its positions minus its offsets. */
export interface Preceding {
  readonly scan: Scan;
  readonly start: number;
}

/** Reads the batches of a log up to the first that is damaged or does not follow. */
export function scanLog(
  reader: FileReader,
  header: FileHeader,
  visit: BatchVisitor | null = null,
  after: Preceding | null = null,
): Scan {
  const table = after?.scan.table ?? new EntryTable(header.base);
  let hardState = header.hardState;
  let batches = after?.scan.batches ?? 0;
  let end = FILE_HEADER_BYTES;
  let watermark = 0;
  for (;;) {
    const head = readBatchHead(reader, end, header.identity);
    const stop =
      head === null
        ? stopWithoutBatch(reader, end, table)
        : (whyNotNext(head, table, hardState) ?? readBody(reader, head, table, after?.start ?? 0));
    if (head === null || stop !== null) {
      const why = stop ?? { found: 'end', offset: end, index: table.last + 1, detail: '' };
      return { table, hardState, batches, end, watermark, stop: why };
    }
    hardState = head.hardState;
    watermark = Math.max(watermark, head.watermark);
    end += BATCH_HEADER_BYTES + head.bodyBytes;
    batches++;
    visit?.(head, table);
  }
}

/**
 * Searches beyond a stop for headers of later batches, and returns the first watermark above `end`:
 * proof that the bytes at `end` were durable. 0 if there is none.
 */
export function laterWatermark(reader: FileReader, end: number, identity: number): number {
  for (let at = end + 1; ; at++) {
    at = reader.find(BATCH_MAGIC, at);
    if (at < 0) return 0;
    const head = readBatchHead(reader, at, identity);
    if (head !== null && head.watermark > end) return head.watermark;
  }
}

function readBatchHead(reader: FileReader, offset: number, identity: number): BatchHead | null {
  if (offset + BATCH_HEADER_BYTES > reader.size) return null;
  const at = reader.view(offset, BATCH_HEADER_BYTES);
  return decodeBatchHead(reader.buffer, at, offset, identity);
}

function stopWithoutBatch(reader: FileReader, offset: number, table: EntryTable): Stop {
  const index = table.last + 1;
  if (offset === reader.size) return { found: 'end', offset, index, detail: 'end of file' };
  if (reader.zeroFrom(offset)) return { found: 'zeros', offset, index, detail: 'zeros' };
  return { found: 'no-batch-header', offset, index, detail: 'no batch header' };
}

/** Given valid checksums, only a bug or a splice can break these rules, never a torn write. */
function whyNotNext(head: BatchHead, table: EntryTable, before: HardState): Stop | null {
  const { first, hardState } = head;
  const last = table.last;
  const inPlace = head.truncates
    ? first > table.base.index && first <= last + 1
    : first === last + 1;
  if (!inPlace) {
    const range = `${table.base.index + 1}..${last}`;
    return contradiction(head.offset, first, `batch starts at index ${first}, log is ${range}`);
  }
  if (head.chain !== table.chain(first - 1)) {
    return contradiction(head.offset, first, `batch follows another entry ${first - 1}`);
  }
  if (hardState.term < before.term) {
    const terms = `${before.term} to ${hardState.term}`;
    return contradiction(head.offset, first, `term goes back from ${terms}`);
  }
  if (hardState.term === before.term && before.vote !== 0 && hardState.vote !== before.vote) {
    const votes = `${before.vote} to ${hardState.vote}`;
    return contradiction(head.offset, first, `vote of term ${before.term} changes from ${votes}`);
  }
  return null;
}

/** Checks the records of a batch; adds them to the table only if all are valid. */
function readBody(
  reader: FileReader,
  head: BatchHead,
  table: EntryTable,
  shift: number,
): Stop | null {
  const start = head.offset + BATCH_HEADER_BYTES;
  const end = start + head.bodyBytes;
  if (end > reader.size) {
    const detail = `batch of ${head.bodyBytes} bytes ends beyond the file`;
    return { found: 'short-body', offset: head.offset, index: head.first, detail };
  }
  const records = head.truncates ? tableFrom(table, head.first - 1) : table;
  let position = start;
  for (let i = 0; i < head.count; i++) {
    const stop = readRecord(reader, position, end, records, head.hardState.term, shift);
    if (stop !== null) return undo(table, head, stop);
    position += records.bytes(records.last);
  }
  if (position !== end) {
    const index = records.last + 1;
    return undo(table, head, contradiction(position, index, 'batch is longer than its records'));
  }
  if (head.truncates) {
    table.truncate(head.first);
    table.append(records, 0);
  }
  return null;
}

function undo(table: EntryTable, head: BatchHead, stop: Stop): Stop {
  if (!head.truncates) table.truncate(head.first);
  return stop;
}

/** An empty table that continues after entry `index` of another. */
function tableFrom(table: EntryTable, index: number): EntryTable {
  return new EntryTable({ index, term: table.term(index), chain: table.chain(index) });
}

/**
 * Checks one record and adds it to `records`. Index and term are checked after the checksums: until
 * those match, any difference counts as damage.
 */
function readRecord(
  reader: FileReader,
  offset: number,
  end: number,
  records: EntryTable,
  batchTerm: number,
  shift: number,
): Stop | null {
  const index = records.last + 1;
  if (offset + RECORD_HEADER_BYTES > end)
    return badRecord(offset, index, 'batch ends inside a record header');
  const at = reader.view(offset, RECORD_HEADER_BYTES);
  const bytes = reader.buffer;
  if (!checkRecordHeader(bytes, at))
    return badRecord(offset, index, 'record header fails its checksum');
  const length = recordBytes(bytes, at);
  const stored = recordChain(bytes, at);
  const term = recordTerm(bytes, at);
  const found = recordIndex(bytes, at);
  if (offset + length > end) return badRecord(offset, index, 'record is longer than its batch');
  const head = chainOverHeader(bytes, at, records.lastChain);
  const chain = reader.crc(offset + RECORD_HEADER_BYTES, offset + length, head);
  if (chain !== stored) return badRecord(offset, index, 'record payload fails its checksum');
  if (found !== index) return contradiction(offset, index, `record has index ${found}`);
  if (term < records.lastTerm || term > batchTerm) {
    const range = `${records.lastTerm}..${batchTerm}`;
    return contradiction(offset, index, `record has term ${term}, not in ${range}`);
  }
  records.push(offset + shift, length, chain, term);
  return null;
}

function badRecord(offset: number, index: number, detail: string): Stop {
  return { found: 'bad-record', offset, index, detail };
}

function contradiction(offset: number, index: number, detail: string): Stop {
  return { found: 'contradiction', offset, index, detail };
}
