import { setTimeout as sleep } from 'node:timers/promises';
import type { Reply } from '../../../src/resp/reply.ts';
import type { Load } from '../../support/load.ts';
import type { Connection } from './plain-connection.ts';

const PAUSE_MS = 25;

/** A blocking command without a timeout, and the write that serves it. Elements are numbers from 1. */
export interface Kind {
  readonly name: string;
  prepare?(key: string): string[];
  push(key: string, element: number): string[];
  /** `last`: the element that this waiter got before. */
  wait(key: string, last: number): string[];
  /** Where the element is in the flattened reply. */
  readonly place: number;
  /** Every waiter gets every element. */
  readonly isShared?: true;
}

const rpush = (key: string, n: number): string[] => ['RPUSH', key, `${n}`];
const xadd = (key: string, n: number): string[] => ['XADD', key, `${n}-0`, 'n', `${n}`];
const words = (line: string): string[] => line.split(' ');

export const KINDS: readonly Kind[] = [
  { name: 'BLPOP', push: rpush, wait: (key) => ['BLPOP', key, '0'], place: 1 },
  {
    name: 'BRPOP',
    push: (key, n) => ['LPUSH', key, `${n}`],
    wait: (key) => ['BRPOP', key, '0'],
    place: 1,
  },
  {
    name: 'BLMOVE',
    push: rpush,
    wait: (key) => words(`BLMOVE ${key} ${key}:taken LEFT RIGHT 0`),
    place: 0,
  },
  {
    name: 'BZPOPMIN',
    push: (key, n) => ['ZADD', key, `${n}`, `${n}`],
    wait: (key) => ['BZPOPMIN', key, '0'],
    place: 1,
  },
  {
    name: 'XREADGROUP',
    prepare: (key) => words(`XGROUP CREATE ${key} group 0 MKSTREAM`),
    push: xadd,
    wait: (key) => words(`XREADGROUP GROUP group consumer COUNT 1 BLOCK 0 STREAMS ${key} >`),
    place: 3,
  },
  {
    name: 'XREAD',
    push: xadd,
    wait: (key, last) => words(`XREAD COUNT 1 BLOCK 0 STREAMS ${key} ${last}-0`),
    place: 3,
    isShared: true,
  },
];

/** One key with a producer and blocked consumers, and a record of what went in and what came out. */
export class Channel {
  readonly kind: Kind;
  readonly key: string;
  /** The elements that each waiter got. */
  readonly received: number[][] = [];
  /** The waiters that have not got a final element yet. */
  waiting = 0;
  readonly #acknowledged: number[] = [];
  #sent = 0;
  /** Elements above this one end a waiter. */
  #lastOrdinary = Number.POSITIVE_INFINITY;
  /** For each wait that ended with its node: the elements that may have been on their way to it. */
  readonly #atRisk: Set<number>[] = [];

  constructor(kind: Kind, key: string) {
    this.kind = kind;
    this.key = key;
  }

  get delivered(): number {
    return this.received.reduce((sum, { length }) => sum + length, 0);
  }

  feed(load: Load, connection: Connection): void {
    load.add(async () => {
      await this.#push(connection);
      await sleep(PAUSE_MS);
    });
  }

  async #push(connection: Connection): Promise<void> {
    const element = ++this.#sent;
    const replies = await connection.send(this.kind.push(this.key, element));
    if (replies !== null) this.#acknowledged.push(element);
  }

  /** Takes elements until {@link finish}. */
  async consume(connection: Connection): Promise<void> {
    const received: number[] = [];
    this.received.push(received);
    this.waiting++;
    while (!connection.closed && (received.at(-1) ?? 0) <= this.#lastOrdinary) {
      const replies = await connection.send(this.kind.wait(this.key, received.at(-1) ?? 0));
      if (replies === null) {
        this.#atRisk.push(new Set(this.#undelivered()));
        await sleep(PAUSE_MS);
        continue;
      }
      const element = Number((replies as unknown[]).flat(5)[this.kind.place] as Reply);
      if (element > 0) received.push(element);
      else connection.complain(`${this.kind.name} without a timeout: ${JSON.stringify(replies)}`);
    }
    this.waiting--;
  }

  #undelivered(): number[] {
    const delivered = new Set(this.received.flat());
    return Array.from({ length: this.#sent }, (_, i) => i + 1).filter((n) => !delivered.has(n));
  }

  /** Sends each waiter a final element. */
  async finish(connection: Connection): Promise<void> {
    this.#lastOrdinary = this.#sent;
    const count = this.kind.isShared ? 1 : this.received.length;
    for (let i = 0; i < count; i++) await this.#push(connection);
  }

  /** Acknowledged elements that no waiter got. */
  get lost(): number[] {
    const delivered = new Set(this.received.flat());
    return this.#acknowledged.filter((n) => !delivered.has(n));
  }

  /** A wait on a killed node may lose one element that was pushed before the kill. Nothing else is right. */
  problems(): string[] {
    const found: string[] = [];
    const audiences = this.kind.isShared ? this.received : [this.received.flat()];
    for (const elements of audiences) {
      const seen = new Set<number>();
      for (const n of elements) {
        if (seen.has(n)) found.push(`${n} was delivered twice`);
        seen.add(n);
      }
      const excuses = this.kind.isShared ? [] : [...this.#atRisk];
      for (const n of this.#acknowledged.filter((n) => !seen.has(n))) {
        const excuse = excuses.findIndex((elements) => elements.has(n));
        if (excuse < 0) found.push(`${n} was lost`);
        else excuses.splice(excuse, 1);
      }
    }
    return found.map((text) => `${this.key}: ${text}`);
  }
}
