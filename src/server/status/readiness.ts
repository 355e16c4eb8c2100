import { NO_NODE } from '../../base/ids.ts';
import { isVoter } from '../../raft/configuration.ts';
import type { Replica } from '../../replica/replica.ts';
import { IMPORTING } from '../../status/health.ts';
import type { StatusSource } from './source.ts';

/** A busy node is always a few entries behind: it is ready if it has kept up within this many ms. */
const MAX_BEHIND_MS = 2000;

const STATES = {
  uninitialized: 'not a member of a cluster',
  joining: 'joining a cluster',
  loading: 'loading the dataset',
} as const;

/** Whether this node should get traffic, as far as it can tell alone. */
export class Readiness {
  readonly #source: StatusSource;
  /** As of the last tick; infinite while no leader has told it. */
  #commit: number = Number.POSITIVE_INFINITY;
  #keptUpAt: number = Number.NEGATIVE_INFINITY;

  constructor(source: StatusSource) {
    this.#source = source;
    source.events.tick.add(() => {
      const { member: replica } = source.node;
      if (replica === null) return;
      if (replica.applied >= this.#commit) this.#keptUpAt = replica.now;
      this.#commit = knowsCommit(replica) ? replica.raft.commit : Number.POSITIVE_INFINITY;
    });
  }

  /** Null: it is ready. */
  get problem(): string | null {
    const { node, isStopping } = this.#source;
    const { state, member: replica } = node;
    if (isStopping) return 'shutting down';
    if (replica?.raft.floor) return 'repairing a damaged log';
    if (state !== 'up' || replica === null) return STATES[state === 'up' ? 'loading' : state];
    if (this.#source.groups.quarantine.refusal !== null)
      return 'created in the place of a lost group';
    const { raft, applied } = replica;
    if (raft.leader === NO_NODE) return 'no leader: a majority of the voters is not reachable';
    if (replica.leader === NO_NODE) return 'no leader: a witness is handing over';
    if (replica.divergence.status === 'diverged') return 'the dataset has diverged and is replaced';
    // A leader that cannot hand over still serves reads. A follower must hold up a rolling restart.
    if (replica.space.isStuck && !replica.isLeader)
      return `the disk ${replica.space.isFull ? 'is full' : 'does not answer'}`;
    if (replica.snapshots.bound.excused.includes(replica.self)) return 'no room for more entries';
    if (replica.keyspace.isImporting) return IMPORTING;
    if (!isVoter(raft.configuration, replica.self)) return 'catching up: not a voter yet';
    if (this.#source.groups.store.view?.state.ranges.length === 0) {
      return 'no slots: this group is not linked to a cluster';
    }
    if (replica.now - this.#keptUpAt <= MAX_BEHIND_MS) return null;
    if (!knowsCommit(replica))
      return `catching up: no entry of term ${raft.term} is committed here`;
    return applied < raft.commit ? `catching up: applied entry ${applied} of ${raft.commit}` : null;
  }
}

/** The commit index is not stored, so it means little before an entry of the current term. */
function knowsCommit({ raft }: Replica): boolean {
  return raft.leader !== NO_NODE && raft.termAt(raft.commit) === raft.term;
}
