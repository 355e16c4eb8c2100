import { NO_NODE } from '../../base/ids.ts';
import { isVoter } from '../../raft/configuration.ts';
import type { Replica } from '../../replica/replica.ts';
import { isShort } from '../../replica/space/verdict.ts';
import { whyNotReady } from '../../status/readiness.ts';
import type { ServingStatus } from '../../status/types.ts';
import { logStatus, raftStatus } from './raft-status.ts';
import type { StatusSource } from './source.ts';

/** A busy node is always a few entries behind: it is ready if it has kept up within this many ms. */
const MAX_BEHIND_MS = 2000;

/** Reads what decides whether this node should get traffic, as far as it can tell alone. */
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
    const source = this.#source;
    const report = { raft: raftStatus(source), log: logStatus(source), serving: this.read() };
    return whyNotReady(report)?.reason ?? null;
  }

  read(): ServingStatus {
    const { node, lifecycle, services, copies, settings, staleness } = this.#source;
    const is = (test: (member: Replica) => boolean): boolean =>
      node.member !== null && test(node.member);
    return {
      isStopping: lifecycle.isStopping,
      hasLostEntries: is(({ raft }) => Boolean(raft.floor)),
      isQuarantined: Boolean(services.sharding?.quarantine.refusal),
      isCopy: copies.refusal !== null,
      isLedByWitness: is(({ raft, leader }) => raft.leader !== NO_NODE && leader === NO_NODE),
      isLeftBehind: is(({ space, self }) => space.isLeftBehind(self) && isShort(space.own.state)),
      isSlow: is(({ space, self }) => space.isLeftBehind(self) && !isShort(space.own.state)),
      isImporting: is(({ keyspace }) => keyspace.isImporting),
      isVoter: is(({ raft, self }) => isVoter(raft.configuration, self)),
      ...(settings.raftReader && {
        isFreshReader: is((member) => staleness.provenIndex(member) !== null),
      }),
      knowsNoSlots: services.sharding?.store.view?.state.ranges.length === 0,
      keepsUp: is(({ now }) => now - this.#keptUpAt <= MAX_BEHIND_MS),
      knowsCommit: is(knowsCommit),
    };
  }
}

/** The commit index is not stored, so it means little before an entry of the current term. */
function knowsCommit({ raft }: Replica): boolean {
  return raft.leader !== NO_NODE && raft.termAt(raft.commit) === raft.term;
}
