import type { NodeId } from '../../base/ids.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import type { Progress } from '../../raft/progress.ts';
import type { Raft } from '../../raft/raft.ts';
import type { Snapshots } from '../snapshot/snapshots.ts';
import type { SpaceReports } from './reports.ts';

/** Another snapshot is worth it once the dataset is down to this share, and at most once in so many ms. */
const SHRUNK = 15 / 16;
const INTERVAL_MS = 5000;
/** Milliseconds in which a member that has room for the dataset may get off its reserve by itself. */
const SELF_HELP_MS = 5000;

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
  readonly #reports: SpaceReports;
  /** Since when an excused member could hold the dataset, but for its own files; null: none could. */
  #stuckSince: number | null = null;
  #wantsEntry = false;

  constructor(setup: ReliefSetup, reports: SpaceReports) {
    this.#setup = setup;
    this.#reports = reports;
  }

  /** Whether the leader should append some entry: a member gives up its files only for one that it lacks. */
  takeWishForEntry(): boolean {
    const wantsEntry = this.#wantsEntry;
    this.#wantsEntry = false;
    return wantsEntry;
  }

  /** Called periodically with the members that are at their reserve; none unless this node leads. */
  look(low: readonly NodeId[]): void {
    const { raft, keyspace, snapshots } = this.#setup;
    const { checkpoints, bound } = snapshots;
    this.#peak = Math.max(this.#peak, keyspace.bytes);
    if (low.length === 0) {
      this.#stuckSince = null;
      return;
    }
    const excused = low.filter((id) => bound.excused.includes(id));
    for (const { id, match, state, connected } of raft.progress()) {
      if (!excused.includes(id) || !connected || state !== 'replicate') continue;
      if (match + 1 >= raft.firstIndex) continue;
      // The appends in flight wait there for ever. The core must count them as lost to offer a snapshot.
      raft.peerUnreachable(id);
      raft.peerReachable(id);
    }
    const isStuck = this.#isOneStuck(excused);
    if ((keyspace.bytes > SHRUNK * this.#peak && !isStuck) || raft.now < this.#nextAt) return;
    if (checkpoints.isBusy || checkpoints.isFailing) return;
    this.#wantsEntry = isStuck;
    this.#peak = keyspace.bytes;
    this.#nextAt = raft.now + INTERVAL_MS;
    if (excused.length > 0) checkpoints.compactAll();
    else checkpoints.ask('snapshot');
  }

  /** Whether a member has long been at its reserve, although a snapshot in place of its files would fit. */
  #isOneStuck(excused: readonly NodeId[]): boolean {
    const { raft, keyspace } = this.#setup;
    // One that is behind the log is being offered a snapshot already. But with a full disk it may hold
    // that snapshot's last entry in memory, and then needs a later one.
    const couldHold = ({ id, match }: Progress): boolean =>
      excused.includes(id) &&
      (match + 1 >= raft.firstIndex || this.#reports.of(id)?.disk === 'full') &&
      keyspace.bytes <= (this.#reports.of(id)?.capacity ?? 0);
    this.#stuckSince = [...raft.progress()].some(couldHold) ? (this.#stuckSince ?? raft.now) : null;
    return this.#stuckSince !== null && raft.now > this.#stuckSince + SELF_HELP_MS;
  }
}
