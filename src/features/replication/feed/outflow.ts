import type { BufferLimit } from '../../../config/settings.ts';
import type { RunningFeed } from '../../../replica/feed/feed.ts';
import type { Socket } from '../../../world/world.ts';

/** No more is copied from the backlog while the socket holds this much. */
const MAX_UNSENT_BYTES: number = 1024 * 1024;
/** Of one turn, so that a replica that catches up holds up no client. */
const MAX_BYTES_AT_ONCE: number = 4 * 1024 * 1024;

/** One replica's place in the backlog, which keeps everything after it. */
export class Outflow {
  readonly feed: RunningFeed;
  /** The next byte to send. */
  offset: number;
  #overSoftLimitSince: number | null = null;

  constructor(feed: RunningFeed, offset: number) {
    this.feed = feed;
    this.offset = offset;
  }

  /** Writes no byte beyond the offset `limit`. Returns how many it has written. */
  send(socket: Socket, limit: number): number {
    const { backlog } = this.feed;
    const from = this.offset;
    const until = Math.min(backlog.end, from + MAX_BYTES_AT_ONCE);
    while (this.offset < Math.min(until, limit) && socket.buffered < MAX_UNSENT_BYTES) {
      const bytes = backlog.read(this.offset).subarray(0, limit - this.offset);
      this.offset += bytes.length;
      socket.write(bytes);
    }
    return this.offset - from;
  }

  get unsent(): number {
    return this.feed.backlog.end - this.offset;
  }

  /** As in Redis, a limit below the size of the backlog counts as that size: it would free nothing. */
  exceeds({ hard, soft, seconds }: BufferLimit, backlogSize: number, now: number): boolean {
    const { unsent } = this;
    if (soft === 0 || unsent <= Math.max(soft, backlogSize)) this.#overSoftLimitSince = null;
    else this.#overSoftLimitSince ??= now;
    if (now - (this.#overSoftLimitSince ?? now) > seconds * 1000) return true;
    return hard > 0 && unsent > Math.max(hard, backlogSize);
  }
}
