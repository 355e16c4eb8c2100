import { type LogIndex, NO_NODE } from '../../base/ids.ts';
import type { Replica } from '../../replica/replica.ts';
import { sourceOf } from '../../replica/snapshot/snapshots.ts';
import type { SnapshotSource } from '../../replica/snapshot/transfer/outgoing.ts';
import { ErrorReply } from '../../resp/reply.ts';
import type { Clock } from '../../world/world.ts';

/** Milliseconds a leader tries to confirm that it still leads. After that, what it has must do. */
const CONFIRM_MS = 5000;
/** Milliseconds without a request after which a backup or an export is ended. */
export const IDLE_MS = 60_000;

const REPLACED = new ErrorReply(
  'ERR this node is installing a snapshot: retry later, or on another node',
);
export const STORE_GONE: ErrorReply = new ErrorReply(
  'ERR the snapshot store was reopened: restart the backup',
);
const NOTHING_COMMITTED = new ErrorReply(
  'ERR there is no leader, and nothing is known to be committed here: all that this node has is in its log. ' +
    'If the other nodes are lost for good, see balsa-admin recover --help',
);

/** What must be applied before the snapshot is taken. */
interface Goal {
  readonly index: LogIndex;
  /** On a leader: the read barrier that proves that it led when it was asked. */
  readonly barrier: number;
  readonly term: number;
  readonly since: number;
}

/** Waits until all that is committed now is applied, and then for a snapshot that has it. */
export class FreshSnapshot {
  readonly #replica: Replica;
  readonly #clock: Clock;
  /** Null once it has been called, or is no longer wanted. */
  #done: ((outcome: SnapshotSource | ErrorReply) => void) | null;
  #goal: Goal | null;
  /** It certainly holds everything acknowledged before. */
  isComplete = false;

  /** `done` must take a view of the store at once, before the next checkpoint changes it. */
  constructor(
    replica: Replica,
    clock: Clock,
    done: (outcome: SnapshotSource | ErrorReply) => void,
  ) {
    this.#replica = replica;
    this.#clock = clock;
    this.#done = done;
    const { raft, isLeader } = replica;
    const barrier = isLeader ? raft.readIndex() : 0;
    this.#goal = { index: raft.commit, barrier, term: raft.term, since: clock.monotonic() };
    replica.touch();
  }

  /** The other nodes can tell this one what is committed. */
  get hasLeader(): boolean {
    const { leader, isLeader } = this.#replica;
    return isLeader ? this.isComplete : leader !== NO_NODE;
  }

  /** Called periodically: goes on if it can. */
  look(): void {
    if (this.#done === null) return;
    if (this.#replica.snapshots.isLoading) this.#finish(REPLACED);
    else if (this.#goal !== null && this.#isReached(this.#goal)) this.#save();
  }

  cancel(): void {
    this.#done = null;
  }

  #isReached({ index, barrier, term, since }: Goal): boolean {
    const { raft, applied, isLeader } = this.#replica;
    if (applied < index) return false;
    const leads = barrier > 0 && isLeader && raft.term === term;
    this.isComplete = leads && raft.readConfirmed >= barrier && applied >= raft.leadershipStart;
    return this.isComplete || !leads || this.#clock.monotonic() - since >= CONFIRM_MS;
  }

  /** Everything is applied: takes a snapshot of it, unless one already has it all. */
  #save(): void {
    this.#goal = null;
    const index = this.#replica.applied;
    const outcome = this.#replica.snapshots.checkpoints.ask('snapshot', (failure) => {
      if (this.#done === null) return;
      const { stored } = this.#replica.snapshots.disk;
      if (failure !== null)
        this.#finish(new ErrorReply(`ERR the snapshot cannot be made: ${failure}`));
      // The answer may be about a snapshot that was already being written.
      else if (stored === null || stored.meta.index < index) this.#save();
      else this.#open();
    });
    if (outcome === 'nothing') this.#open();
    else if (outcome === 'blocked') this.#finish(REPLACED);
  }

  #open(): void {
    const source = sourceOf(this.#replica.snapshots.disk);
    if (source !== null) this.#finish(source);
    else this.#finish(this.#replica.applied === 0 ? NOTHING_COMMITTED : STORE_GONE);
  }

  #finish(outcome: SnapshotSource | ErrorReply): void {
    const done = this.#done;
    this.#done = null;
    done?.(outcome);
  }
}
