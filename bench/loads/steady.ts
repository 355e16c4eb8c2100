import net from 'node:net';
import { batchOf, Pipeline } from '../compare/pipeline.ts';

const BATCH = 1000;

/**
 * Writes at a steady rate whatever the server does: every millisecond some SETs are due, each batch
 * on the next of several connections, and latency counts from when a write was due.
 */
export class SteadyWrites {
  readonly #sockets: net.Socket[] = [];
  readonly #due: number[][] = [];
  /** When each answered write was due, and its latency in ms. Objects would cause pauses here. */
  readonly #at: number[] = [];
  readonly #took: number[] = [];
  readonly #value: string;
  readonly #keys: number;
  readonly #perMillisecond: number;
  #next = 0;
  #written = 0;
  #timer: NodeJS.Timeout | null = null;
  #started = 0;
  hasErrors = false;

  constructor(
    port: number,
    load: { perSecond: number; connections: number; keys: number; valueBytes?: number },
  ) {
    const { valueBytes = 64 } = load;
    this.#value = `$${valueBytes}\r\n${'w'.repeat(valueBytes)}`;
    this.#keys = load.keys;
    this.#perMillisecond = load.perSecond / 1000;
    for (let i = 0; i < load.connections; i++) {
      const socket = net.connect({ port, host: '127.0.0.1' });
      socket.setNoDelay(true);
      const due: number[] = [];
      socket.on('data', (chunk) => this.#received(chunk, due));
      this.#sockets.push(socket);
      this.#due.push(due);
    }
  }

  start(): void {
    this.#started = performance.now();
    this.#timer = setInterval(() => this.#write(), 1);
  }

  stop(): void {
    if (this.#timer !== null) clearInterval(this.#timer);
    for (const socket of this.#sockets) socket.destroy();
  }

  /** Sorted latencies of the writes that were due from `from` to `to`. */
  between(from: number, to: number): number[] {
    return this.#took
      .filter((_, i) => (this.#at[i] ?? 0) >= from && (this.#at[i] ?? 0) < to)
      .sort((a, b) => a - b);
  }

  #write(): void {
    const now = performance.now();
    const total = Math.floor((now - this.#started) * this.#perMillisecond);
    for (; this.#written < total; this.#written++) {
      const i = this.#next;
      this.#next = (i + 1) % this.#sockets.length;
      const key = keyOf(Math.floor(Math.random() * this.#keys));
      // A write that could not be sent in time was due all the same.
      const due = this.#started + this.#written / this.#perMillisecond;
      (this.#due[i] as number[]).push(due);
      this.#sockets[i]?.write(`*3\r\n$3\r\nSET\r\n$16\r\n${key}\r\n${this.#value}\r\n`, 'latin1');
    }
  }

  #received(chunk: Buffer, due: number[]): void {
    const now = performance.now();
    this.hasErrors ||= chunk.includes('-');
    for (const byte of chunk) {
      if (byte !== 10) continue;
      const at = due.shift() ?? now;
      this.#at.push(at);
      this.#took.push(now - at);
    }
  }
}

export function keyOf(i: number): string {
  return `key:${String(i).padStart(12, '0')}`;
}

/** Writes so many keys of 16 bytes with values of 64. */
export async function fill(port: number, keys: number): Promise<void> {
  const pipeline = new Pipeline(port);
  for (let i = 0; i < keys; i += BATCH) {
    const words = Array.from({ length: Math.min(BATCH, keys - i) }, (_, k) => [
      ...['SET', keyOf(i + k), 'v'.repeat(64)],
    ]);
    await pipeline.run(batchOf(words));
  }
  pipeline.close();
}
