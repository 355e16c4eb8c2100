import type { MonotonicMs, NodeId } from '../base/ids.ts';
import type { Raft } from '../raft/raft.ts';
import type { Clock } from '../world/world.ts';
import type { PeerLink } from './links/peer-link.ts';
import type { Peers } from './links/peers.ts';
import { Lease } from './reads/lease.ts';

/** Minimum time between reactions to parts of long frames, in ms. */
const PART_INTERVAL = 20;
/** A link without any answer for this many election timeouts is reopened. */
const SILENT_ELECTIONS = 1.5;
/** Time between searches for such links, as a fraction of the election timeout. */
const LOOK_FRACTION = 0.25;

/** Whether other nodes are alive, where the core alone cannot tell. */
export class Liveness {
  readonly #setup: LivenessSetup;
  readonly lease: Lease;
  #lastPartSeen = Number.NEGATIVE_INFINITY;
  #lookedAt = Number.NEGATIVE_INFINITY;
  /** When each node last said that it was busy with a long command. */
  readonly #busyAt: Map<NodeId, number> = new Map();
  /** Since when the last silent link to each node had been without an answer. */
  readonly #silentSince: Map<NodeId, number> = new Map();

  constructor(setup: LivenessSetup) {
    this.#setup = setup;
    this.lease = new Lease(setup.raft, setup.clock);
  }

  /** Part of a frame has arrived: its sender is alive, and needs to hear that this node is, too. */
  partFrom(from: NodeId): void {
    const { raft, peers, clock, settings } = this.#setup;
    const now = clock.monotonic();
    if (now - this.#lastPartSeen < PART_INTERVAL) return;
    this.#lastPartSeen = now;
    raft.advanceTo(now);
    raft.peerIsAlive(from);
    const { role, leader, term, self, last: lastIndex } = raft;
    // Like any other answer, this one must not name a term that a crash could undo (raft/SPEC.md, T9).
    if (role !== 'follower' || leader !== from || !raft.hardStateIsDurable) return;
    // Otherwise the leader, which hears nothing else meanwhile, takes this node for dead and steps
    // down.
    const kind = 'heartbeat-response';
    const mayForget = !settings.raftLogFsync || raft.floor !== null;
    const nothing = { readSequence: 0, leaseEnd: 0 };
    peers.send({ kind, from: self, to: from, term, ...nothing, lastIndex, mayForget });
    peers.flush();
  }

  /** A node says that it is alive, but busy with a long command. */
  busy(from: NodeId): void {
    const { raft, clock } = this.#setup;
    this.#busyAt.set(from, clock.monotonic());
    raft.peerIsAlive(from);
  }

  /** This node itself stood still for a while: answers may be waiting to be read. */
  stoodStill(now: MonotonicMs): void {
    this.#lookedAt = now;
  }

  /**
   * Whether the packets of a link seem to vanish, as behind a firewall that has forgotten the
   * connection. The operating system notices that only after a quarter of an hour.
   */
  isSilent(link: PeerLink, elections: number = SILENT_ELECTIONS): boolean {
    const { clock, settings } = this.#setup;
    const since = link.unansweredSince;
    if (since === null || !link.connected) return false;
    const heard = Math.max(since, this.#busyAt.get(link.id) ?? since);
    return clock.monotonic() - heard > elections * settings.raftElectionTimeout;
  }

  /** Whether a link to the same node fell silent after this one was established. */
  isSuspect(link: PeerLink): boolean {
    return (this.#silentSince.get(link.id) ?? 0) > (link.lastConnectedAt ?? 0);
  }

  /** Reopens silent links, in every role: candidates need answers, too. */
  renewSilentLinks(now: MonotonicMs): void {
    const { peers, settings } = this.#setup;
    peers.priority.maintain(peers.all(), (link) => this.isSilent(link));
    if (now < this.#lookedAt + LOOK_FRACTION * settings.raftElectionTimeout) return;
    this.#lookedAt = now;
    for (const link of peers.all()) {
      if (link.isOutdated) link.renew('TLS setting changed');
      if (!this.isSilent(link)) continue;
      this.#silentSince.set(link.id, link.unansweredSince ?? now);
      link.renew('no answer');
    }
  }
}

interface LivenessSetup {
  readonly raft: Raft;
  readonly peers: Peers;
  readonly clock: Clock;
  readonly settings: { readonly raftElectionTimeout: number; readonly raftLogFsync: boolean };
}
