import type { RunningFeed } from '../../../replica/feed/feed.ts';

/** In ms: how often a node reports a copy that is connected to it, at least, and how long a report counts. */
export const REPORT_INTERVAL = 500;
const REPORT_LIFETIME = 2000;
const MAX_COPIES = 1024;

export type StoredOffset = readonly [name: string, offset: number];

interface Report {
  readonly offset: number;
  /** The copy reads the merged feed of all groups, and not this group's own. */
  readonly isOfCluster: boolean;
}

/** On a leader: how far each copy has stored the feed, at whichever node it is connected. */
export class StoredOffsets {
  readonly #now: () => number;
  readonly #reports: Map<string, Report & { readonly until: number }> = new Map();
  #feed: RunningFeed | null = null;

  constructor(now: () => number) {
    this.#now = now;
  }

  /** Returns false if there are too many copies. */
  note(feed: RunningFeed, name: string, report: Report): boolean {
    this.expire(feed);
    if (this.#reports.size >= MAX_COPIES && !this.#reports.has(name)) return false;
    // A connection that the copy has given up may still be reported.
    if (report.offset < (this.#reports.get(name)?.offset ?? 0)) return true;
    this.#reports.set(name, { ...report, until: this.#now() + REPORT_LIFETIME });
    return true;
  }

  forget(name: string): void {
    this.#reports.delete(name);
  }

  list(feed: RunningFeed, isOfCluster: boolean): StoredOffset[] {
    this.expire(feed);
    return [...this.#reports]
      .filter(([, report]) => report.isOfCluster === isOfCluster)
      .map(([name, { offset }]) => [name, offset]);
  }

  /** Forgets old reports, and all that are about another feed than this. */
  expire(feed: RunningFeed | null): void {
    const now = this.#now();
    for (const [name, { until }] of this.#reports)
      if (feed !== this.#feed || now >= until) this.#reports.delete(name);
    this.#feed = feed;
  }
}
