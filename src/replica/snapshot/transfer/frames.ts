import { unreachable } from '../../../base/assert.ts';
import { asLogIndex, asTerm, type LogIndex, type Term } from '../../../base/ids.ts';
import type { SnapshotEntry } from '../../../world/snapshot-store.ts';
import {
  FRAME_SNAPSHOT_ACK,
  FRAME_SNAPSHOT_CHUNK,
  FRAME_SNAPSHOT_DONE,
  FRAME_SNAPSHOT_END,
  FRAME_SNAPSHOT_OFFER,
  FRAME_SNAPSHOT_REFUSED,
  FRAME_SNAPSHOT_WANT,
  type Frame,
  frameHead,
} from '../../links/frame.ts';
import { packMeta, type StoredMeta, unpackMeta } from '../store/meta.ts';
import { PIECE_BYTES, RECORD_KEY_BYTES, RECORD_TAG } from '../store/record.ts';

/**
 * Why an offer, or a snapshot at its end, is refused. `busy`: it may be accepted later. `outdated`:
 * there is a leader of a higher term. `incomplete`: records of the snapshot are missing.
 */
export type Refusal = 'busy' | 'outdated' | 'incomplete';

export interface Offer {
  readonly kind: 'offer';
  readonly term: Term;
  readonly stored: StoredMeta;
  /** The sender's files, which compression may make far smaller. Builds below level 3 must not get it. */
  readonly diskBytes?: number;
}

/**
 * The messages on a snapshot link. The sender: `offer`; after `want` its `chunk`s, numbered from 1;
 * then `end` with the number of the last one. The receiver: `want` with the key after which to
 * continue (null: from the beginning) and the number of bytes it has; `ack` with the number of the
 * last durable chunk, repeated as a sign of life; finally `done`, when it has everything up to
 * `index`.
 *
 * Every offer is answered with `want`, `done` or `refused`, every `end` with `done` or `refused`.
 */
export type TransferMessage =
  | Offer
  | { readonly kind: 'want'; readonly after: Buffer | null; readonly bytes: number }
  | { readonly kind: 'chunk'; readonly number: number; readonly entries: readonly SnapshotEntry[] }
  | { readonly kind: 'ack'; readonly number: number }
  | { readonly kind: 'end'; readonly number: number }
  | { readonly kind: 'done'; readonly index: LogIndex }
  | { readonly kind: 'refused'; readonly reason: Refusal };

const REFUSALS: readonly Refusal[] = ['busy', 'outdated', 'incomplete'];
const NOTHING: Buffer = Buffer.alloc(0);
const NUMBER_BYTES = 8;
const VALUE_LENGTH_BYTES = 4;
/** A piece, and room for what precedes its bytes in the value. */
const MAX_VALUE_BYTES: number = PIECE_BYTES + 64;

/** Size of an entry in a chunk. */
export function chunkBytes({ key, value }: SnapshotEntry): number {
  return VALUE_LENGTH_BYTES + key.length + value.length;
}

/** The pieces of the frame, in order. */
export function encodeTransfer(message: TransferMessage): readonly Uint8Array[] {
  switch (message.kind) {
    case 'offer':
      return frame(FRAME_SNAPSHOT_OFFER, message.term, packMeta(message.stored), message.diskBytes);
    case 'want':
      return frame(FRAME_SNAPSHOT_WANT, message.bytes, message.after ?? NOTHING);
    case 'chunk':
      return frame(FRAME_SNAPSHOT_CHUNK, message.number, joinEntries(message.entries));
    case 'ack':
      return frame(FRAME_SNAPSHOT_ACK, message.number, NOTHING);
    case 'end':
      return frame(FRAME_SNAPSHOT_END, message.number, NOTHING);
    case 'done':
      return frame(FRAME_SNAPSHOT_DONE, message.index, NOTHING);
    case 'refused':
      return frame(FRAME_SNAPSHOT_REFUSED, REFUSALS.indexOf(message.reason), NOTHING);
    default:
      return unreachable(message);
  }
}

function frame(type: number, number: number, body: Buffer, second?: number): readonly Uint8Array[] {
  const header = Buffer.allocUnsafe(second === undefined ? NUMBER_BYTES : 2 * NUMBER_BYTES);
  header.writeDoubleLE(number, 0);
  if (second !== undefined) header.writeDoubleLE(second, NUMBER_BYTES);
  const head = frameHead(type, header, body.length);
  return body.length === 0 ? [head] : [head, body];
}

/** Each entry: length of the value (u32, little endian), key, value. */
export function joinEntries(entries: readonly SnapshotEntry[]): Buffer {
  let length = 0;
  for (const entry of entries) length += chunkBytes(entry);
  const bytes = Buffer.allocUnsafe(length);
  let at = 0;
  for (const { key, value } of entries) {
    at = bytes.writeUInt32LE(value.length, at);
    bytes.set(key, at);
    bytes.set(value, at + key.length);
    at += key.length + value.length;
  }
  return bytes;
}

/** null: {@link encodeTransfer} did not make this frame. */
export function decodeTransfer({ type, header, body }: Frame): TransferMessage | null {
  const hasSecond = type === FRAME_SNAPSHOT_OFFER && header.length === 2 * NUMBER_BYTES;
  if (header.length !== NUMBER_BYTES && !hasSecond) return null;
  const number = header.readDoubleLE(0);
  const second = hasSecond ? header.readDoubleLE(NUMBER_BYTES) : undefined;
  if (![number, second ?? 0].every((one) => Number.isSafeInteger(one) && one >= 0)) return null;
  switch (type) {
    case FRAME_SNAPSHOT_OFFER:
      return offer(number, body, second);
    case FRAME_SNAPSHOT_WANT:
      return want(number, body);
    case FRAME_SNAPSHOT_CHUNK:
      return chunk(number, body);
    default:
      return body.length === 0 ? plain(type, number) : null;
  }
}

function plain(type: number, number: number): TransferMessage | null {
  if (type === FRAME_SNAPSHOT_ACK) return { kind: 'ack', number };
  if (type === FRAME_SNAPSHOT_END) return { kind: 'end', number };
  if (type === FRAME_SNAPSHOT_DONE) return { kind: 'done', index: asLogIndex(number) };
  const reason = REFUSALS[number];
  if (type !== FRAME_SNAPSHOT_REFUSED || reason === undefined) return null;
  return { kind: 'refused', reason };
}

function offer(term: number, body: Buffer, diskBytes: number | undefined): Offer | null {
  try {
    const plain: Offer = { kind: 'offer', term: asTerm(term), stored: unpackMeta(body) };
    return diskBytes === undefined ? plain : { ...plain, diskBytes };
  } catch {
    return null;
  }
}

function want(bytes: number, body: Buffer): TransferMessage | null {
  if (body.length === 0) return { kind: 'want', after: null, bytes };
  return isRecordKey(body) ? { kind: 'want', after: body, bytes } : null;
}

function chunk(number: number, body: Buffer): TransferMessage | null {
  const entries = splitEntries(body);
  return entries === null || entries.length === 0 ? null : { kind: 'chunk', number, entries };
}

/** Splits what {@link joinEntries} has joined into views; null: it is something else. */
export function splitEntries(body: Buffer): readonly SnapshotEntry[] | null {
  const entries: SnapshotEntry[] = [];
  for (let at = 0; at < body.length; ) {
    const keyAt = at + VALUE_LENGTH_BYTES;
    const valueAt = keyAt + RECORD_KEY_BYTES;
    if (valueAt > body.length) return null;
    const length = body.readUInt32LE(at);
    at = valueAt + length;
    if (length > MAX_VALUE_BYTES || at > body.length) return null;
    const key = body.subarray(keyAt, valueAt);
    if (!isRecordKey(key)) return null;
    entries.push({ key, value: body.subarray(valueAt, at) });
  }
  return entries;
}

function isRecordKey(key: Buffer): boolean {
  return key.length === RECORD_KEY_BYTES && key[0] === RECORD_TAG;
}
