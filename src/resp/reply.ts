import type { Block, Span } from '../base/bytes.ts';

/**
 * A command's reply, independent of the protocol: the encoder turns it into RESP2 or RESP3.
 *
 * Bulk strings are latin1 JavaScript strings (each char is one byte, 0..255) or bytes, so that
 * values of the keyspace are replies as they are. Anything but a bulk string, an integer, null or
 * an array has its own class, told apart by `kind`.
 */
export type Reply =
  | string
  | number
  | bigint
  | null
  | Uint8Array
  | readonly Reply[]
  | SimpleString
  | ErrorReply
  | DoubleReply
  | BooleanReply
  | BigNumberReply
  | MapReply
  | SetReply
  | PairsReply
  | PushReply
  | VerbatimReply
  | NullArrayReply
  | ProtocolReply
  | EncodedReply
  | BulkView
  | WaitReply
  | NoReply;

/** `+text`. CR and LF are sent as spaces. */
export class SimpleString {
  readonly kind = 'simple';
  readonly text: string;
  constructor(text: string) {
    this.text = text;
  }
}

/** `-text`. The first word is the error code (`ERR`, `WRONGTYPE`, …). CR and LF are sent as spaces. */
export class ErrorReply {
  readonly kind = 'error';
  readonly text: string;
  constructor(text: string) {
    this.text = text;
  }
}

/** RESP3 `,n`; RESP2: a bulk string of the same text, which is how Redis prints a double. */
export class DoubleReply {
  readonly kind = 'double';
  readonly value: number;
  /** The text to print, if not the shortest digits that read back as the same number. */
  readonly text: string | undefined;
  constructor(value: number, text?: string) {
    this.value = value;
    this.text = text;
  }
}

/** RESP3 `#t` / `#f`; RESP2: integer 1 / 0. */
export class BooleanReply {
  readonly kind = 'boolean';
  readonly value: boolean;
  constructor(value: boolean) {
    this.value = value;
  }
}

/** RESP3 `(digits`; RESP2: bulk string. */
export class BigNumberReply {
  readonly kind = 'big-number';
  readonly digits: string;
  constructor(digits: string) {
    this.digits = digits;
  }
}

/**
 * RESP3 map; RESP2: flat array of key, value, key, value or, if `isNested`, an array of pairs, as
 * XREAD replies.
 */
export class MapReply {
  readonly kind = 'map';
  readonly pairs: readonly (readonly [Reply, Reply])[];
  readonly isNested: boolean;
  constructor(pairs: readonly (readonly [Reply, Reply])[], isNested = false) {
    this.pairs = pairs;
    this.isNested = isNested;
  }
}

/** Pairs whose order matters. RESP3: an array of pairs; RESP2: a flat array. */
export class PairsReply {
  readonly kind = 'pairs';
  /** Flat: first, second, first, second. */
  readonly items: readonly Reply[];
  constructor(items: readonly Reply[]) {
    this.items = items;
  }
}

/** RESP3 set; RESP2: array. */
export class SetReply {
  readonly kind = 'set';
  readonly items: readonly Reply[];
  constructor(items: readonly Reply[]) {
    this.items = items;
  }
}

/** RESP3 push (`>`); RESP2: array. */
export class PushReply {
  readonly kind = 'push';
  readonly items: readonly Reply[];
  constructor(items: readonly Reply[]) {
    this.items = items;
  }
}

/** RESP3 verbatim string (`=`, with a format of three letters); RESP2: bulk string. */
export class VerbatimReply {
  readonly kind = 'verbatim';
  readonly format: string;
  readonly text: string;
  constructor(format: string, text: string) {
    this.format = format;
    this.text = text;
  }
}

/** RESP2 `*-1`, RESP3 `_`: the reply of a blocking pop that found nothing. */
export class NullArrayReply {
  readonly kind = 'null-array';
}

/** A reply whose two forms differ by more than their types. */
export class ProtocolReply {
  readonly kind = 'protocol';
  readonly resp2: Reply;
  readonly resp3: Reply;
  constructor(resp2: Reply, resp3: Reply) {
    this.resp2 = resp2;
    this.resp3 = resp3;
  }
}

/** A complete reply that another node has already encoded in the client's protocol. */
export class EncodedReply {
  readonly kind = 'encoded';
  readonly bytes: Uint8Array;
  constructor(bytes: Uint8Array) {
    this.bytes = bytes;
  }
}

/** A bulk string that still lies in the dataset. It must be encoded before the next write is applied. */
export class BulkView implements Span {
  readonly kind = 'view';
  readonly block: Block;
  readonly start: number;
  readonly length: number;
  constructor({ block, start, length }: Span) {
    this.block = block;
    this.start = start;
    this.length = length;
  }
}

/**
 * A blocking command found nothing: it is parked with this request and runs again when one of its
 * keys changes. Never encoded: inside a transaction it becomes the reply to a timeout.
 */
export class WaitReply {
  readonly kind = 'wait';
  readonly request: unknown;
  constructor(request: unknown) {
    this.request = request;
  }
}

/** Nothing is sent (CLIENT REPLY OFF and SKIP). */
class NoReply {
  readonly kind = 'no-reply';
}

export const OK: SimpleString = new SimpleString('OK');
export const QUEUED: SimpleString = new SimpleString('QUEUED');
export const PONG: SimpleString = new SimpleString('PONG');
export const NULL_ARRAY: NullArrayReply = new NullArrayReply();
export const NO_REPLY: NoReply = new NoReply();

export function isError(reply: unknown): reply is ErrorReply {
  return reply instanceof ErrorReply;
}
