/** A message to the clients that have subscribed to a channel. */
export interface Message {
  /** `shard`: sent by SPUBLISH, for those who used SSUBSCRIBE. */
  readonly kind: 'channel' | 'shard';
  readonly channel: string;
  readonly text: string | Uint8Array;
  /** A keyspace notification, which stays in its group. */
  readonly isNotification?: true;
  /** From another group, which also sends it to each node for the standalone port. */
  readonly isForMainPort?: boolean;
}

/** Approximate bytes of a message besides its channel and text. */
export const MESSAGE_BYTES = 128;
/** Beyond this many bytes of notifications from one entry, only those with a subscriber are kept. */
const UNFILTERED_BYTES: number = 4 * 1024 ** 2;
/** Beyond this none are. On the wire that is more than the default output limit of a subscriber. */
const MAX_NOTIFICATION_BYTES: number = 96 * 1024 ** 2;

/**
 * What commands have published while they ran. Whoever ran them takes it, to deliver it; it is no part
 * of the replicated state.
 */
export class Outbox {
  #messages: Message[] = [];
  #addedBytes = 0;
  /** How many clients will get a message, as far as this node knows. Set by the server. */
  receivers: (message: Message) => number = () => 0;
  /** Called when a notification that has a subscriber is dropped. Set by the server. */
  overflowed: () => void = () => {};

  get isEmpty(): boolean {
    return this.#messages.length === 0;
  }

  get length(): number {
    return this.#messages.length;
  }

  /** Drops all but the first `length` messages. */
  truncate(length: number): void {
    this.#messages.length = length;
    this.#addedBytes = 0;
  }

  /** Returns the number of receivers. */
  publish(message: Message): number {
    this.#messages.push(message);
    return this.receivers(message);
  }

  /** For keyspace notifications. No budget can bound them, because each node has its own settings. */
  add(message: Message): void {
    if (this.#addedBytes > UNFILTERED_BYTES && this.receivers(message) === 0) return;
    if (this.#addedBytes > MAX_NOTIFICATION_BYTES) {
      this.overflowed();
      return;
    }
    this.#addedBytes += MESSAGE_BYTES + message.channel.length + message.text.length;
    this.#messages.push(message);
  }

  take(): readonly Message[] {
    const messages = this.#messages;
    this.#messages = [];
    this.#addedBytes = 0;
    return messages;
  }
}
