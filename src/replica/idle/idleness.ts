import { type LogIndex, type MonotonicMs, NO_INDEX, NO_NODE } from '../../base/ids.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import type { Raft } from '../../raft/raft.ts';
import type { Peers } from '../links/peers.ts';
import type { LogClock } from '../log-clock.ts';
import type { ReplicaSettings } from '../replica-setup.ts';
import type { Snapshots } from '../snapshot/snapshots.ts';
import type { LogSpace } from '../space/log-space.ts';
import type { Waiters } from '../waiters.ts';

/** Milliseconds between two calls of {@link Idleness.poll}. */
export const PULSE_INTERVAL = 100;
/** A node is idle after so many ms without work, which outlast the delays of most retries. */
const QUIET_TIME = 3000;
/** It wakes this many ms before a key expires. */
const EXPIRY_MARGIN = 1000;

interface IdleParts {
  readonly raft: Raft;
  readonly peers: Peers;
  readonly keyspace: Keyspace;
  readonly clock: LogClock;
  readonly waiters: Waiters;
  readonly snapshots: Snapshots;
  readonly space: LogSpace;
  readonly settings: ReplicaSettings;
  readonly applied: LogIndex;
}

/**
 * Finds out whether a node has nothing to do but send or answer heartbeats. Its periodic tasks then run with
 * those, and its server leaves out most ticks (server/node/SPEC.md, "An idle node").
 */
export class Idleness {
  readonly #parts: IdleParts;
  #hasWork = true;
  #workedAt = 0;
  #last: LogIndex = NO_INDEX;
  isIdle = false;

  constructor(parts: IdleParts) {
    this.#parts = parts;
  }

  /** Something has happened, or needs every tick. A part with a running deadline calls this on each. */
  stayAwake(): void {
    this.#hasWork = true;
  }

  /** Decides anew. The periodic tasks last ran at `periodicAt`. */
  poll(now: MonotonicMs, periodicAt: number): void {
    const { raft } = this.#parts;
    if (this.#hasWork || raft.last !== this.#last || !this.#isSettled(now, periodicAt))
      this.#workedAt = now;
    this.#hasWork = false;
    this.#last = raft.last;
    this.isIdle = now >= this.#workedAt + QUIET_TIME;
  }

  #isSettled(now: MonotonicMs, periodicAt: number): boolean {
    const { raft, peers, applied, waiters, keyspace, clock, snapshots, space } = this.#parts;
    const { raftRequestTimeout, raftPeriodicInterval } = this.#parts.settings;
    // Polls and heartbeats must be frequent enough to stand in for the timer of the periodic tasks.
    if (raftPeriodicInterval < Math.max(PULSE_INTERVAL, raftRequestTimeout / 2)) return false;
    const overdue = now - raftRequestTimeout - raftPeriodicInterval;
    if (raft.leader === NO_NODE || periodicAt < overdue || applied < raft.last) return false;
    for (const { connected, unansweredSince } of peers.all())
      if (!connected || (unansweredSince ?? now) < overdue) return false;
    for (const { match } of raft.progress()) if (match < raft.last) return false;
    if (space.refusal !== null || space.isLeftBehind(raft.self)) return false;
    if (snapshots.isLoading || snapshots.checkpoints.isBusy) return false;
    if (snapshots.isInstalling || snapshots.receiver.progress !== null) return false;
    if (waiters.count > 0 || keyspace.isImporting) return false;
    const expiry = keyspace.nextDeadline();
    return expiry === undefined || expiry > clock.read() + EXPIRY_MARGIN;
  }
}
