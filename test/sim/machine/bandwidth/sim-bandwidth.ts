import { SimEvent } from '../event-queue.ts';
import type { SimKernel } from '../sim-kernel.ts';

/** Connections take turns with packets of about this many milliseconds. */
const PACKET_TIME = 0.5;
const MIN_PACKET_BYTES = 1500;

export interface Packet {
  readonly bytes: number;
  /** Its last byte has left. */
  sent(): void;
}

/**
 * The capacity of one direction between two machines. Connections share it equally, so a packet waits
 * for all earlier ones of its own connection, but only for one of each other connection.
 */
export class Bandwidth extends SimEvent {
  bytesPerMs: number = Number.POSITIVE_INFINITY;
  readonly #kernel: SimKernel;
  /** The packets of each connection, in the order in which the connections have their turns. */
  readonly #queues: Map<object, Packet[]> = new Map();

  constructor(kernel: SimKernel) {
    super();
    this.#kernel = kernel;
  }

  /** Whether packets must pass {@link send}. */
  get isLimited(): boolean {
    return this.bytesPerMs !== Number.POSITIVE_INFINITY || this.#queues.size > 0;
  }

  get packetBytes(): number {
    return Math.max(MIN_PACKET_BYTES, Math.ceil(this.bytesPerMs * PACKET_TIME));
  }

  send(connection: object, packet: Packet): void {
    const isIdle = this.#queues.size === 0;
    const queue = this.#queues.get(connection);
    if (queue === undefined) this.#queues.set(connection, [packet]);
    else queue.push(packet);
    if (isIdle) this.#begin(packet);
  }

  fire(): void {
    const [current] = this.#queues;
    if (current === undefined) return;
    const [connection, queue] = current;
    queue.shift()?.sent();
    this.#queues.delete(connection);
    if (queue.length > 0) this.#queues.set(connection, queue);
    const [next] = this.#queues.values();
    if (next?.[0] !== undefined) this.#begin(next[0]);
  }

  #begin({ bytes }: Packet): void {
    this.#kernel.schedule(this, this.#kernel.now + bytes / this.bytesPerMs);
  }
}
