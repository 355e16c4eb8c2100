import { isError, type Reply } from '../../../resp/reply.ts';
import { listIn, textIn } from '../../../resp/reply-parts.ts';
import type { Timer } from '../../../world/world.ts';
import type { ReplicationHost } from '../host.ts';
import { type Cursor, extentOf, FeedGap } from './cursor.ts';
import { READ_BYTES } from './feed-requests.ts';
import type { GroupFeed } from './group-feed.ts';
import { isGap, Leaders, type Reading, type Request, reasonOf } from './leaders.ts';
import { type Cut, Merger } from './merger.ts';

// All in ms.
const CUT_INTERVAL = 100;
/** The first pause of a cut that waits for a commit. It then grows with the wait. */
const MIN_DELAY = 10;
/** If no group has had an old lock or move for so long, the part that a cut waits for will never come. */
const MAX_UNEXPLAINED = 10_000;

interface FeedSetup {
  readonly host: ReplicationHost;
  readonly from: Cursor;
  /** The most bytes of a group's feed that may wait here for a missing part. */
  readonly limit: number;
  /** False while the consumer has not taken what it was sent. */
  hasRoom(): boolean;
  /** All groups have answered, or why not. It is asked again in either case. */
  reached(problem: string | null): void;
  /** `answers`: the last request for a cut that this one fulfils. */
  send(cut: Cut, answers: number): void;
  /** The feed cannot be continued. It is closed then. */
  ended(why: string): void;
}

/** Reads the feeds of all groups in rounds, and makes a cut of each round. */
export class ClusterFeed {
  /** The number of the consumer's last request for a cut. */
  requested = 0;
  readonly #setup: FeedSetup;
  readonly #leaders: Leaders;
  readonly #merger: Merger;
  /** By group: the offset from which the consumer may need the feed again. */
  readonly #needed: Map<string, number>;
  /** The places of the last cut that the consumer has acknowledged on this connection. */
  #stored: Cursor['places'] = [];
  /** The groups that have yet to answer a report of those. */
  readonly #reporting: Set<string> = new Set();
  /** The groups that are being asked where their feeds begin. */
  readonly #joining: Set<string> = new Set();
  /** When the cut that is being made was planned, and which request it answers if it is current. */
  #plan = { at: 0, requested: 0 };
  #answers = 0;
  #explainedAt = 0;
  #timer: Timer | null = null;
  #isClosed = false;

  constructor(setup: FeedSetup) {
    const { host, from } = setup;
    this.#setup = setup;
    this.#leaders = new Leaders(host, from.consumer);
    this.#merger = new Merger(from);
    this.#needed = new Map(from.places.map(({ group, offset }) => [group, offset]));
    this.#round();
  }

  /** The consumer has stored this cut. `later`: those that it was sent since. */
  acknowledge({ places }: Cursor, later: readonly Cursor[]): void {
    for (const { group, offset } of places) this.#needed.set(group, offset);
    this.#stored = places;
    const isIn = (group: string, all: Cursor['places']): boolean =>
      all.some((one) => one.group === group);
    for (const group of this.#needed.keys()) {
      if (this.#merger.feeds.has(group) || isIn(group, places)) continue;
      if (later.some((cursor) => isIn(group, cursor.places))) continue;
      this.#needed.delete(group);
      this.#leaders.leave(group);
    }
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
    // The consumer may return under another name, and would count twice. It may still need the backlogs.
    for (const { group } of this.#stored) this.#leaders.ask(group, ['WITHDRAW'], () => {});
    this.#leaders.close();
  }

  #round(): void {
    const { host } = this.#setup;
    const { requested } = this;
    const feeds = [...this.#merger.feeds.values()];
    const hasRoom = this.#setup.hasRoom();
    const requests = feeds.map(({ group, id, merged, parsed, received }): [string, Request] => {
      const isWanted = parsed - merged < READ_BYTES || this.#merger.awaited.includes(group);
      const size = hasRoom && isWanted ? READ_BYTES : 0;
      return [group, ['READ', id, this.#needed.get(group) ?? merged, received, size]];
    });
    this.#reportStored();
    this.#leaders.read(new Map(requests), (readings) => {
      let delay = CUT_INTERVAL;
      try {
        if (isError(readings) && isGap(readings)) throw new FeedGap(reasonOf(readings));
        if (!isError(readings)) requireMovedParts(feeds, readings);
        this.#setup.reached(isError(readings) ? reasonOf(readings) : null);
        if (isError(readings) || !hasRoom) this.#explainedAt = host.now();
        else delay = this.#merge(feeds, readings, requested);
      } catch (error) {
        if (!(error instanceof FeedGap)) throw error;
        for (const group of this.#needed.keys()) this.#leaders.leave(group);
        this.close();
        this.#setup.ended(error.message);
      }
      if (!this.#isClosed) this.#timer = host.world.timers.after(delay, () => this.#round());
    });
  }

  #reportStored(): void {
    for (const { group, id, offset } of this.#stored) {
      if (this.#reporting.has(group)) continue;
      this.#reporting.add(group);
      this.#leaders.ask(group, ['STORED', 'cluster', id, offset], () =>
        this.#reporting.delete(group),
      );
    }
  }

  /** Returns the delay before the next round. */
  #merge(feeds: readonly GroupFeed[], readings: readonly Reading[], requested: number): number {
    const merger = this.#merger;
    const now = this.#setup.host.now();
    const behind = new Set(merger.feeds.values());
    for (const [i, { id, limit, bytes, end, shift }] of readings.entries()) {
      const feed = feeds[i] as GroupFeed;
      feed.heardId(id, limit);
      feed.push(bytes, feed.received + bytes.length === end, shift);
      if (feed.received === end) behind.delete(feed);
    }
    if (!merger.isPlanned) {
      merger.plan(
        Math.min(...readings.map((one) => one.sourceTime ?? one.time + one.shift)),
        behind,
        requested > this.#answers,
      );
      this.#plan = { at: now, requested };
      this.#explainedAt = now;
    }
    const cut = merger.cut();
    this.#join();
    if (cut === null) return this.#await(readings, behind, now);
    if (cut.isCurrent) this.#answers = this.#plan.requested;
    this.#setup.send(cut, this.#answers);
    return cut.isCurrent && behind.size === 0 ? Math.max(0, this.#plan.at + CUT_INTERVAL - now) : 0;
  }

  #await(readings: readonly Reading[], behind: ReadonlySet<GroupFeed>, now: number): number {
    const { feeds, awaited } = this.#merger;
    const waited = now - this.#plan.at;
    const isReading = [...behind].some(({ group }) => awaited.includes(group));
    const isOpen = readings.some(({ openFor }) => (openFor ?? 0) >= waited / 2);
    if (isReading || isOpen) this.#explainedAt = now;
    const what = 'a part of a transaction or a slot move';
    if (now - this.#explainedAt > MAX_UNEXPLAINED) throw new FeedGap(`no group's feed has ${what}`);
    const held = Math.max(...[...feeds.values()].map(({ parsed, merged }) => parsed - merged));
    if (held > this.#setup.limit)
      throw new FeedGap(`${held} bytes wait for ${what}. Raise repl-backlog-size`);
    return isReading ? 0 : Math.min(CUT_INTERVAL, Math.max(MIN_DELAY, waited / 2));
  }

  /** Adds the feeds of groups that get their first slots. */
  #join(): void {
    for (const [group, moves] of this.#merger.newTargets()) {
      if (this.#joining.has(group)) continue;
      this.#joining.add(group);
      this.#leaders.ask(group, ['JOIN', ...moves], (reply) => this.#joined(group, reply));
    }
  }

  #joined(group: string, reply: Reply): void {
    const [id, offset] = listIn(reply);
    this.#joining.delete(group);
    // A group that is down may have the part.
    if (isError(reply) && !isGap(reply)) this.#explainedAt = this.#setup.host.now();
    if (typeof offset !== 'number') return;
    this.#merger.add({ group, id: textIn(id), offset, defines: false, moved: [] });
    if (!this.#needed.has(group)) this.#needed.set(group, offset);
  }
}

/**
 * A leader checks the offset that is read, but the consumer also has the parts that were moved up from
 * beyond it.
 */
function requireMovedParts(feeds: readonly GroupFeed[], readings: readonly Reading[]): void {
  for (const [i, { group, place }] of feeds.entries())
    if (extentOf(place) > (readings[i]?.limit ?? Number.POSITIVE_INFINITY))
      throw new FeedGap(`group ${group} lacks writes that the consumer has`);
}
