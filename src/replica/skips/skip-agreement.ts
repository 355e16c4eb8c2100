import { FIRST_LEVEL } from '../../base/feature-level.ts';
import { type LogIndex, NO_INDEX } from '../../base/ids.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import { dataVoterIds } from '../../raft/configuration.ts';
import type { Raft } from '../../raft/raft.ts';
import type { DivergenceDetector } from '../divergence/detector.ts';
import type { Peers } from '../links/peers.ts';
import type { LogStore } from '../log-store.ts';
import type { Snapshots } from '../snapshot/snapshots.ts';
import type { ApplyJournal } from './apply-journal.ts';

/** Milliseconds between attempts to compact the log. A node that lags may hold that up. */
const COMPACT_MS = 5000;

interface AgreementSetup {
  readonly raft: Raft;
  readonly store: LogStore;
  readonly keyspace: Keyspace;
  readonly peers: Peers;
  readonly snapshots: Snapshots;
  readonly journal: ApplyJournal;
  readonly divergence: DivergenceDetector;
  readonly settings: { readonly raftSnapshotDisable: boolean };
}

/**
 * What follows a skipped entry. Each node has its own `raft.skip-entry`, so this one does not serve until a
 * majority has its checksum. Then it compacts its log, so that no restart and no new node meets the entry.
 */
export class SkipAgreement {
  readonly #setup: AgreementSetup;
  #agreed: LogIndex = NO_INDEX;
  #compacted: LogIndex = NO_INDEX;
  #compactAt = 0;

  constructor(setup: AgreementSetup) {
    this.#setup = setup;
  }

  /** This node has skipped an entry, and does not know yet that the others have. */
  get isPending(): boolean {
    return this.#agreed < this.#setup.journal.lastSkipped;
  }

  /** Another node's snapshot has replaced the dataset. */
  reset(): void {
    this.#setup.journal.lastSkipped = NO_INDEX;
    this.#agreed = NO_INDEX;
    this.#compacted = NO_INDEX;
  }

  /** Periodic work. */
  turn(now: number): void {
    const { journal, divergence, snapshots, store, settings } = this.#setup;
    const index = journal.lastSkipped;
    if (index <= this.#compacted || snapshots.isLoading) return;
    if (this.isPending && divergence.verifiedIndex < index && !this.#lacksJudges()) return;
    this.#agreed = index;
    if (store.log.firstIndex > index) {
      this.#compacted = index;
      journal.log.notice(
        `The log no longer has entry ${index}: remove it from raft.skip-entry on this node`,
      );
    } else if (now >= this.#compactAt && !settings.raftSnapshotDisable) {
      this.#compactAt = now + COMPACT_MS;
      snapshots.checkpoints.compactAll();
    }
  }

  /** No majority of checksums can come: as on a single node, or one that leads with a witness alone. */
  #lacksJudges(): boolean {
    const { raft, peers, keyspace } = this.#setup;
    const voters = dataVoterIds(raft.configuration);
    if (keyspace.level === FIRST_LEVEL) return true;
    if (raft.role !== 'leader' || raft.commit < raft.leadershipStart) return false;
    const present = voters.filter((id) => id === raft.self || peers.link(id)?.connected === true);
    return voters.length === 1 || 2 * present.length <= voters.length;
  }
}
