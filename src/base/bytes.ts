/** Up to this many chars, a loop is faster than a call into the engine. */
const LOOP_CHARS = 16;

/** The same for bytes that are copied four at a time. */
const LOOP_BYTES = 256;

/** The latin1 methods are spelled out, because programs that import the package do not see `buffer.d.ts`. */
interface BufferMethods extends Pick<Buffer, 'readDoubleLE' | 'writeDoubleLE' | 'set'> {
  latin1Slice(start: number, end: number): string;
  latin1Write(text: string, offset: number, length: number): number;
}

/**
 * Even optimized code of Node.js 20 looks a buffer's method up at each call, and cannot inline it. Code that
 * runs for every command calls these instead.
 */
export const BUFFER_METHODS: BufferMethods = Buffer.prototype;

/** Writes latin1 chars as bytes. The caller has made room. */
export function putText(buffer: Buffer, at: number, text: string): void {
  const size = text.length;
  if (size <= LOOP_CHARS) {
    for (let i = 0; i < size; i++) buffer[at + i] = text.charCodeAt(i);
  } else {
    BUFFER_METHODS.latin1Write.call(buffer, text, at, size);
  }
}

/** A buffer, and a view that moves four of its bytes at a time. */
export class Block {
  bytes: Buffer;
  view: DataView;

  constructor(bytes: Buffer) {
    this.bytes = bytes;
    this.view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  }

  /** Continues, with the same content, at the beginning of other memory. */
  moveTo(memory: Buffer): void {
    memory.set(this.bytes);
    this.bytes = memory.subarray(0, this.bytes.length);
    this.view = new DataView(memory.buffer, memory.byteOffset, this.bytes.length);
  }

  /**
   * Copies `length` bytes from `start` to `at` of `target`; the two ranges must not overlap. The engine's
   * copy needs an object first, which takes longer than a loop over some hundred bytes.
   */
  copy(start: number, length: number, target: Block, at: number): void {
    if (length > LOOP_BYTES) {
      const { buffer, byteOffset } = this.view;
      target.bytes.set(new Uint8Array(buffer, byteOffset + start, length), at);
      return;
    }
    const from = this.view;
    const to = target.view;
    let i = 0;
    for (; i + 16 <= length; i += 16) {
      const a = from.getInt32(start + i, true);
      const b = from.getInt32(start + i + 4, true);
      const c = from.getInt32(start + i + 8, true);
      const d = from.getInt32(start + i + 12, true);
      to.setInt32(at + i, a, true);
      to.setInt32(at + i + 4, b, true);
      to.setInt32(at + i + 8, c, true);
      to.setInt32(at + i + 12, d, true);
    }
    for (; i + 4 <= length; i += 4) to.setInt32(at + i, from.getInt32(start + i, true), true);
    for (; i < length; i++) to.setUint8(at + i, from.getUint8(start + i));
  }
}

/** A text that has not been made a string. */
export interface Span {
  readonly block: Block;
  readonly start: number;
  readonly length: number;
}

export function textIn({ block, start, length }: Span): string {
  return block.bytes.latin1Slice(start, start + length);
}
