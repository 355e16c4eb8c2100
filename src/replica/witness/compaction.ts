import { type LogIndex, NO_INDEX } from '../../base/ids.ts';
import type { Raft } from '../../raft/raft.ts';
import { FRAME_REPAIR, numbersFrame } from '../links/frame.ts';
import type { Peers } from '../links/peers.ts';
import type { LogStore } from '../log-store.ts';
import type { Snapshots } from '../snapshot/snapshots.ts';

/** Milliseconds between two looks at the files, and so between requests for a snapshot. */
const LOOK_INTERVAL = 250;

interface CompactionSetup {
  readonly raft: Raft;
  readonly store: LogStore;
  readonly peers: Peers;
  readonly snapshots: Snapshots;
}

/**
 * Keeps a witness's log short. It cannot make snapshots, so it asks the leader for one, and compacts up
 * to that (SPEC, W1).
 */
export class WitnessCompaction {
  readonly #setup: CompactionSetup;
  #lookAt = 0;
  /** The snapshot at the last look. Appends may be waiting for a new one, so it is used at once. */
  #seen: LogIndex = NO_INDEX;
  /** The snapshot up to which the log was last compacted. */
  #compacted: LogIndex = NO_INDEX;

  constructor(setup: CompactionSetup) {
    this.#setup = setup;
  }

  /** Periodic work. */
  turn(now: number): void {
    const { raft, store, peers, snapshots } = this.#setup;
    const { checkpoints, disk } = snapshots;
    if (snapshots.isInstalling || checkpoints.isBusy) return;
    checkpoints.mendStore();
    const index = disk.stored?.meta.index ?? NO_INDEX;
    if ((now < this.#lookAt && index === this.#seen) || checkpoints.isBusy) return;
    this.#seen = index;
    this.#lookAt = now + LOOK_INTERVAL;
    if (!store.log.isInPlace) store.reportDamage(`${store.log.path} was deleted or replaced`);
    if (disk.isLost || !disk.isInPlace) disk.reportDamage(`${disk.path} was deleted or replaced`);
    if (store.isDamaged || disk.damage !== null) return;
    if (index > this.#compacted) {
      checkpoints.cut(index, (failure) => {
        if (failure === null) this.#compacted = index;
      });
    } else checkpoints.makeRoom();
    if (snapshots.wantsNewer) checkpoints.renewStore();
    const link = snapshots.wantsNewer && !checkpoints.isBusy ? peers.link(raft.leader) : undefined;
    link?.send([numbersFrame(FRAME_REPAIR, [])]);
    link?.flush();
  }
}
