import { Queue } from '../../../base/queue.ts';
import type { GroupClient } from '../../../client/group-client.ts';
import { MESSAGE_BYTES, type Message } from '../../../keyspace/outbox.ts';
import { isError } from '../../../resp/reply.ts';
import type { Calls } from '../calls/calls.ts';
import type { GroupsHost } from '../host.ts';

/** For one group. Further messages are dropped; a single one may be larger. */
const MAX_QUEUED_BYTES: number = 32 * 1024 * 1024;
const BATCH_BYTES = 512 * 1024;
/** The answer of a group whose nodes all fetch the sender's messages themselves. */
export const ALL_WATCH = 1;

function bytesOf({ channel, text }: Message): number {
  return MESSAGE_BYTES + channel.length + text.length;
}

/** Messages on their way to the leader of one group: one batch at a time, and none twice. */
export class MessageStream {
  readonly #host: GroupsHost;
  readonly #calls: Calls;
  readonly #group: string;
  readonly #client: GroupClient;
  /** The words that put a batch in order: sender, term and number. */
  readonly #nextPlace: () => readonly string[];
  #queue: Queue<Message> = new Queue();
  #bytes = 0;
  #isBusy = false;
  #isLosing = false;
  #isNeeded = true;

  constructor(host: GroupsHost, calls: Calls, group: string, nextPlace: () => readonly string[]) {
    this.#host = host;
    this.#calls = calls;
    this.#group = group;
    this.#nextPlace = nextPlace;
    this.#client = calls.client(group);
  }

  add(message: Message): void {
    if (!this.#isNeeded) return;
    if (this.#bytes > MAX_QUEUED_BYTES) {
      this.#lost(`more than ${MAX_QUEUED_BYTES} bytes are waiting`);
      return;
    }
    this.#queue.push(message);
    this.#bytes += bytesOf(message);
    if (this.#isBusy) return;
    this.#isBusy = true;
    this.#host.later(() => this.#send());
  }

  #send(): void {
    this.#isBusy = this.#queue.length > 0;
    if (!this.#isBusy) return;
    const words: (string | Uint8Array)[] = [
      'RAFT.SLOTS',
      'MESSAGES',
      this.#group,
      ...this.#nextPlace(),
    ];
    const before = this.#bytes;
    while (this.#queue.length > 0 && before - this.#bytes < BATCH_BYTES) {
      const message = this.#queue.shift() as Message;
      this.#bytes -= bytesOf(message);
      words.push(message.kind, message.channel, message.text);
    }
    const { timeout } = this.#calls;
    const sentAt = this.#host.now();
    this.#client.call(words, { timeout, isIdempotent: false }, (reply) => {
      if (reply === ALL_WATCH) this.#isNeeded = false;
      if (isError(reply)) this.#lost(reply.text);
      else if (this.#queue.length === 0) this.#isLosing = false;
      if (isError(reply) && this.#host.now() - sentAt >= timeout) this.#clear();
      this.#send();
    });
  }

  #lost(why: string): void {
    if (!this.#isLosing)
      this.#host.logger.warning(`Subscribers in group ${this.#group} may miss messages: ${why}`);
    this.#isLosing = true;
  }

  #clear(): void {
    this.#queue = new Queue();
    this.#bytes = 0;
  }

  close(): void {
    this.#clear();
    this.#client.close();
  }
}
