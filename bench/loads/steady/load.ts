import { setTimeout as sleep } from 'node:timers/promises';
import { eventually } from '../../../examples/support/eventually.ts';
import { Connection } from './connection.ts';
import type { Mix } from './mix.ts';

/** The times of this many of the latest requests are kept. */
const MAX_RECORDED: number = 2 ** 23;
/** Unanswered requests on one connection. Later ones wait in the client, and are due all the same. */
const MAX_IN_FLIGHT = 256;
const MAX_ERROR_TEXTS = 20;
const BATCH_BYTES: number = 64 * 1024;
const OUTPUT: Buffer = Buffer.alloc(16 * BATCH_BYTES);
const RECONNECT_MS = 5;
const UNANSWERED = -1;
const SKIPPED = -2;
/** The errors with which a node says that it does not lead, or no longer does. */
const NOT_LEADING = /^(MOVED|CLUSTERDOWN|NOTLEADER|LOADING|TIMEOUT|ERR leader transfer)\b/;

interface LoadSetup {
  readonly port: number;
  readonly mix: Mix;
  readonly perSecond: number;
  readonly connections: number;
  /** Returns the port to go on with, after a redirect or a lost connection. */
  findLeader(): Promise<number>;
  /** While a request has waited for this many milliseconds, its connection skips the later ones. */
  readonly maxBacklog?: number;
}

/** Of N clients, each sends every Nth request. So two request numbers describe its whole queue. */
interface Client {
  connection: Connection | null;
  nextToSend: number;
  nextToAnswer: number;
}

/**
 * Sends requests on schedule whatever the server does, and counts latency from when each was due.
 * When the leader changes, it reconnects and sends all unanswered requests again, as ioredis does.
 * Times are those of `performance.now()`.
 */
export class SteadyLoad {
  mix: Mix;
  startedAt = 0;
  answered = 0;
  skipped = 0;
  /** While this is set, requests are skipped instead of sent. */
  isPaused = false;
  /** How often it had to look for the leader, and when it last found one. */
  interruptions = 0;
  resumedAt = 0;
  /** Error replies by text, without redirects. */
  readonly errors: Map<string, number> = new Map();
  readonly #setup: LoadSetup;
  readonly #clients: readonly Client[];
  readonly #interval: number;
  readonly #maxBacklog: number;
  readonly #latency = new Float32Array(MAX_RECORDED);
  readonly #lateness = new Float32Array(MAX_RECORDED);
  /** The number of requests that have become due. */
  #due = 0;
  #tickedAt = 0;
  #timer: NodeJS.Timeout | null = null;

  constructor(setup: LoadSetup) {
    this.#setup = setup;
    this.mix = setup.mix;
    this.#interval = 1000 / setup.perSecond;
    this.#maxBacklog = (setup.maxBacklog ?? Number.POSITIVE_INFINITY) / this.#interval;
    this.#clients = Array.from({ length: setup.connections }, (_, i) => ({
      connection: null,
      nextToSend: i,
      nextToAnswer: i,
    }));
  }

  start(): void {
    this.#connect(this.#setup.port);
    this.startedAt = performance.now();
    this.#timer = setInterval(() => this.#tick(), 1);
  }

  stop(): void {
    if (this.#timer !== null) clearInterval(this.#timer);
    this.#timer = null;
    this.#disconnect();
  }

  /** Waits until all requests that are due by now have been answered. The load goes on meanwhile. */
  async catchUp(): Promise<void> {
    const due = this.#due;
    await eventually(
      'the replies to all requests',
      () => this.#clients.every(({ nextToAnswer }) => nextToAnswer >= due) || undefined,
    );
  }

  /** Sorted latencies of the requests due in this time. An unanswered one counts with its wait so far. */
  between(from: number, to: number): Float32Array {
    return this.#sorted(this.#latency, from, to);
  }

  /** The part of those latencies that this process caused, because its timer came late. */
  latenessBetween(from: number, to: number): Float32Array {
    return this.#sorted(this.#lateness, from, to);
  }

  #sorted(times: Float32Array, from: number, to: number): Float32Array {
    const [first = 0, end = 0] = [from, to].map((time) =>
      Math.min(this.#due, Math.max(0, Math.ceil((time - this.startedAt) / this.#interval))),
    );
    if (this.#due - first > MAX_RECORDED)
      throw new Error(
        `Only the last ${MAX_RECORDED} requests are recorded. Lower the time or the rate`,
      );
    return new Float32Array(Math.max(0, end - first))
      .map((_, i) => {
        const time = times[(first + i) % MAX_RECORDED] as number;
        return time === UNANSWERED ? this.#tickedAt - this.#dueAt(first + i) : time;
      })
      .filter((time) => time !== SKIPPED)
      .sort();
  }

  #dueAt(request: number): number {
    return this.startedAt + request * this.#interval;
  }

  #tick(): void {
    const now = performance.now();
    const first = this.#due;
    const clients = this.#clients;
    this.#tickedAt = now;
    for (; this.#dueAt(this.#due) <= now; this.#due++) {
      this.#latency[this.#due % MAX_RECORDED] = UNANSWERED;
      this.#lateness[this.#due % MAX_RECORDED] = now - this.#dueAt(this.#due);
    }
    for (let n = first; n < Math.min(this.#due, first + clients.length); n++)
      this.#send(clients[n % clients.length] as Client);
  }

  #send(client: Client): void {
    const step = this.#clients.length;
    if (this.isPaused || this.#due - client.nextToAnswer > this.#maxBacklog) {
      if (client.nextToAnswer < client.nextToSend) return;
      for (; client.nextToSend < this.#due; client.nextToSend += step) {
        this.#latency[client.nextToSend % MAX_RECORDED] = SKIPPED;
        this.skipped++;
      }
      client.nextToAnswer = client.nextToSend;
    }
    const end = Math.min(this.#due, client.nextToAnswer + MAX_IN_FLIGHT * step);
    while (client.nextToSend < end && client.connection?.isWritable) {
      let length = 0;
      for (; client.nextToSend < end && length < BATCH_BYTES; client.nextToSend += step)
        length = this.mix.write(client.nextToSend, OUTPUT, length);
      client.connection.write(OUTPUT, length);
    }
  }

  #receive(client: Client, error: string): void {
    if (error !== '') {
      if (NOT_LEADING.test(error)) {
        void this.#followLeader();
        return;
      }
      const text = this.errors.size < MAX_ERROR_TEXTS || this.errors.has(error) ? error : 'others';
      this.errors.set(text, (this.errors.get(text) ?? 0) + 1);
    }
    const request = client.nextToAnswer;
    this.#latency[request % MAX_RECORDED] = performance.now() - this.#dueAt(request);
    client.nextToAnswer += this.#clients.length;
    this.answered++;
  }

  #connect(port: number): void {
    for (const client of this.#clients) {
      client.connection = new Connection(port, {
        writable: () => this.#send(client),
        reply: (error) => this.#receive(client, error),
        lost: () => void this.#followLeader(),
      });
    }
  }

  #disconnect(): void {
    for (const client of this.#clients) {
      client.connection?.close();
      client.nextToSend = client.nextToAnswer;
    }
  }

  async #followLeader(): Promise<void> {
    this.#disconnect();
    this.interruptions++;
    await sleep(RECONNECT_MS);
    const port = await this.#setup.findLeader().catch((error: Error) => {
      this.errors.set(error.message, 1);
      return this.#setup.port;
    });
    if (this.#timer === null) return;
    this.resumedAt = performance.now();
    this.#connect(port);
  }
}
