import type { Keyspace } from '../../keyspace/keyspace.ts';
import type { Raft } from '../../raft/raft.ts';
import type { Snapshots } from '../snapshot/snapshots.ts';
import type { PeerStorage } from './verdict.ts';

/** Another snapshot is worth it once the dataset is down to this share, and at most once in so many ms. */
const SHRUNK = 15 / 16;
const INTERVAL_MS = 5000;
/** Milliseconds in which a member that has room for the dataset may get off its reserve by itself. */
const SELF_HELP_MS = 5000;

export interface ReliefSetup {
  readonly raft: Raft;
  readonly keyspace: Pick<Keyspace, 'bytes'>;
  readonly snapshots: Pick<Snapshots, 'bound' | 'reserve' | 'checkpoints' | 'laggards'>;
}

/**
 * Brings deletions to members that lack disk space, as a snapshot. A witness applies no entries, and an
 * excused member would first have to store all the data that has been deleted since.
 */
export class Relief {
  readonly #setup: ReliefSetup;
  #peak = 0;
  #nextAt = 0;
  /** The last time at which no excused member could hold the dataset, but for its own files. */
  #unstuckAt = 0;

  constructor(setup: ReliefSetup) {
    this.#setup = setup;
  }

  /** Returns whether to append an entry: a member gives up its files only for one that it lacks. */
  poll(peers: readonly PeerStorage[]): boolean {
    const { raft, keyspace, snapshots } = this.#setup;
    const { checkpoints, bound } = snapshots;
    const low = peers.filter(({ report }) => report.state === 'low');
    const excused = low.filter(({ id }) => bound.excused.includes(id));
    this.#peak = Math.max(this.#peak, keyspace.bytes);
    // One that is behind the log is being offered a snapshot already. But with a full disk it may hold
    // that snapshot's last entry in memory, and then needs a later one.
    const couldHold = ({ match, report }: PeerStorage): boolean =>
      (match + 1 >= raft.firstIndex || report.disk === 'full') && keyspace.bytes <= report.capacity;
    if (!excused.some(couldHold)) this.#unstuckAt = raft.now;
    if (low.length === 0) return false;
    for (const { id, match, state, connected } of raft.progress()) {
      const isCutOff = connected && state === 'replicate' && match + 1 < raft.firstIndex;
      if (!isCutOff || !excused.some((one) => one.id === id)) continue;
      // The appends in flight wait there for ever. The core must count them as lost to offer a snapshot.
      raft.peerUnreachable(id);
      raft.peerReachable(id);
    }
    const isStuck = raft.now > this.#unstuckAt + SELF_HELP_MS;
    if ((keyspace.bytes > SHRUNK * this.#peak && !isStuck) || raft.now < this.#nextAt) return false;
    if (checkpoints.isBusy || checkpoints.isFailing) return false;
    this.#peak = keyspace.bytes;
    this.#nextAt = raft.now + INTERVAL_MS;
    if (excused.length > 0) checkpoints.compactAll();
    else checkpoints.ask('snapshot');
    return isStuck;
  }
}
