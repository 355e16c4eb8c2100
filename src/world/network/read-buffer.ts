import type * as net from 'node:net';

/** Bytes per read. */
const READ_BYTES = 64 * 1024;
/** Views on fewer bytes than this are kept: making one costs as much as parsing a command. */
const KEPT_VIEWS = 2048;

/**
 * Node.js reads into a buffer of the program (`onread`) only for whoever makes the `net.Socket`. It makes
 * accepted and encrypted ones itself. Those differ in nothing but these private fields and a call.
 */
interface Fields {
  readonly buffer: symbol;
  readonly callback: symbol;
}

type Internals = Record<symbol, unknown> & {
  readonly _handle?: { useUserBuffer?: (buffer: Buffer) => void } | null;
};

/**
 * Shared by all connections: the system, or the decryption, fills it right before it is passed on, and
 * nothing else happens in between. A buffer for each read would cost more than all else that Node.js does for
 * a small command.
 */
export class ReadBuffer {
  readonly bytes: Buffer = Buffer.allocUnsafeSlow(READ_BYTES);
  /** By their length. */
  readonly #views = new Array<Buffer | null>(KEPT_VIEWS).fill(null);

  /**
   * From now on, all that arrives at `raw` is read into this buffer and passed to `received`, instead of as
   * events. False: nothing has changed. This version of Node.js lacks what that needs, or something has
   * already arrived.
   */
  take(raw: net.Socket, received: (bytes: Buffer) => void): boolean {
    const socket = raw as unknown as Internals;
    const fields = fieldsOf(raw);
    const handle = socket._handle;
    if (fields === null || typeof handle?.useUserBuffer !== 'function') return false;
    if (raw.readableLength > 0) return false;
    socket[fields.buffer] = this.bytes;
    socket[fields.callback] = (length: number): boolean => {
      received(this.view(length));
      return true;
    };
    handle.useUserBuffer(this.bytes);
    return true;
  }

  /** What a read of `length` bytes has just brought. */
  view(length: number): Buffer {
    if (length >= KEPT_VIEWS) return this.bytes.subarray(0, length);
    this.#views[length] ??= this.bytes.subarray(0, length);
    return this.#views[length];
  }
}

/** Whether this version of Node.js has the fields that {@link ReadBuffer.take} needs. */
export function canShareBuffer(raw: net.Socket): boolean {
  return fieldsOf(raw) !== null;
}

/** The same for all sockets, so they are searched only once. */
let known: Fields | null | undefined;

function fieldsOf(raw: net.Socket): Fields | null {
  if (known !== undefined) return known;
  const symbols = Object.getOwnPropertySymbols(raw);
  const buffer = symbols.find(({ description }) => description === 'kBuffer');
  const callback = symbols.find(({ description }) => description === 'kBufferCb');
  known = buffer === undefined || callback === undefined ? null : { buffer, callback };
  return known;
}
