/** Milliseconds without a sign of progress after which a snapshot is not waited for. */
const PATIENCE_MS = 2000;

/** What a node sees of the snapshot that it needs. */
export interface SnapshotNeed {
  /** It has asked another node for one, and is not busy storing one. */
  readonly isAsking: boolean;
  /** How much of it has arrived. */
  readonly bytes: number;
  /** Snapshots installed so far. */
  readonly installed: number;
}

/**
 * A witness, or a node that has discarded its state, can shorten its log only with another node's
 * snapshot. It may hold up appends only while that snapshot is visibly on its way: the other node may be
 * unable to write or send it, and may need this node for every commit.
 */
export class AwaitedSnapshot {
  #progressAt = 0;
  #isPromised = false;
  /** The most that has arrived: a transfer that fails and begins again makes no progress. */
  #bytes = 0;
  #installed = 0;
  /** It has stopped coming. This lasts until one is installed. */
  isOverdue = false;

  /** The other node says that it is writing the snapshot. */
  promised(): void {
    this.#isPromised = true;
  }

  poll(now: number, { isAsking, bytes, installed }: SnapshotNeed): void {
    if (installed !== this.#installed) {
      this.#installed = installed;
      this.#bytes = 0;
      this.#progressAt = now;
      this.isOverdue = false;
    }
    if (!isAsking || this.#isPromised || bytes > this.#bytes) this.#progressAt = now;
    this.#isPromised = false;
    this.#bytes = Math.max(this.#bytes, bytes);
    this.isOverdue ||= now > this.#progressAt + PATIENCE_MS;
  }
}
