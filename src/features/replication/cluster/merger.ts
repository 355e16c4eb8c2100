import type { MoveMark } from '../../../commands/feed/marks.ts';
import { encodeCommand } from '../../../resp/command-encoder.ts';
import { type Cursor, FeedGap, type Place } from './cursor.ts';
import { type Block, GroupFeed, type Tie } from './group-feed.ts';
import { jointEffects, moveEffects, writeTransaction } from './joint-effects.ts';

/** A cut takes about so much of one feed at most, because a standby applies it without a pause. */
const MAX_CUT_BYTES: number = 2 * 1024 * 1024;
const SECOND = 1000;

export interface Cut {
  readonly cursor: Cursor;
  /** The commands since the last cut. The last is a PING with the cursor's time. */
  readonly bytes: Buffer;
  readonly hasWrites: boolean;
  /** It has all that the feeds had when it was planned. */
  readonly isCurrent: boolean;
}

interface Goal {
  readonly offsets: ReadonlyMap<GroupFeed, number>;
  readonly time: number;
  readonly isCurrent: boolean;
}

type Found = readonly [feed: GroupFeed, block: Block];

/** Merges the feeds of all groups into one sequence of whole transactions, without I/O: see SPEC.md. */
export class Merger {
  /** By group. */
  readonly feeds: Map<string, GroupFeed> = new Map();
  /** While a cut is incomplete: the groups of whose feeds it needs more. */
  awaited: readonly string[] = [];
  /** What all cursors of this consumer have in common. */
  readonly #consumer: Pick<Cursor, 'consumer' | 'missedMoves'>;
  #time: number;
  #goal: Goal | null = null;
  #out: Buffer[] = [];
  #hasWrites = false;
  /** The feeds whose first block is waiting for another feed. */
  readonly #waiting: Set<GroupFeed> = new Set();

  constructor({ consumer, missedMoves, time, places }: Cursor) {
    this.#consumer = { consumer, ...(missedMoves && { missedMoves }) };
    this.#time = time;
    for (const place of places) this.add(place);
  }

  get isPlanned(): boolean {
    return this.#goal !== null;
  }

  add(place: Place): void {
    this.feeds.set(place.group, new GroupFeed(place, this.#time));
    // A planned cut may lack this group's writes.
    if (this.#goal !== null) this.#goal = { ...this.#goal, time: this.#time, isCurrent: false };
  }

  /** The groups that are given slots and have no feed here, with the ids of those moves. */
  newTargets(): Map<string, string[]> {
    const targets = new Map<string, string[]>();
    for (const tie of [...this.feeds.values()].flatMap((feed) => feed.ties())) {
      if (tie.kind !== 'release' || tie.target === undefined || this.feeds.has(tie.target))
        continue;
      targets.set(tie.target, [...(targets.get(tie.target) ?? []), tie.id]);
    }
    return targets;
  }

  /**
   * Chooses the next cut. The feeds have all that was written by `time`, except those that are `behind`.
   * Unless the cut `takesAll`, the writes of a later second wait for the next one, when the other feeds
   * have caught up.
   */
  plan(time: number, behind: ReadonlySet<GroupFeed>, takesAll = false): void {
    const offered = new Map<GroupFeed, Block[]>();
    let horizon = Number.POSITIVE_INFINITY;
    for (const feed of this.feeds.values()) {
      const all = feed.blocks.toArray();
      const blocks = all.filter(({ end }, i) => i === 0 || end - feed.merged <= MAX_CUT_BYTES);
      offered.set(feed, blocks);
      if (behind.has(feed) || blocks.length < all.length)
        horizon = Math.min(horizon, blocks.at(-1)?.time ?? feed.time);
    }
    const offsets = new Map<GroupFeed, number>();
    for (const [feed, blocks] of offered) {
      // A block waits only once, so that a clock that is ahead or has stopped holds nothing back.
      const waitsFrom = takesAll ? feed.parsed : feed.planned;
      const isDue = (block: Block): boolean =>
        block.time <= horizon && (block.end <= waitsFrom || secondOf(block.time) <= secondOf(time));
      offsets.set(feed, blocks.findLast(isDue)?.end ?? 0);
      feed.planned = feed.parsed;
    }
    this.#goal = { offsets, time: Math.min(time, horizon), isCurrent: !Number.isFinite(horizon) };
  }

  /**
   * Returns the planned cut, or null if that needs more of the {@link awaited} feeds. Throws a
   * {@link FeedGap}.
   */
  cut(): Cut | null {
    const goal = this.#goal;
    if (goal === null) return null;
    for (let next = this.#earliest(goal); next !== null; next = this.#earliest(goal)) {
      const [feed, block] = next;
      const time = Math.min(block.time, goal.time);
      if (secondOf(time) > secondOf(this.#time)) this.#tellTime(time);
      if (!this.#advance(feed, block.end)) return null;
    }
    this.#tellTime(goal.time);
    const places = [...this.feeds.values()].map(({ place }) => place);
    const cursor = { ...this.#consumer, time: this.#time, places };
    const bytes = Buffer.concat(this.#out);
    const cut = { cursor, bytes, hasWrites: this.#hasWrites, isCurrent: goal.isCurrent };
    this.#goal = null;
    this.#out = [];
    this.#hasWrites = false;
    this.awaited = [];
    return cut;
  }

  #earliest({ offsets }: Goal): Found | null {
    let found: Found | null = null;
    for (const feed of this.feeds.values()) {
      const block = feed.blocks.first;
      if (block === undefined || block.end > (offsets.get(feed) ?? 0)) continue;
      if (found === null || block.time < found[1].time) found = [feed, block];
    }
    return found;
  }

  #tellTime(time: number): void {
    this.#time = Math.max(this.#time, Math.floor(time));
    this.#out.push(encodeCommand(['PING', String(this.#time)]));
  }

  /** Merges a feed up to an offset, with all that this depends on. False: something has not arrived. */
  #advance(feed: GroupFeed, offset: number): boolean {
    while (feed.merged < offset) {
      const block = feed.blocks.first as Block;
      if (this.#waiting.has(feed))
        throw new FeedGap(`the feed of group ${feed.group} contradicts the others`);
      this.#waiting.add(feed);
      const length = this.#out.length;
      const isMerged = feed.moved.has(block.end) || this.#merge(feed, block);
      this.#hasWrites ||= this.#out.length > length;
      this.#waiting.delete(feed);
      if (!isMerged) return false;
      feed.pass(block);
      if (hasLeft(feed, block)) {
        this.feeds.delete(feed.group);
        return true;
      }
    }
    return true;
  }

  #merge(feed: GroupFeed, block: Block): boolean {
    const { tie, content } = block;
    switch (tie?.kind) {
      case 'decide':
        return this.#transaction(block, tie.id, tie.writers);
      case 'release':
        return this.#move(feed, block, tie);
      case 'commit':
        return this.#reach([feed, block], this.#find([tie.home], 'decide', tie.id));
      case 'take':
        return this.#reach([feed, block], this.#find([...this.feeds.keys()], 'release', tie.id));
      case 'return':
      case 'slots':
        throw new FeedGap(`the slots of group ${feed.group} have changed without a move`);
      default:
        if (Buffer.isBuffer(content)) this.#out.push(content);
        else writeTransaction(jointEffects([block]), this.#out);
        return true;
    }
  }

  /** Null: none of these groups has sent the block yet. */
  #find(groups: readonly string[], kind: Tie['kind'], id: string): Found | null {
    for (const group of groups) {
      const feed = this.feeds.get(group);
      const block = feed?.find(kind, id);
      if (feed !== undefined && block !== undefined) return [feed, block];
    }
    // Any feed may have the release that leads to an unknown group.
    this.awaited = groups.every((group) => this.feeds.has(group)) ? groups : [...this.feeds.keys()];
    return null;
  }

  /** Merges another feed up to the block that takes this part along. */
  #reach([feed, part]: Found, origin: Found | null): boolean {
    if (origin === null || !this.#advance(origin[0], origin[1].end)) return false;
    if (feed.moved.has(part.end)) return true;
    throw new FeedGap(`group ${feed.group} has a part that group ${origin[0].group} does not name`);
  }

  #transaction(decision: Block, id: string, writers: readonly string[]): boolean {
    const parts: Found[] = [];
    for (const group of writers) {
      const part = this.#find([group], 'commit', id);
      if (part === null) return false;
      const [feed] = part;
      if (!this.#advance(feed, feed.find('lock', id)?.end ?? 0)) return false;
      parts.push(part);
    }
    writeTransaction(jointEffects([decision, ...parts.map(([, block]) => block)]), this.#out);
    for (const [feed, { end }] of parts) feed.moved.add(end);
    return true;
  }

  #move({ group }: GroupFeed, release: Block, { id, target = '' }: MoveMark): boolean {
    const found = this.#find([group], 'return', id) ?? this.#find([target, group], 'take', id);
    if (found === null) return false;
    const [feed, take] = found;
    writeTransaction(moveEffects(release, take), this.#out);
    feed.moved.add(take.end);
    return true;
  }
}

function secondOf(time: number): number {
  return Math.floor(time / SECOND);
}

/** Whether the group has given its last slots away with this block, and is not known to get others. */
function hasLeft(feed: GroupFeed, { tie }: Block): boolean {
  if (tie?.kind !== 'release' || tie.slots.length > 0) return false;
  return feed.moved.size === 0 && feed.ties().length === 0;
}
