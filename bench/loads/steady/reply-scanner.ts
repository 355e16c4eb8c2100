const [ARRAY, BULK, MINUS, ZERO, CR, LF] = Buffer.from('*$-0\r\n');

/** Finds where RESP2 replies end. Unlike a parser, it allocates nothing but the text of an error. */
export class ReplyScanner {
  readonly #onReply: (error: string) => void;
  /** The first byte of the current line; 0 between lines. */
  #type = 0;
  /** The length that the current line states; negative for a null. */
  #length = 0;
  /** Values that the current reply still lacks. */
  #missing = 1;
  /** Bytes of a bulk string that have yet to be skipped. */
  #skipped = 0;
  #error = '';

  /** `error` is empty unless the reply is or contains one. */
  constructor(onReply: (error: string) => void) {
    this.#onReply = onReply;
  }

  scan(bytes: Uint8Array, end: number): void {
    for (let at = 0; at < end; ) {
      if (this.#skipped > 0) {
        const count = Math.min(this.#skipped, end - at);
        at += count;
        this.#skipped -= count;
        if (this.#skipped === 0) this.#endValue();
        continue;
      }
      const byte = bytes[at++] as number;
      if (this.#type === 0) this.#type = byte;
      else if (byte === LF) this.#endLine();
      else if (byte !== CR) this.#extendLine(byte);
    }
  }

  #extendLine(byte: number): void {
    if (this.#type === MINUS) this.#error += String.fromCharCode(byte);
    else if (this.#type === BULK || this.#type === ARRAY)
      this.#length = byte === MINUS ? -1 : 10 * this.#length + byte - ZERO;
  }

  #endLine(): void {
    if (this.#type === ARRAY && this.#length > 0) this.#missing += this.#length;
    if (this.#type === BULK && this.#length >= 0) this.#skipped = this.#length + 2;
    else this.#endValue();
    this.#type = 0;
    this.#length = 0;
  }

  #endValue(): void {
    if (--this.#missing > 0) return;
    this.#onReply(this.#error);
    this.#missing = 1;
    this.#error = '';
  }
}
