import { assert, fail, unreachable } from '../base/assert.ts';
import { Block, putText, type Span } from '../base/bytes.ts';
import { LIMITS } from '../base/limits.ts';
import { formatDouble } from './numbers.ts';
import { CR, LF, putHeader } from './put.ts';
import { BulkView, type MapReply, OK, type Reply } from './reply.ts';

/** Size of a writer's first buffer. */
const FIRST_BYTES = 1024;
/** A buffer larger than this is not kept for the next turn. */
const KEPT_BYTES = 64 * 1024;
/** A type byte, a sign, the digits of a length or small integer, and two CRLFs. */
const FRAME_BYTES = 16;
/** A number of any kind, including its frame. */
const SCALAR_BYTES = 64;
/** No reply may be longer: each is held in memory in one piece. */
export const MAX_REPLY_BYTES: number = 1024 ** 3;
/** Integers up to this are written digit by digit. */
const SMALL_INTEGER = 0x7fffffff;

const COLON = 58;
const DOLLAR = 36;
const STAR = 42;

const EMPTY = Buffer.alloc(0);
const EMPTY_BLOCK: Block = new Block(EMPTY);
const OK_BYTES: Buffer = Buffer.from('+OK\r\n');

/** Accounts for a writer's memory. */
export interface Room {
  /** Returns whether a single reply may take `bytes`. It is called for more than {@link KEPT_BYTES}. */
  grants(bytes: number): boolean;
  /** Reports that small replies have made the buffer grow by `bytes`, which cannot be refused. */
  grows(bytes: number): void;
}

const UNLIMITED: Room = { grants: () => true, grows: () => {} };

/**
 * Encodes replies one after another into a growing buffer, which is reused from turn to turn.
 * Strings are latin1: one byte per char.
 */
export class ReplyWriter {
  /** The output is in `[0, length)`. Any write may replace the buffer. */
  buffer: Buffer = EMPTY;
  length = 0;
  /** A {@link Block} over {@link buffer}, for copies from other blocks. */
  #block: Block = EMPTY_BLOCK;
  /** The output may grow to this length; beyond it {@link MUST_MEASURE} is thrown. */
  #most = Number.POSITIVE_INFINITY;
  /** Whether the current reply may still ask to grow to {@link LIMITS.unmeasuredReplyBytes} unmeasured. */
  #mayAsk = false;
  readonly #quota: Room;

  constructor(quota: Room = UNLIMITED) {
    this.#quota = quota;
  }

  /**
   * Like {@link write}, but measures a large reply, so that it is not copied each time the buffer grows.
   * Returns false and writes nothing if the reply exceeds {@link MAX_REPLY_BYTES} or is denied the memory.
   */
  fits(reply: Reply, protocol: 2 | 3): boolean {
    const isSmall =
      typeof reply === 'string'
        ? reply.length <= KEPT_BYTES
        : typeof reply !== 'object' || reply === null || reply === OK;
    if (isSmall) {
      this.write(reply, protocol);
      return true;
    }
    if (!(reply instanceof BulkView) || reply.length > KEPT_BYTES)
      return this.#fitsMeasured(reply, protocol);
    this.#bulkView(reply);
    return true;
  }

  #fitsMeasured(reply: Reply, protocol: 2 | 3): boolean {
    const { length } = this;
    this.#most = length + KEPT_BYTES;
    this.#mayAsk = true;
    try {
      this.write(reply, protocol);
      return true;
    } catch (error) {
      if (error !== MUST_MEASURE) throw error;
    } finally {
      this.#most = Number.POSITIVE_INFINITY;
    }
    this.length = length;
    const size = replyBytes(reply);
    if (size > MAX_REPLY_BYTES || !this.#quota.grants(size)) return false;
    if (this.buffer.length - length < size) this.#grow(size);
    this.write(reply, protocol);
    return true;
  }

  /** Appends `reply` in the client's protocol. */
  write(reply: Reply, protocol: 2 | 3): void {
    if (typeof reply === 'string') this.bulk(reply);
    else if (typeof reply === 'number') this.integer(reply);
    else if (reply === null) this.ascii(protocol === 3 ? '_\r\n' : '$-1\r\n');
    else if (reply === OK) this.#ok();
    else if (typeof reply === 'bigint') this.ascii(`:${reply}\r\n`);
    else if (reply instanceof Uint8Array) this.bulkBytes(reply);
    else if (isList(reply)) this.#list(STAR, reply, protocol);
    else this.#special(reply, protocol);
  }

  raw(bytes: Uint8Array): void {
    const size = bytes.length;
    if (this.buffer.length - this.length < size) this.#grow(size);
    this.buffer.set(bytes, this.length);
    this.length += size;
  }

  /** Appends each char of `text` as one byte. */
  ascii(text: string): void {
    const size = text.length;
    if (this.buffer.length - this.length < size) this.#grow(size);
    putText(this.buffer, this.length, text);
    this.length += size;
  }

  /** Appends `$length CRLF text CRLF`. */
  bulk(text: string): void {
    const size = text.length;
    if (this.buffer.length - this.length < size + FRAME_BYTES) this.#grow(size + FRAME_BYTES);
    const buffer = this.buffer;
    let at = putHeader(buffer, this.length, DOLLAR, size);
    putText(buffer, at, text);
    at += size;
    buffer[at] = CR;
    buffer[at + 1] = LF;
    this.length = at + 2;
  }

  bulkBytes(bytes: Uint8Array): void {
    const size = bytes.length;
    if (this.buffer.length - this.length < size + FRAME_BYTES) this.#grow(size + FRAME_BYTES);
    const buffer = this.buffer;
    let at = putHeader(buffer, this.length, DOLLAR, size);
    buffer.set(bytes, at);
    at += size;
    buffer[at] = CR;
    buffer[at + 1] = LF;
    this.length = at + 2;
  }

  /** Appends `:value CRLF`; `value` is a safe integer. */
  integer(value: number): void {
    if (value >= 0 && value <= SMALL_INTEGER && value === (value | 0)) {
      if (this.buffer.length - this.length < FRAME_BYTES) this.#grow(FRAME_BYTES);
      this.length = putHeader(this.buffer, this.length, COLON, value);
      return;
    }
    assert(Number.isSafeInteger(value), 'an integer reply is an integer');
    this.ascii(`:${value === 0 ? 0 : value}\r\n`);
  }

  /** Appends `type count CRLF`. The caller then writes the items. */
  header(type: '*' | '%' | '~' | '>', count: number): void {
    if (this.buffer.length - this.length < FRAME_BYTES) this.#grow(FRAME_BYTES);
    this.length = putHeader(this.buffer, this.length, type.charCodeAt(0), count);
  }

  /** The output so far, as a view that the next write or reset may change. */
  view(): Buffer {
    return this.buffer.subarray(0, this.length);
  }

  /** Starts again in the same memory, unless a large reply has made it too large to keep. */
  reset(): void {
    this.length = 0;
    if (this.buffer.length > KEPT_BYTES) this.release();
  }

  /** Starts again in new memory: views taken so far stay intact. */
  release(): void {
    this.length = 0;
    this.buffer = EMPTY;
    this.#block = EMPTY_BLOCK;
  }

  #ok(): void {
    if (this.buffer.length - this.length < FRAME_BYTES) this.#grow(FRAME_BYTES);
    const { buffer, length } = this;
    for (let i = 0; i < OK_BYTES.length; i++) buffer[length + i] = OK_BYTES[i] as number;
    this.length += OK_BYTES.length;
  }

  #bulkView({ block, start, length }: Span): void {
    if (this.buffer.length - this.length < length + FRAME_BYTES) this.#grow(length + FRAME_BYTES);
    const buffer = this.buffer;
    const at = putHeader(buffer, this.length, DOLLAR, length);
    block.copy(start, length, this.#block, at);
    buffer[at + length] = CR;
    buffer[at + length + 1] = LF;
    this.length = at + length + 2;
  }

  #list(type: number, items: readonly Reply[], protocol: 2 | 3): void {
    if (this.buffer.length - this.length < FRAME_BYTES) this.#grow(FRAME_BYTES);
    this.length = putHeader(this.buffer, this.length, type, items.length);
    for (const item of items) this.write(item, protocol);
  }

  #special(reply: SpecialReply, protocol: 2 | 3): void {
    switch (reply.kind) {
      case 'simple':
        this.ascii(`+${oneLine(reply.text)}\r\n`);
        return;
      case 'error':
        this.ascii(`-${oneLine(reply.text)}\r\n`);
        return;
      case 'double':
        this.#textual(',', reply.text ?? formatDouble(reply.value), protocol);
        return;
      case 'big-number':
        this.#textual('(', reply.digits, protocol);
        return;
      case 'boolean':
        if (protocol === 3) this.ascii(reply.value ? '#t\r\n' : '#f\r\n');
        else this.ascii(reply.value ? ':1\r\n' : ':0\r\n');
        return;
      case 'map':
        this.#map(reply, protocol);
        return;
      case 'pairs':
        this.#pairs(reply.items, protocol);
        return;
      case 'set':
        this.#list(protocol === 3 ? 126 : STAR, reply.items, protocol);
        return;
      case 'push':
        this.#list(protocol === 3 ? 62 : STAR, reply.items, protocol);
        return;
      case 'verbatim':
        this.#verbatim(reply.format, reply.text, protocol);
        return;
      case 'null-array':
        this.ascii(protocol === 3 ? '_\r\n' : '*-1\r\n');
        return;
      case 'protocol':
        this.write(protocol === 3 ? reply.resp3 : reply.resp2, protocol);
        return;
      case 'encoded':
        this.raw(reply.bytes);
        return;
      case 'view':
        this.#bulkView(reply);
        return;
      case 'no-reply':
        return;
      case 'wait':
        fail('a command that waits has no reply yet');
        return;
      default:
        unreachable(reply);
    }
  }

  #map({ pairs, isNested }: MapReply, protocol: 2 | 3): void {
    if (protocol === 2 && isNested) {
      this.#list(STAR, pairs, protocol);
      return;
    }
    this.header(protocol === 3 ? '%' : '*', pairs.length * (protocol === 3 ? 1 : 2));
    for (const [key, value] of pairs) {
      this.write(key, protocol);
      this.write(value, protocol);
    }
  }

  #pairs(items: readonly Reply[], protocol: 2 | 3): void {
    if (protocol === 2) {
      this.#list(STAR, items, protocol);
      return;
    }
    this.header('*', items.length / 2);
    items.forEach((item, i) => {
      if (i % 2 === 0) this.header('*', 2);
      this.write(item, protocol);
    });
  }

  #textual(type: string, text: string, protocol: 2 | 3): void {
    if (protocol === 3) this.ascii(`${type}${text}\r\n`);
    else this.bulk(text);
  }

  #verbatim(format: string, text: string, protocol: 2 | 3): void {
    if (protocol === 2) {
      this.bulk(text);
      return;
    }
    assert(format.length === 3, 'the format of a verbatim string has three letters');
    this.ascii(`=${text.length + 4}\r\n${format}:`);
    this.ascii(text);
    this.ascii('\r\n');
  }

  /** Replaces the buffer with one that holds at least `size` more bytes. */
  #grow(size: number): void {
    const needed = this.length + size;
    if (needed > this.#most) {
      this.#most += LIMITS.unmeasuredReplyBytes - KEPT_BYTES;
      if (!this.#mayAsk || needed > this.#most || !this.#quota.grants(LIMITS.unmeasuredReplyBytes))
        throw MUST_MEASURE;
      this.#mayAsk = false;
    }
    const grown = Buffer.allocUnsafeSlow(Math.max(needed, this.buffer.length * 2, FIRST_BYTES));
    if (size <= KEPT_BYTES && grown.length > KEPT_BYTES)
      this.#quota.grows(grown.length - this.length);
    grown.set(this.view());
    this.buffer = grown;
    this.#block = new Block(grown);
  }
}

/** Thrown inside {@link ReplyWriter.fits}, which then measures the reply. */
const MUST_MEASURE = new Error('the reply is a large one');

/** Upper estimate of a reply's bytes. Counting may stop once it exceeds {@link MAX_REPLY_BYTES}. */
export function replyBytes(reply: Reply): number {
  if (typeof reply === 'string') return reply.length + FRAME_BYTES;
  if (reply instanceof Uint8Array) return reply.byteLength + FRAME_BYTES;
  if (typeof reply !== 'object' || reply === null) return SCALAR_BYTES;
  if (isList(reply)) return replyBytesOfAll(reply);
  switch (reply.kind) {
    case 'map': {
      let size = FRAME_BYTES;
      for (const pair of reply.pairs) size += replyBytesOfAll(pair);
      return size;
    }
    case 'pairs':
      // In RESP3 each pair has its own frame.
      return replyBytesOfAll(reply.items) + (reply.items.length / 2) * FRAME_BYTES;
    case 'set':
    case 'push':
      return replyBytesOfAll(reply.items);
    case 'protocol':
      return Math.max(replyBytes(reply.resp2), replyBytes(reply.resp3));
    case 'encoded':
      return reply.bytes.length;
    case 'view':
      return reply.length + FRAME_BYTES;
    case 'verbatim':
    case 'simple':
    case 'error':
      return reply.text.length + SCALAR_BYTES;
    case 'big-number':
      return reply.digits.length + SCALAR_BYTES;
    default:
      return SCALAR_BYTES;
  }
}

function replyBytesOfAll(replies: readonly Reply[]): number {
  let size = FRAME_BYTES;
  for (const reply of replies) {
    size += replyBytes(reply);
    if (size > MAX_REPLY_BYTES) break;
  }
  return size;
}

type SpecialReply = Extract<Reply, { readonly kind: string }>;

function isList(reply: object): reply is readonly Reply[] {
  return Array.isArray(reply);
}

const LINE_BREAK = /[\r\n]/g;

/** CR and LF would end the line and let a client's text pass for replies. */
function oneLine(text: string): string {
  return text.includes('\n') || text.includes('\r') ? text.replace(LINE_BREAK, ' ') : text;
}
