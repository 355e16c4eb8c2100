import type { EntryTable } from './entry-table.ts';
import {
  RECORD_HEADER_BYTES,
  recordBytes,
  recordChain,
  recordIndex,
  recordTerm,
} from './record.ts';

export interface PiecesShape {
  /** What the records must add up to. */
  readonly count: number;
  readonly bytes: number;
  /** File offset of the first record. */
  readonly offset: number;
  /** Term of the batch; no record may have a higher one. */
  readonly maxTerm: number;
}

/**
 * Adds encoded records, which may be split anywhere into pieces, to the end of `table`. Ignores
 * payloads. Returns what is wrong with the records, or null.
 */
export function indexPieces(
  pieces: readonly Uint8Array[],
  shape: PiecesShape,
  table: EntryTable,
): string | null {
  const end = shape.offset + shape.bytes;
  let offset = shape.offset;
  let piece = 0;
  let at = 0;
  for (let i = 0; i < shape.count; i++) {
    if (offset + RECORD_HEADER_BYTES > end) return `only ${i} of ${shape.count} records`;
    let bytes = pieces[piece];
    while (bytes !== undefined && at >= bytes.length) {
      at -= bytes.length;
      bytes = pieces[++piece];
    }
    if (bytes === undefined) return `pieces are shorter than ${shape.bytes} bytes`;
    const whole = bytes.length - at >= RECORD_HEADER_BYTES;
    const head = whole ? bytes : gatherHead(pieces, piece, at);
    const headAt = whole ? at : 0;
    const length = recordBytes(head, headAt);
    const term = recordTerm(head, headAt);
    const index = recordIndex(head, headAt);
    if (index !== table.last + 1 || term < table.lastTerm || term > shape.maxTerm) {
      return misfit({ index, term }, table, shape.maxTerm);
    }
    table.push(offset, length, recordChain(head, headAt), term);
    offset += length;
    at += length;
  }
  return offset === end ? null : `records have ${offset - shape.offset} bytes, not ${shape.bytes}`;
}

/** This is a function of its own, because inline V8 would turn the index into text for every record. */
function misfit(
  { index, term }: { readonly index: number; readonly term: number },
  table: EntryTable,
  maxTerm: number,
): string {
  if (index !== table.last + 1) return `record ${index} where ${table.last + 1} must follow`;
  return `record ${index} has term ${term}, not in ${table.lastTerm}..${maxTerm}`;
}

export function totalBytes(pieces: readonly Uint8Array[]): number {
  let bytes = 0;
  for (const piece of pieces) bytes += piece.length;
  return bytes;
}

/** Copies a record's header that is split over several pieces. It ends in zeros if they end early. */
function gatherHead(pieces: readonly Uint8Array[], piece: number, at: number): Uint8Array {
  const head = new Uint8Array(RECORD_HEADER_BYTES);
  let filled = 0;
  let from = at;
  for (let i = piece; i < pieces.length && filled < RECORD_HEADER_BYTES; i++) {
    const part = (pieces[i] as Uint8Array).subarray(from, from + RECORD_HEADER_BYTES - filled);
    head.set(part, filled);
    filled += part.length;
    from = 0;
  }
  return head;
}
