import { MIN_ENTRY_BYTES } from '../../../budget/budget.ts';
import type { Settings } from '../../../config/settings.ts';
import type { FeedState } from '../../../keyspace/feed.ts';
import type { Keyspace } from '../../../keyspace/keyspace.ts';

/** In ms: how long a leader keeps what the log asks for, for consumers that have yet to find it. */
const GRACE = 15_000;
const MAX_CONSUMERS = 64;
/** The backlog may take so many times the memory that an entry is granted. */
const ENTRY_SHARES = 4;

interface Need {
  readonly offset: number;
  readonly until: number;
}

/** The most that a node keeps of one feed for the consumers of the cluster. */
export function retentionLimit(settings: Settings, { entryBytes }: Keyspace): number {
  const { hard } = settings.clientOutputBufferLimit.replica;
  const affordable = ENTRY_SHARES * (entryBytes ?? MIN_ENTRY_BYTES);
  return Math.max(settings.replBacklogSize, Math.min(hard || affordable, affordable));
}

/** On a leader: how much of its feed it keeps for the consumers of the cluster. */
export class Retention {
  readonly #consumers: Map<string, Need> = new Map();
  #inherited: Need | null = null;
  #feed: FeedState | null = null;
  #joins: FeedState['joins'];
  #wholeUntil: FeedState['wholeUntil'];

  get hasConsumers(): boolean {
    return this.#consumers.size > 0;
  }

  /** Returns false if there are too many consumers. */
  renew(consumer: string, need: Need): boolean {
    if (this.#consumers.size >= MAX_CONSUMERS && !this.#consumers.has(consumer)) return false;
    this.#consumers.set(consumer, need);
    return true;
  }

  leave(consumer: string): void {
    this.#consumers.delete(consumer);
  }

  /** The lowest offset that is needed; null: none is. */
  get lowest(): number | null {
    let lowest = this.#inherited?.offset ?? null;
    for (const { offset } of this.#consumers.values()) lowest = Math.min(lowest ?? offset, offset);
    return lowest;
  }

  /** `feed` is null unless this node leads and has one. */
  update(feed: FeedState | null, now: number): void {
    if (feed !== this.#feed) this.#consumers.clear();
    if (
      feed !== this.#feed ||
      feed?.joins !== this.#joins ||
      feed?.wholeUntil !== this.#wholeUntil
    ) {
      const offset = feed?.neededFrom ?? null;
      this.#inherited = offset === null ? null : { offset, until: now + GRACE };
    }
    this.#feed = feed;
    this.#joins = feed?.joins;
    this.#wholeUntil = feed?.wholeUntil;
    if (this.#inherited !== null && now >= this.#inherited.until) this.#inherited = null;
    for (const [consumer, { until }] of this.#consumers)
      if (now >= until) this.#consumers.delete(consumer);
  }
}
