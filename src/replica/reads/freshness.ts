import type { LogIndex } from '../../base/ids.ts';
import { Queue } from '../../base/queue.ts';

/** The clock may run slow by this fraction, as for leases. */
const MAX_DRIFT = 0.1;
/** So many probes are sent within one bound. That also limits how many are kept. */
const PROBES_PER_BOUND = 20;
/** Milliseconds between two probes at most, so that reads resume soon under a long bound. */
const MAX_PROBE_INTERVAL = 1000;

/** Both clocks of this node, in ms. Only the wall clock shows that a machine was suspended. */
export interface Instant {
  readonly monotonic: number;
  readonly wall: number;
}

interface Probe extends Instant {
  readonly sequence: number;
}

/**
 * Bounds the staleness of a follower (raft/SPEC.md, R17). A probe asks the leader for a read index, which
 * covers every write that was acknowledged before the probe was sent. So its age counts from then, however
 * long the answer and the entries take.
 */
export class Freshness {
  readonly #unanswered: Queue<Probe> = new Queue();
  readonly #answered: Queue<Probe & { readonly index: LogIndex }> = new Queue();
  #last: Probe | null = null;

  /** Returns the number of a probe that is to be sent now, or null if none is due. */
  probe(now: Instant, bound: number): number | null {
    const interval = Math.min(bound / PROBES_PER_BOUND, MAX_PROBE_INTERVAL);
    if (this.#last !== null && ageOf(this.#last, now) < interval) return null;
    dropExpired(this.#unanswered, now, bound);
    dropExpired(this.#answered, now, bound);
    this.#last = { ...now, sequence: (this.#last?.sequence ?? 0) + 1 };
    this.#unanswered.push(this.#last);
    return this.#last.sequence;
  }

  answered(sequence: number, index: LogIndex): void {
    const probes = this.#unanswered;
    for (; probes.first !== undefined && probes.first.sequence <= sequence; probes.shift())
      if (probes.first.sequence === sequence) this.#answered.push({ ...probes.first, index });
  }

  /** The entry that a read must see to be within the bound. Null: no leader has answered in time. */
  requiredIndex(now: Instant, bound: number): LogIndex | null {
    dropExpired(this.#answered, now, bound);
    return this.#answered.first?.index ?? null;
  }
}

function ageOf(probe: Probe, now: Instant): number {
  return Math.max(now.monotonic - probe.monotonic, now.wall - probe.wall);
}

function dropExpired<P extends Probe>(probes: Queue<P>, now: Instant, bound: number): void {
  while (probes.first !== undefined && ageOf(probes.first, now) > bound * (1 - MAX_DRIFT))
    probes.shift();
}
