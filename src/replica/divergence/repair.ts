import { SECOND_LEVEL } from '../../base/feature-level.ts';
import { type LogIndex, NO_NODE, type NodeId } from '../../base/ids.ts';
import type { Raft } from '../../raft/raft.ts';
import { FRAME_PREPARING, FRAME_REPAIR, numbersFrame } from '../links/frame.ts';
import type { Peers } from '../links/peers.ts';
import type { Proposals } from '../proposals.ts';
import type { ReplicaEvents } from '../replica-setup.ts';
import type { Roster } from '../roster.ts';
import type { Snapshots } from '../snapshot/snapshots.ts';

/** Milliseconds between requests for a snapshot. */
const REQUEST_INTERVAL = 1000;

interface RepairSetup {
  readonly raft: Raft;
  readonly peers: Peers;
  readonly roster: Roster;
  readonly proposals: Proposals;
  readonly snapshots: Snapshots;
  readonly events: Pick<ReplicaEvents, 'warning'>;
  /** Requests a turn. */
  readonly touch: () => void;
}

/**
 * Replaces a diverged dataset with a peer's snapshot. The node's log is sound and others rely on it,
 * so the node keeps it, and goes on storing entries and voting.
 */
export class Repair {
  readonly #setup: RepairSetup;
  /** The nodes that outvoted this one; null: no repair is under way. */
  #majority: readonly NodeId[] | null = null;
  #requestAt = 0;
  /** Peers for which a snapshot is being written. */
  readonly #preparing: Set<NodeId> = new Set();
  /** Divergences of this node since the process started. */
  count = 0;

  constructor(setup: RepairSetup) {
    this.#setup = setup;
  }

  get isUnderWay(): boolean {
    return this.#majority !== null;
  }

  begin(index: LogIndex, majority: readonly NodeId[]): void {
    const { raft, snapshots, proposals, events, touch } = this.#setup;
    events.warning(
      `Dataset diverged: the checksum at entry ${index} differs from that of the majority ` +
        `(nodes ${majority.join(', ')}). This node stops serving and recovers from a snapshot. ` +
        "Check this machine's memory, and report a bug if it is sound",
    );
    this.count++;
    this.#majority = majority;
    raft.resign('its dataset differs from the majority');
    snapshots.discardState();
    proposals.abandon();
    touch();
  }

  /** Periodic work. */
  turn(now: number): void {
    if (this.#majority === null) return;
    const { raft, peers, snapshots, events } = this.#setup;
    if (!snapshots.isLoading) {
      this.#majority = null;
      events.warning('Recovered from divergence: this node serves again');
      return;
    }
    if (snapshots.donor === null || snapshots.isInstalling || now < this.#requestAt) return;
    this.#requestAt = now + REQUEST_INTERVAL;
    snapshots.checkpoints.mendStore();
    // A follower must do if there is no leader: this node may be the only one that can be elected.
    const donors = [snapshots.receiver.progress?.from ?? NO_NODE, raft.leader, ...this.#majority];
    snapshots.donor = donors.find((id) => peers.link(id)?.connected === true) ?? NO_NODE;
    peers.link(snapshots.donor)?.send([numbersFrame(FRAME_REPAIR, [])]);
  }

  /** A diverged peer, or a witness, asks for a current snapshot. It asks again until it has one. */
  requested(by: NodeId): void {
    const { snapshots } = this.#setup;
    const { checkpoints } = snapshots;
    if (this.#preparing.has(by) && !checkpoints.isFailing) this.#promise(by);
    if (this.#preparing.has(by) || snapshots.senders.has(by) || checkpoints.isBackingOff) return;
    const send = (): void => {
      this.#preparing.delete(by);
      this.#send(by);
    };
    this.#preparing.add(by);
    const outcome = checkpoints.ask('snapshot', (failure) => {
      if (failure === null) checkpoints.whenTidy(send);
      else this.#preparing.delete(by);
    });
    if (outcome === 'nothing') checkpoints.whenTidy(send);
    else if (outcome === 'blocked') this.#preparing.delete(by);
  }

  /** Without this the peer stops waiting, and lets its log grow. */
  #promise(to: NodeId): void {
    const link = this.#setup.peers.link(to);
    if (link === undefined || link.level <= SECOND_LEVEL) return;
    link.send([numbersFrame(FRAME_PREPARING, [])]);
    link.flush();
  }

  #send(to: NodeId): void {
    const { snapshots, roster, events } = this.#setup;
    const member = roster.member(to);
    if (member === undefined || this.isUnderWay) return;
    if (!roster.isWitness(to)) {
      events.warning(`Node ${to} has diverged from the majority: sending it a snapshot`);
    }
    snapshots.senders.send(member);
  }
}
