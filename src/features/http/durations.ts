import { Queue } from '../../base/queue.ts';
import type { Raft } from '../../raft/raft.ts';
import type { HttpHost } from './host.ts';

/** Upper bounds of the buckets, in seconds. */
export const BUCKETS: readonly number[] = [
  0.000_05, 0.000_1, 0.000_25, 0.000_5, 0.001, 0.002, 0.003, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25,
  0.5, 1, 2.5, 10,
];
/** Further batches are not timed until some are committed. */
const MAX_TIMED_BATCHES = 4096;

export class Histogram {
  /** Not cumulative; the last is for what exceeds all bounds. */
  readonly counts: Float64Array = new Float64Array(BUCKETS.length + 1);
  count = 0;
  sum = 0;

  observe(seconds: number): void {
    let bucket = 0;
    while (bucket < BUCKETS.length && seconds > (BUCKETS[bucket] as number)) bucket++;
    this.counts[bucket] = (this.counts[bucket] as number) + 1;
    this.count++;
    this.sum += seconds;
  }
}

/** Times the steps of a write, once per batch. */
export class Durations {
  readonly commit: Histogram = new Histogram();
  readonly fsync: Histogram = new Histogram();
  readonly apply: Histogram = new Histogram();
  /** The leader's batches that are not committed yet: the last entry of each, and its turn's time. */
  readonly #batches = new Queue<{ readonly index: number; readonly at: number }>();
  #last = 0;

  constructor(server: HttpHost) {
    server.node.events.timings = {
      synced: (microseconds) => this.fsync.observe(microseconds / 1e6),
      applied: (microseconds) => this.apply.observe(microseconds / 1e6),
      turnEnded: (raft) => this.#turnEnded(raft),
    };
    server.events.leadershipChanged.add(() => {
      while (this.#batches.length > 0) this.#batches.shift();
    });
  }

  #turnEnded(raft: Raft): void {
    if (raft.role !== 'leader') return;
    const { last, commit, now } = raft;
    const batches = this.#batches;
    if (last !== this.#last && batches.length < MAX_TIMED_BATCHES) {
      batches.push({ index: last, at: now });
    }
    this.#last = last;
    for (let first = batches.first; first !== undefined && first.index <= commit; ) {
      this.commit.observe((now - first.at) / 1000);
      batches.shift();
      first = batches.first;
    }
  }
}
