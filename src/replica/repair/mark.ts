import { crc32c, type HardState, type LogEnd } from '../../../raftlog/index.ts';
import { asLogIndex, asTerm } from '../../base/ids.ts';
import type { Position } from '../../raft/setup.ts';
import type { Files } from '../../world/world.ts';

const MARK_BYTES = 144;
/** Where the file has its two copies: the first follows every batch, the second every sync. */
export const COPY_OFFSETS: readonly number[] = [0, 4096];
const MAGIC = 'raftmrk1';
const CHECKED_FROM = 12;

const IS_CLOSED = 1;
const HAS_PEERS = 2;
const WAITS_FOR_DISK = 4;
const NEEDS_LOGIN = 8;

export interface MarkIdentity {
  readonly clusterId: string;
  readonly nodeId: number;
  readonly secret: string;
}

/** A node's term, vote and last entry, kept apart from its log so that losses show. See FORMAT.md. */
export interface MarkState {
  readonly contentVersion: number;
  readonly hardState: HardState;
  /** The last entry that the log had made durable. */
  readonly index: number;
  readonly term: number;
  /** The node's term when it last stored entries. */
  readonly writtenInTerm: number;
  /** The machine's `ProcessFacts.bootId`, or 0 if this copy may lag even without a reboot. */
  readonly bootId: number;
  readonly isClosed: boolean;
  readonly hasPeers: boolean;
  /** The value of `raft.log-fsync`. */
  readonly waitsForDisk: boolean;
  /** `needsLogin` and `floor` repeat what other files say, because those may get lost as well. */
  readonly needsLogin: boolean;
  readonly floor: Position | null;
}

export interface Mark extends MarkIdentity, MarkState {}

export function markPath(logPath: string): string {
  return `${logPath}.mark`;
}

/** What the mark is renamed to when it cannot be written. */
export function disabledMarkPath(logPath: string): string {
  return `${logPath}.mark.off`;
}

/** From this feature level on, only releases that keep the mark can have written to a log. */
export const MARK_LEVEL = 3;

/** Encodes the fields that never change. {@link encodeState} fills in the others. */
export function encodeIdentity({ clusterId, nodeId, secret }: MarkIdentity): Buffer {
  const bytes = Buffer.alloc(MARK_BYTES);
  bytes.write(MAGIC, 0, 'latin1');
  bytes.writeUInt32LE(nodeId, 12);
  bytes.write(clusterId, 16, 32, 'latin1');
  bytes.write(secret, 48, 32, 'hex');
  return bytes;
}

export function encodeState(bytes: Buffer, state: MarkState): Buffer {
  const { isClosed, hasPeers, waitsForDisk } = state;
  bytes.writeDoubleLE(state.hardState.term, 80);
  bytes.writeDoubleLE(state.index, 88);
  bytes.writeDoubleLE(state.term, 96);
  bytes.writeDoubleLE(state.writtenInTerm, 104);
  bytes.writeUInt32LE(state.hardState.vote, 112);
  bytes.writeUInt32LE(state.contentVersion, 116);
  bytes.writeUInt32LE(state.bootId, 120);
  bytes[124] =
    (isClosed ? IS_CLOSED : 0) |
    (hasPeers ? HAS_PEERS : 0) |
    (waitsForDisk ? WAITS_FOR_DISK : 0) |
    (state.needsLogin ? NEEDS_LOGIN : 0);
  bytes.writeDoubleLE(state.floor?.index ?? 0, 128);
  bytes.writeDoubleLE(state.floor?.term ?? 0, 136);
  bytes.writeUInt32LE(crc32c(bytes, CHECKED_FROM, MARK_BYTES, 0) >>> 0, 8);
  return bytes;
}

/** Returns null if the bytes are damaged, or are no mark. */
export function decodeMark(bytes: Buffer): Mark | null {
  if (bytes.length < MARK_BYTES || bytes.toString('latin1', 0, 8) !== MAGIC) return null;
  if (bytes.readUInt32LE(8) !== crc32c(bytes, CHECKED_FROM, MARK_BYTES, 0) >>> 0) return null;
  const flags = bytes.readUInt8(124);
  const floor = {
    index: asLogIndex(bytes.readDoubleLE(128)),
    term: asTerm(bytes.readDoubleLE(136)),
  };
  return {
    nodeId: bytes.readUInt32LE(12),
    clusterId: bytes.toString('latin1', 16, 48).replaceAll('\0', ''),
    secret: bytes.toString('hex', 48, 80).replace(/^0+$/, ''),
    hardState: { term: bytes.readDoubleLE(80), vote: bytes.readUInt32LE(112) },
    index: bytes.readDoubleLE(88),
    term: bytes.readDoubleLE(96),
    writtenInTerm: bytes.readDoubleLE(104),
    contentVersion: bytes.readUInt32LE(116),
    bootId: bytes.readUInt32LE(120),
    isClosed: (flags & IS_CLOSED) !== 0,
    hasPeers: (flags & HAS_PEERS) !== 0,
    waitsForDisk: (flags & WAITS_FOR_DISK) !== 0,
    needsLogin: (flags & NEEDS_LOGIN) !== 0,
    floor: floor.term === 0 ? null : floor,
  };
}

/** Returns the mark's intact copies, the newest first. */
export function readMarks(files: Pick<Files, 'exists' | 'open'>, logPath: string): Mark[] {
  if (!files.exists(markPath(logPath))) return [];
  const file = files.open(markPath(logPath), { create: false });
  const marks = COPY_OFFSETS.flatMap((offset) => {
    const bytes = Buffer.alloc(MARK_BYTES);
    try {
      return decodeMark(bytes.subarray(0, file.read(bytes, 0, MARK_BYTES, offset))) ?? [];
    } catch {
      return [];
    }
  });
  file.close();
  return marks;
}

export function isSameNode(a: Omit<MarkIdentity, 'secret'>, b: typeof a): boolean {
  return a.clusterId === b.clusterId && a.nodeId === b.nodeId;
}

/** Whether nothing was acknowledged after the mark. A power failure may lose its last writes. */
export function isExact(mark: Mark, bootId: number): boolean {
  return mark.isClosed || (mark.bootId !== 0 && mark.bootId === bootId);
}

/** Whether a log has lost the mark's entry. A leader may also have replaced it since. */
export function isBehind(end: LogEnd, mark: Mark, bootId: number): boolean {
  if (!mark.waitsForDisk && !isExact(mark, bootId)) return false;
  if (end.lastTerm === mark.term && end.lastIndex >= mark.index) return false;
  // A leader replaces entries only with the first ones that it sends.
  if (end.hardState.term > mark.writtenInTerm) return false;
  if (end.lastTerm <= mark.term) return true;
  return end.lastTerm < mark.writtenInTerm && !end.has(mark.index, mark.term);
}

/** Describes what a log has lost according to its node's mark, or returns null if it has lost nothing. */
export function lossOf(
  end: LogEnd & Omit<MarkIdentity, 'secret'>,
  mark: Mark | null,
  bootId: number,
): string | null {
  if (mark === null || !isSameNode(end, mark) || !isBehind(end, mark, bootId)) return null;
  return `it ends at entry ${end.lastIndex}, but entry ${mark.index} of term ${mark.term} was durable`;
}
