import { crc32c, getU32, getU64, putU32, putU64 } from './bytes.ts';

/** The headers of the data file and of its batches; FORMAT.md explains every field. */
export const FILE_HEADER_BYTES = 128;
export const BATCH_HEADER_BYTES = 64;
/** Version 2 adds the content version, and 3 segments. A file has the lowest that can describe it. */
export const FORMAT_VERSION = 3;
export const CLUSTER_ID_BYTES = 32;
const SECRET_BYTES = 32;
const FILE_MAGIC: Buffer = Buffer.from('raftlog\n', 'latin1');
export const BATCH_MAGIC: Buffer = Buffer.from([0x52, 0x4c, 0x42, 0xa7]);

/** Raft's hard state. `vote` 0 means none in this term. */
export interface HardState {
  readonly term: number;
  readonly vote: number;
}

/** The entry just before the first one of a log; all 0 if the log starts at index 1. */
export interface Base {
  readonly index: number;
  readonly term: number;
  readonly chain: number;
}

type Part = 'head' | 'first' | 'next';

export interface FileHeader {
  readonly clusterId: string;
  readonly nodeId: number;
  readonly base: Base;
  /** Hard state before the first batch. */
  readonly hardState: HardState;
  /** How often the file has been replaced. A segment has its number here, and a head its first segment's. */
  readonly generation: number;
  /** Secret shared by the members of the cluster, as 64 hexadecimal digits, or empty. */
  readonly secret: string;
  /** See {@link Log.contentVersion}; absent: 1. */
  readonly contentVersion?: number;
  /** In a segmented log: its head, a segment that begins a log, or one that continues it. */
  readonly part?: Part;
  /** Distinguishes this file from others; the batch headers and the index file carry it. */
  readonly identity: number;
}

export interface BatchHead {
  /** File offset of this header. */
  readonly offset: number;
  /** All bytes before this offset were durable when this was written. */
  readonly watermark: number;
  readonly hardState: HardState;
  readonly first: number;
  readonly count: number;
  readonly bodyBytes: number;
  /** Before the batch is added, the log is truncated from `first` on. */
  readonly truncates: boolean;
  /** Chain of the entry before `first`. */
  readonly chain: number;
}

const TRUNCATES = 1;
const SECRET_AT = 88;
const CONTENT_VERSION_AT = 120;
const PART_AT = 124;
const PARTS: readonly Part[] = ['head', 'first', 'next'];

export function encodeFileHeader(header: Omit<FileHeader, 'identity'>): Buffer {
  const bytes = Buffer.alloc(FILE_HEADER_BYTES);
  FILE_MAGIC.copy(bytes);
  const { contentVersion = 1, part } = header;
  const singleVersion = contentVersion > 1 ? 2 : 1;
  const version = part === undefined ? singleVersion : 3;
  putU32(bytes, 8, version);
  if (version > 1) putU32(bytes, CONTENT_VERSION_AT, contentVersion);
  if (part !== undefined) putU32(bytes, PART_AT, PARTS.indexOf(part));
  bytes.write(header.clusterId, 16, CLUSTER_ID_BYTES, 'latin1');
  putU32(bytes, 48, header.nodeId);
  putU32(bytes, 52, header.base.chain);
  putU64(bytes, 56, header.base.index);
  putU64(bytes, 64, header.base.term);
  putU64(bytes, 72, header.hardState.term);
  putU32(bytes, 80, header.hardState.vote);
  putU32(bytes, 84, header.generation);
  bytes.write(header.secret, SECRET_AT, SECRET_BYTES, 'hex');
  putU32(bytes, 12, fileHeaderCrc(bytes));
  return bytes;
}

export function withIdentity(fields: Omit<FileHeader, 'identity'>): FileHeader {
  return { ...fields, identity: fileHeaderCrc(encodeFileHeader(fields)) };
}

/** Result of decoding the first bytes of a file. */
export type HeaderFound =
  | { readonly kind: 'log'; readonly header: FileHeader }
  | { readonly kind: 'empty' | 'short-header' | 'foreign' | 'damaged-header' }
  | { readonly kind: 'other-version'; readonly version: number };

/** `bytes` are the first 128 of the file, or all if there are fewer. */
export function decodeFileHeader(bytes: Buffer): HeaderFound {
  if (bytes.length === 0) return { kind: 'empty' };
  const magic = bytes.subarray(0, FILE_MAGIC.length);
  if (!FILE_MAGIC.subarray(0, magic.length).equals(magic)) return { kind: 'foreign' };
  if (bytes.length < FILE_HEADER_BYTES) return { kind: 'short-header' };
  const identity = getU32(bytes, 12);
  if (identity !== fileHeaderCrc(bytes)) return { kind: 'damaged-header' };
  const version = getU32(bytes, 8);
  if (version < 1 || version > FORMAT_VERSION) return { kind: 'other-version', version };
  const part = version > 2 ? PARTS[getU32(bytes, PART_AT)] : null;
  if (part === undefined) return { kind: 'damaged-header' };
  const id = bytes.toString('latin1', 16, 16 + CLUSTER_ID_BYTES);
  const padding = id.indexOf('\0');
  const secret = bytes.subarray(SECRET_AT, SECRET_AT + SECRET_BYTES);
  return {
    kind: 'log',
    header: {
      clusterId: padding < 0 ? id : id.slice(0, padding),
      nodeId: getU32(bytes, 48),
      base: { index: getU64(bytes, 56), term: getU64(bytes, 64), chain: getU32(bytes, 52) },
      hardState: { term: getU64(bytes, 72), vote: getU32(bytes, 80) },
      generation: getU32(bytes, 84),
      secret: secret.every((byte) => byte === 0) ? '' : secret.toString('hex'),
      ...(version > 1 && { contentVersion: getU32(bytes, CONTENT_VERSION_AT) }),
      ...(part !== null && { part }),
      identity,
    },
  };
}

function fileHeaderCrc(bytes: Uint8Array): number {
  return crc32c(bytes, 16, FILE_HEADER_BYTES, crc32c(bytes, 0, 12, 0));
}

export function encodeBatchHead(
  bytes: Uint8Array,
  at: number,
  head: BatchHead,
  identity: number,
): void {
  bytes.set(BATCH_MAGIC, at);
  putU64(bytes, at + 8, head.offset);
  putU64(bytes, at + 16, head.watermark);
  putU64(bytes, at + 24, head.hardState.term);
  putU64(bytes, at + 32, head.first);
  putU64(bytes, at + 40, head.bodyBytes);
  putU32(bytes, at + 48, head.count);
  putU32(bytes, at + 52, head.hardState.vote);
  putU32(bytes, at + 56, head.truncates ? TRUNCATES : 0);
  putU32(bytes, at + 60, head.chain);
  putU32(bytes, at + 4, crc32c(bytes, at + 8, at + BATCH_HEADER_BYTES, identity));
}

/** The batch header at `at`, which is offset `offset` of the file; null if there is none. */
export function decodeBatchHead(
  bytes: Uint8Array,
  at: number,
  offset: number,
  identity: number,
): BatchHead | null {
  if (getU32(bytes, at) !== getU32(BATCH_MAGIC, 0)) return null;
  if (getU64(bytes, at + 8) !== offset) return null;
  if (getU32(bytes, at + 4) !== crc32c(bytes, at + 8, at + BATCH_HEADER_BYTES, identity)) {
    return null;
  }
  const flags = getU32(bytes, at + 56);
  const head: BatchHead = {
    offset,
    watermark: getU64(bytes, at + 16),
    hardState: { term: getU64(bytes, at + 24), vote: getU32(bytes, at + 52) },
    first: getU64(bytes, at + 32),
    count: getU32(bytes, at + 48),
    bodyBytes: getU64(bytes, at + 40),
    truncates: (flags & TRUNCATES) !== 0,
    chain: getU32(bytes, at + 60),
  };
  const sane =
    flags <= TRUNCATES &&
    head.watermark <= offset &&
    Number.isSafeInteger(head.first + head.count) &&
    Number.isSafeInteger(offset + head.bodyBytes) &&
    Number.isSafeInteger(head.hardState.term);
  return sane ? head : null;
}
