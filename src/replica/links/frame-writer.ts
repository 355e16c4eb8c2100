import type { Message } from '../../raft/message.ts';
import { putBytes } from '../../resp/put.ts';
import type { Socket } from '../../world/world.ts';
import { FRAME_HEAD_BYTES, FRAME_MESSAGE, putFrameHead } from './frame.ts';
import { numbersOf } from './message-codec.ts';
import { MAX_PACKED_BYTES, putNumbers } from './packed-numbers.ts';

const BUFFER_BYTES = 32 * 1024;
/** Longer pieces are sent from where they are. */
export const COPIED_BYTES: number = 16 * 1024;

/** Collects the frames that a link sends in one turn, in memory that is used again in the next. */
export class FrameWriter {
  #buffer: Buffer = Buffer.alloc(0);
  /** What lies before `#start` is among the pieces, or a socket may have kept it. */
  #start = 0;
  #end = 0;
  /** To be sent before `#start` to `#end` of the buffer. */
  #pieces: Uint8Array[] = [];

  /** Adds bytes, which must not change any more. */
  add(piece: Uint8Array): void {
    if (piece.length > COPIED_BYTES) {
      this.#seal();
      this.#pieces.push(piece);
      return;
    }
    this.#reserve(piece.length);
    this.#buffer.set(piece, this.#end);
    this.#end += piece.length;
  }

  /** The same for a part of a buffer. A short one is copied without making a view first. */
  addPart(from: Buffer, start: number, end: number): void {
    if (end - start > COPIED_BYTES) {
      this.add(from.subarray(start, end));
      return;
    }
    this.#reserve(end - start);
    putBytes(this.#buffer, this.#end, from, start, end);
    this.#end += end - start;
  }

  /** Adds the frame of a message, but for its body, which must be added next. */
  message(message: Message, previousChain: number, bodyBytes: number): void {
    this.head(FRAME_MESSAGE, numbersOf(message, previousChain), bodyBytes);
  }

  /** The same for any frame whose header is a list of packed numbers. */
  head(type: number, numbers: readonly number[], bodyBytes: number): void {
    this.#reserve(FRAME_HEAD_BYTES + MAX_PACKED_BYTES);
    const headerAt = this.#end + FRAME_HEAD_BYTES;
    const end = putNumbers(this.#buffer, headerAt, numbers);
    putFrameHead(this.#buffer, this.#end, type, end - headerAt, bodyBytes);
    this.#end = end;
  }

  /** Sends everything in one write. */
  flush(socket: Pick<Socket, 'write' | 'writev'>): void {
    if (this.#start === 0 && this.#pieces.length === 0) {
      if (this.#end === 0 || socket.write(this.#buffer, this.#end)) this.#end = 0;
      else this.#start = this.#end;
      return;
    }
    this.#seal();
    if (this.#pieces.length === 0) return;
    socket.writev(this.#pieces);
    this.#pieces = [];
  }

  #seal(): void {
    if (this.#end > this.#start) this.#pieces.push(this.#buffer.subarray(this.#start, this.#end));
    this.#start = this.#end;
  }

  #reserve(bytes: number): void {
    if (this.#end + bytes <= this.#buffer.length) return;
    this.#seal();
    this.#buffer = Buffer.allocUnsafeSlow(BUFFER_BYTES);
    this.#start = 0;
    this.#end = 0;
  }
}
