import { getU32, putU32 } from '../../../raftlog/index.ts';
import { ByteCopier } from '../../base/copy-bytes.ts';

/**
 * Frames on the links between nodes: length of the rest (u32, little endian), type (u8), length of
 * the header (u32), header, body.
 */
export const FRAME_HEAD_BYTES = 9;
const LENGTH_BYTES = 4;
const NUMBER_BYTES = 8;
/** Larger than any entry: a frame that claims more is invalid. */
const MAX_FRAME_BYTES = 1_100_000_000;
const INITIAL_BYTES = 64 * 1024;
/** Small bodies share slabs: memory of its own would cost a body more than its entries do. */
const SLAB_BYTES = 32 * 1024;
const SMALL_BODY_BYTES = 8 * 1024;
/** A body is given this much memory at once, and more only as its bytes arrive. */
const AT_ONCE_BYTES = 4 * 1024 * 1024;
/** A shorter header is copied, which costs less than making a view. */
const COPIED_HEADER_BYTES = 64;
const NO_BODY: Buffer = Buffer.alloc(0);

export const FRAME_MESSAGE = 1;
export const FRAME_REMOVED = 2;
export const FRAME_PROXY_COMMAND = 3;
export const FRAME_PROXY_REPLY = 4;
export const FRAME_PROXY_CLOSE = 5;
export const FRAME_PROXY_UNBLOCK = 6;
export const FRAME_SNAPSHOT_OFFER = 7;
export const FRAME_SNAPSHOT_WANT = 8;
export const FRAME_SNAPSHOT_CHUNK = 9;
export const FRAME_SNAPSHOT_ACK = 10;
export const FRAME_SNAPSHOT_END = 11;
export const FRAME_SNAPSHOT_DONE = 12;
export const FRAME_SNAPSHOT_REFUSED = 13;
/** The receiver lacks entries, although it had acknowledged all up to the index in the header (f64). */
export const FRAME_FORGOTTEN = 17;
/** New addresses of members, as those members told the sender: JSON, see {@link Place}. */
export const FRAME_PLACES = 18;
/** A message for subscribers: see {@link packMessage}. */
export const FRAME_PUBLISHED = 19;
/** What the sender's clients have subscribed to: JSON, see {@link SubscriberReport}. */
export const FRAME_SUBSCRIBERS = 20;
/** The header names the user of the relayed commands that follow; empty: they are the node's own. */
export const FRAME_PROXY_USER = 21;
/** The sender wants to succeed the leader of the term in the header (f64). */
export const FRAME_HANDOVER = 22;
/** From level 2 on, see {@link numbersFrame}. The highest feature level that the sender allows. */
export const FRAME_LEVEL = 23;
/** Index, round and checksum of the sender's dataset. */
export const FRAME_CHECKSUM = 24;
/** The sender has diverged, and asks for a snapshot. */
export const FRAME_REPAIR = 25;
/** From level 2 on. Follower to leader: what to report about the proxied commands that follow. */
export const FRAME_PROXY_OBSERVE = 26;
/** Leader to follower: such a report. */
export const FRAME_PROXY_EVENT = 27;
/** Leader to follower, on a new proxy link: its term and last entry. No command of an older link follows. */
export const FRAME_PROXY_FENCE = 28;
/** Follower to leader: its incarnation, a sequence number and, since balsa 0.4, its term. */
export const FRAME_READ_INDEX_REQUEST = 29;
/** Leader to follower: the first two, and the index that its reads must wait for. */
export const FRAME_READ_INDEX = 30;
/** To builds above level 2, in answer to {@link FRAME_REPAIR}: that snapshot is being written. */
export const FRAME_PREPARING = 31;
/** Between builds above level 2, for `repair/refill.ts`. The entries that the sender has, and its floor. */
export const FRAME_HOLDINGS = 32;
/** First, last and term of wanted entries, and the chain that they must follow. */
export const FRAME_FETCH = 33;
/** First and last of the records in the body. */
export const FRAME_FETCHED = 34;
/** To builds above level 2: the sender's `SpaceReport`. */
export const FRAME_SPACE = 35;
/** From level 4 on, over proxy links. The leader asks for a sign of life, and gets the same frame back. */
export const FRAME_PROXY_PING = 36;
/** From level 4 on. What the sender knows of messages without an entry: see {@link MessageState}. */
export const FRAME_MESSAGE_STATE = 37;
/** From level 4 on, first on each consensus link. What the sender knows to be committed: `HistoryReport`. */
export const FRAME_HISTORY = 38;
/** The sender is alive; the header's one byte is 1 if its server thread is busy. */
export const FRAME_ALIVE = 16;
/** The sender's clocks: see {@link packClockReport}. */
export const FRAME_CLOCK = 15;
/** The sender's monotonic clock, for the deadlines of relayed commands. */
export const FRAME_PROXY_CLOCK = 14;

/** The first piece of a frame: everything but its body, which the caller sends next. */
export function frameHead(type: number, header: Uint8Array, bodyBytes: number): Buffer {
  const head = Buffer.allocUnsafe(FRAME_HEAD_BYTES + header.length);
  putFrameHead(head, 0, type, header.length, bodyBytes);
  head.set(header, FRAME_HEAD_BYTES);
  return head;
}

/** A frame whose header is a list of whole numbers (f64). A later release may append more. */
export function numbersFrame(type: number, values: readonly number[], bodyBytes = 0): Buffer {
  const header = Buffer.alloc(values.length * NUMBER_BYTES);
  for (const [i, value] of values.entries()) header.writeDoubleLE(value, i * NUMBER_BYTES);
  return frameHead(type, header, bodyBytes);
}

/** The numbers of such a header, up to the first that is negative or not whole. */
export function readNumbers(header: Buffer): number[] {
  const values: number[] = [];
  for (let at = 0; at + NUMBER_BYTES <= header.length; at += NUMBER_BYTES) {
    const value = header.readDoubleLE(at);
    if (!Number.isSafeInteger(value) || value < 0) break;
    values.push(value);
  }
  return values;
}

/** Writes the {@link FRAME_HEAD_BYTES} before a frame's header. */
export function putFrameHead(
  into: Buffer,
  at: number,
  type: number,
  headerBytes: number,
  bodyBytes: number,
): void {
  putU32(into, at, FRAME_HEAD_BYTES - LENGTH_BYTES + headerBytes + bodyBytes);
  into[at + 4] = type;
  putU32(into, at + 5, headerBytes);
}

export interface Frame {
  readonly type: number;
  /** View of the reader's memory, valid until the next call of `next` or `push`. */
  readonly header: Buffer;
  /** Never changes, so it may be kept. */
  readonly body: Buffer;
}

/** A large body that is still arriving. It is collected in its own memory, and so is copied only once. */
class IncomingBody {
  bytes: Buffer;
  readonly #length: number;
  #filled = 0;

  constructor(length: number) {
    this.#length = length;
    this.bytes = Buffer.allocUnsafeSlow(Math.min(length, AT_ONCE_BYTES));
  }

  get isComplete(): boolean {
    return this.#filled === this.#length;
  }

  /** Takes the start of `chunk` as far as that belongs to the body, and returns the rest. */
  take(chunk: Buffer): Buffer {
    const end = Math.min(this.#filled + chunk.length, this.#length);
    if (end > this.bytes.length) {
      const grown = Buffer.allocUnsafeSlow(Math.min(2 * end, this.#length));
      this.bytes.copy(grown, 0, 0, this.#filled);
      this.bytes = grown;
    }
    const taken = chunk.copy(this.bytes, this.#filled, 0, end - this.#filled);
    this.#filled = end;
    return taken === chunk.length ? NO_BODY : chunk.subarray(taken);
  }
}

/** Splits a stream of bytes into frames. */
export class FrameReader {
  #buffer: Buffer = Buffer.allocUnsafe(INITIAL_BYTES);
  #start = 0;
  #end = 0;
  /** The body of the frame at `#start`, if that is not in the buffer. */
  #incoming: IncomingBody | null = null;
  #slab = NO_BODY;
  #slabEnd = 0;
  readonly #copier = new ByteCopier();
  /** By their length. */
  readonly #headers = new Array<Buffer | null>(COPIED_HEADER_BYTES).fill(null);

  push(received: Buffer): void {
    const chunk = this.#incoming === null ? received : this.#incoming.take(received);
    const held = this.#end - this.#start;
    if (this.#end + chunk.length > this.#buffer.length) {
      const needed = held + chunk.length;
      const from = this.#buffer;
      if (needed > from.length || from.length > INITIAL_BYTES) {
        // Double the buffer, but take no more than the incoming frame needs.
        const enough = Math.max(needed, this.#expected());
        const size = needed > from.length ? Math.min(needed * 2, enough) : needed;
        this.#buffer = Buffer.allocUnsafe(Math.max(INITIAL_BYTES, size));
      }
      from.copy(this.#buffer, 0, this.#start, this.#end);
      this.#start = 0;
      this.#end = held;
    }
    this.#buffer.set(chunk, this.#end);
    this.#end += chunk.length;
  }

  /** Whether part of a frame has arrived. */
  get isWaiting(): boolean {
    return this.#end > this.#start;
  }

  /** Size of the incoming frame; 0 until its head has arrived. */
  #expected(): number {
    if (this.#end - this.#start < FRAME_HEAD_BYTES) return 0;
    return LENGTH_BYTES + Math.min(this.#buffer.readUInt32LE(this.#start), MAX_FRAME_BYTES);
  }

  /** null: not complete yet. 'malformed': not a stream of frames. */
  next(): Frame | null | 'malformed' {
    const held = this.#end - this.#start;
    if (held < FRAME_HEAD_BYTES) return null;
    const length = getU32(this.#buffer, this.#start);
    const headerBytes = getU32(this.#buffer, this.#start + 5);
    if (length > MAX_FRAME_BYTES || headerBytes + FRAME_HEAD_BYTES - LENGTH_BYTES > length) {
      return 'malformed';
    }
    const type = this.#buffer[this.#start + 4] ?? 0;
    const headerAt = this.#start + FRAME_HEAD_BYTES;
    const bodyAt = headerAt + headerBytes;
    const body = this.#takeBody(bodyAt, this.#start + LENGTH_BYTES + length);
    if (body === null) return null;
    const header = this.#header(headerAt, bodyAt);
    if (this.#start === this.#end) {
      this.#start = 0;
      this.#end = 0;
    }
    return { type, header, body };
  }

  /** Returns the next frame's body and moves past the frame, or returns null if that is incomplete. */
  #takeBody(start: number, end: number): Buffer | null {
    const incoming = this.#incoming;
    if (incoming !== null) {
      if (!incoming.isComplete) return null;
      this.#incoming = null;
      this.#start = start;
      return incoming.bytes;
    }
    if (end <= this.#end) {
      this.#start = end;
      return start === end ? NO_BODY : this.#copy(start, end);
    }
    if (start <= this.#end && end - start > SMALL_BODY_BYTES) {
      this.#incoming = new IncomingBody(end - start);
      this.#incoming.take(this.#buffer.subarray(start, this.#end));
      this.#end = start;
    }
    return null;
  }

  #header(start: number, end: number): Buffer {
    const buffer = this.#buffer;
    const size = end - start;
    if (size >= COPIED_HEADER_BYTES) return buffer.subarray(start, end);
    this.#headers[size] ??= Buffer.alloc(size);
    const header = this.#headers[size];
    for (let i = 0; i < size; i++) header[i] = buffer[start + i] as number;
    return header;
  }

  #copy(start: number, end: number): Buffer {
    if (end - start <= SMALL_BODY_BYTES) return this.#copyToSlab(start, end);
    const body = Buffer.allocUnsafeSlow(end - start);
    this.#buffer.copy(body, 0, start, end);
    return body;
  }

  #copyToSlab(start: number, end: number): Buffer {
    const size = end - start;
    if (this.#slabEnd + size > this.#slab.length) {
      this.#slab = Buffer.allocUnsafeSlow(SLAB_BYTES);
      this.#slabEnd = 0;
    }
    this.#copier.copy(this.#buffer, start, end, this.#slab, this.#slabEnd);
    this.#slabEnd += size;
    return this.#slab.subarray(this.#slabEnd - size, this.#slabEnd);
  }
}
