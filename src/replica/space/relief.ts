import type { NodeId } from '../../base/ids.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import type { Raft } from '../../raft/raft.ts';
import type { Snapshots } from '../snapshot/snapshots.ts';

/** Another snapshot is worth it once the dataset is down to this share, and at most once in so many ms. */
const SHRUNK = 15 / 16;
const INTERVAL_MS = 5000;

export interface ReliefSetup {
  readonly raft: Raft;
  readonly keyspace: Keyspace;
  readonly snapshots: Snapshots;
}

/**
 * Brings deletions to members that lack disk space, as a snapshot. A witness applies no entries, and an
 * excused member would first have to store all the data that has been deleted since.
 */
export class Relief {
  readonly #setup: ReliefSetup;
  #peak = 0;
  #nextAt = 0;

  constructor(setup: ReliefSetup) {
    this.#setup = setup;
  }

  /** Called periodically with the members that are at their reserve; none unless this node leads. */
  look(low: readonly NodeId[]): void {
    const { raft, keyspace, snapshots } = this.#setup;
    const { checkpoints, bound } = snapshots;
    this.#peak = Math.max(this.#peak, keyspace.bytes);
    if (low.length === 0) return;
    const excused = low.filter((id) => bound.excused.includes(id));
    for (const { id, match, state, connected } of raft.progress()) {
      if (!excused.includes(id) || !connected || state !== 'replicate') continue;
      if (match + 1 >= raft.firstIndex) continue;
      // The appends in flight wait there for ever. The core must count them as lost to offer a snapshot.
      raft.peerUnreachable(id);
      raft.peerReachable(id);
    }
    if (keyspace.bytes > SHRUNK * this.#peak || raft.now < this.#nextAt) return;
    if (checkpoints.isBusy || checkpoints.isFailing) return;
    this.#peak = keyspace.bytes;
    this.#nextAt = raft.now + INTERVAL_MS;
    if (excused.length > 0) checkpoints.compactAll();
    else checkpoints.ask('snapshot');
  }
}
