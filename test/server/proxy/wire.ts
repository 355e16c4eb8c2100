import * as frames from '../../../src/replica/links/frame.ts';
import { readNumbers } from '../../../src/replica/links/packed-numbers.ts';
import { packNumbers } from '../../../src/server/proxy/protocol.ts';

/** A frame whose header is a list of numbers, or a text. */
export function frameOf(type: number, header: number[] | string, body: Buffer | string = '') {
  const bytes = typeof header === 'string' ? Buffer.from(header) : packNumbers(header);
  return Buffer.concat([frames.frameHead(type, bytes, body.length), Buffer.from(body)]);
}

/** One end of a connection, which keeps what is written to it. */
export class Wire {
  buffered = 0;
  /** How it was first closed. */
  ending: 'destroyed' | 'reset' | null = null;
  /** Those of its owner, if that has connected. */
  readonly events;
  readonly host: string;
  #written: Buffer[] = [];

  constructor(host = '', events = undefined) {
    this.host = host;
    this.events = events;
  }

  write(bytes: Uint8Array, length = bytes.length): boolean {
    this.#written.push(Buffer.from(bytes.subarray(0, length)));
    return true;
  }

  writev(pieces: Uint8Array[]): void {
    for (const piece of pieces) this.write(piece);
  }

  setKeepAlive(): void {}

  destroy(): void {
    this.ending ??= 'destroyed';
  }

  reset(): void {
    this.ending ??= 'reset';
  }

  /** Its owner receives a frame. */
  hear(type: number, header: number[], body = ''): void {
    this.events.data(frameOf(type, header, body));
  }

  /** What was written since the last call of this or {@link frames}. */
  bytes(): Buffer {
    return Buffer.concat(this.#written.splice(0));
  }

  frames() {
    const reader = new frames.FrameReader();
    reader.push(this.bytes());
    const all = [];
    for (let frame = reader.next(); frame !== null; frame = reader.next()) {
      const header = Buffer.from(frame.header);
      all.push({ ...frame, header, numbers: readNumbers(header) });
    }
    return all;
  }
}

/** Such as `close 7` for a FRAME_PROXY_CLOSE about client 7. */
export function textOf({ type, header, numbers }): string {
  const [constant] = Object.entries(frames).find(
    ([name, value]) => /^FRAME_(PROXY_|ALIVE)/.test(name) && value === type,
  );
  const name = constant.split('_').at(-1).toLowerCase();
  return [name, ...(name === 'user' ? [`${header}`] : (numbers ?? []))].join(' ').trim();
}
