import type { UpTo } from '../../commands/observer.ts';

/**
 * Between two powers of two there are this many steps of equal width, so a duration is known to
 * within 1 %.
 */
const STEPS = 128;
const STEP_BITS = 7;
/** Longer durations are capped at this many nanoseconds. */
const LONGEST: number = 2 ** 30 - 1;
const BUCKETS: number = (31 - STEP_BITS) * STEPS;
/** The lowest bucket boundary that is reported, in nanoseconds. */
const FIRST_BOUNDARY = 1024;

/** A histogram of durations, with logarithmic buckets. */
export class Distribution {
  readonly #counts = new Float64Array(BUCKETS);
  #total = 0;

  add(microseconds: number, count: number): void {
    const bucket = bucketOf(Math.min(LONGEST, Math.max(0, Math.round(microseconds * 1000))));
    this.#counts[bucket] = (this.#counts[bucket] as number) + count;
    this.#total += count;
  }

  /** Returns the microseconds within which this percentage of the calls finished. */
  percentile(percent: number): number {
    const wanted = Math.max(1, Math.round((percent / 100) * this.#total));
    let count = 0;
    for (let bucket = 0; bucket < BUCKETS; bucket++) {
      count += this.#counts[bucket] as number;
      if (count >= wanted) return endOf(bucket) / 1000;
    }
    return 0;
  }

  /** Returns the number of calls up to each power of two. Boundaries that add no call are left out. */
  cumulative(): UpTo[] {
    const rows: UpTo[] = [];
    let count = 0;
    let bucket = 0;
    let shown = 0;
    for (let boundary = FIRST_BOUNDARY; shown < this.#total; boundary *= 2) {
      const last = boundary > LONGEST ? BUCKETS - 1 : bucketOf(boundary);
      while (bucket <= last) count += this.#counts[bucket++] as number;
      if (count === shown) continue;
      rows.push([Math.floor(endOf(last) / 1000), count]);
      shown = count;
    }
    return rows;
  }
}

function bucketOf(nanoseconds: number): number {
  const shift = Math.max(0, 31 - STEP_BITS - Math.clz32(nanoseconds));
  return shift * STEPS + (nanoseconds >>> shift);
}

/** Returns the longest duration that falls in this bucket. */
function endOf(bucket: number): number {
  const shift = Math.max(0, Math.floor(bucket / STEPS) - 1);
  return (bucket - shift * STEPS + 1) * 2 ** shift - 1;
}
