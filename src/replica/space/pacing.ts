/** The share of the room that is granted evenly over a snapshot's expected bytes. */
const EVEN_SHARE = 0.8;

/** A snapshot that is being written or received. */
export interface SnapshotProgress {
  readonly bytes: number;
  /** An estimate, which `bytes` may exceed. */
  readonly total: number;
}

/**
 * Hands out the last room of the log in step with the snapshot that will free it. Writers that got it
 * all at once would then stand still for the rest of the snapshot.
 */
export class Pacing {
  /** Size of the log when the snapshot began; null: none is under way. */
  #startBytes: number | null = null;

  /** The size that a log of `bytes` may have now, between `least` and `most`. Called periodically. */
  allowed(
    progress: SnapshotProgress | null,
    { bytes, least, most }: { bytes: number; least: number; most: number },
  ): number {
    this.#startBytes = progress === null ? null : Math.min(this.#startBytes ?? bytes, bytes);
    const from = Math.max(least, this.#startBytes ?? 0);
    if (progress === null || from >= most) return most;
    const done = progress.bytes / Math.max(1, progress.total);
    // Beyond the estimate the share approaches 1, so some room is always left.
    return from + (most - from) * (done <= 1 ? EVEN_SHARE * done : 1 - (1 - EVEN_SHARE) / done);
  }
}

/** Writers outpace snapshots if they wait for more than this share of one. */
const OUTPACED_SHARE = 1 / 4;
/** Writers that have waited for so many ms in all cause a warning, at most once in so many. */
const WARN_AFTER_MS = 5000;
const WARN_INTERVAL_MS = 60_000;

/** Measures how long writers wait for room in the log. */
export class WaitingShare {
  #polledAt = 0;
  /** Milliseconds of the snapshot under way, and those of them in which writers waited. */
  #duration = 0;
  #waited = 0;
  /** The end of the current interval for warnings, and the value of `milliseconds` that causes one. */
  #warning = { until: 0, at: 0 };
  /** Whether writers have spent much of the last snapshot waiting for it. */
  isOutpaced = false;
  /** For how long this node has made writers wait as their leader. */
  milliseconds = 0;

  /** `waited` is what has waited since the last call. Returns whether a warning is due. */
  poll(now: number, isUnderWay: boolean, waited: { writes: boolean; appends: boolean }): boolean {
    const passed = now - this.#polledAt;
    this.#polledAt = now;
    if (isUnderWay) {
      this.#duration += passed;
      if (waited.writes || waited.appends) this.#waited += passed;
    } else if (this.#duration > 0) {
      this.isOutpaced = this.#waited > OUTPACED_SHARE * this.#duration;
      this.#duration = 0;
      this.#waited = 0;
    }
    if (!waited.writes) return false;
    if (now > this.#warning.until)
      this.#warning = { until: now + WARN_INTERVAL_MS, at: this.milliseconds + WARN_AFTER_MS };
    this.milliseconds += passed;
    if (this.milliseconds < this.#warning.at) return false;
    this.#warning.at = Number.POSITIVE_INFINITY;
    return true;
  }
}
