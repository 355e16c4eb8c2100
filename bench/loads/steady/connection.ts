import { writeSync } from 'node:fs';
import net from 'node:net';
import { ReplyScanner } from './reply-scanner.ts';

const INPUT: Buffer = Buffer.alloc(64 * 1024);

interface ConnectionEvents {
  writable(): void;
  reply(error: string): void;
  lost(): void;
}

/** A loopback connection that bypasses Node's streams, which would allocate for every request. */
export class Connection {
  readonly #socket: net.Socket;
  #descriptor = -1;
  #isClosed = false;
  readonly #events: ConnectionEvents;

  constructor(port: number, events: ConnectionEvents) {
    this.#events = events;
    const scanner = new ReplyScanner((error) => {
      if (!this.#isClosed) events.reply(error);
    });
    const callback = (length: number): boolean => {
      scanner.scan(INPUT, length);
      events.writable();
      return true;
    };
    const onread = { buffer: INPUT, callback };
    this.#socket = net.connect({ port, host: '127.0.0.1', noDelay: true, onread }, () => {
      this.#descriptor = (this.#socket as unknown as { _handle: { fd: number } })._handle.fd;
      events.writable();
    });
    // A `close` follows every error.
    this.#socket.on('error', () => {});
    this.#socket.on('close', () => {
      if (!this.#isClosed) events.lost();
    });
  }

  get isWritable(): boolean {
    return this.#descriptor >= 0 && !this.#socket.destroyed && this.#socket.writableLength === 0;
  }

  /** The caller may reuse `bytes` afterwards. */
  write(bytes: Buffer, length: number): void {
    let written = 0;
    try {
      written = writeSync(this.#descriptor, bytes, 0, length);
    } catch {
      // The stream waits if the socket is full, and closes if it is broken.
    }
    if (written < length)
      this.#socket.write(Buffer.from(bytes.subarray(written, length)), this.#events.writable);
  }

  close(): void {
    this.#isClosed = true;
    this.#socket.destroy();
  }
}
