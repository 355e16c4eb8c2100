const MEGABYTE = 1024 * 1024;

export interface Limits {
  /** Locks of transactions in one group. Further transactions wait. */
  readonly locks: number;
  /** Commit decisions that one group remembers. Further transactions wait. */
  readonly decisions: number;
  /** Commands that wait for a lock on one leader. Further commands are refused. */
  readonly lockWaiters: number;
  /** Overdue decisions, and overdue locks of one home, that a leader resolves at the same time. */
  readonly recoveries: number;
  /** Memory of the values that one command may copy to its deciding group, and of those copied back. */
  readonly lentBytes: number;
  /** Times that a script may run again because it has used a key that it was not given. */
  readonly reruns: number;
  /** Proxied and unanswered commands of all clients of a node. Beyond this, each client has one at a time. */
  readonly proxiedCommands: number;
  /** Bytes of one client's proxied and unanswered commands, and of what one link may queue on a leader. */
  readonly proxiedBytes: number;
  /** Bytes of the outcomes that a member keeps for one proxying node. Beyond this the oldest are dropped. */
  readonly outcomeBytes: number;
  /** A longer reply is measured before it is encoded, and even a write's reply may then be refused. */
  readonly unmeasuredReplyBytes: number;
  /** With this many bytes on their way to a node, heartbeats also take its priority link. */
  readonly backlogBytes: number;
  /** A follower that has just started applies so many entries in a row before it paces them. */
  readonly unpacedEntries: number;
  /** The time of a turn that clients with long pipelines share. Their further commands wait for the next. */
  readonly turnMicroseconds: number;
  /** Unanswered commands of a client whose writes are not applied yet, however cheap they are. */
  readonly unappliedCommands: number;
  /** The time of a turn that snapshots, expiry, eviction, indexing and moves share. */
  readonly backgroundMicroseconds: number;
  /** A piece of a slot move grows by so many bytes at a time, up to four times. */
  readonly moveStepBytes: number;
  /** Milliseconds for which a command of the standalone port waits out an outage. */
  readonly outageHold: number;
}

/**
 * Bounds that only a heavy load reaches. A server never changes them. The simulator lowers them for all nodes
 * of a run, so that a few clients meet them; therefore they must be read where they are used, and not copied.
 */
export const LIMITS: Limits = {
  locks: 10_000,
  decisions: 100_000,
  lockWaiters: 50_000,
  recoveries: 1000,
  lentBytes: 128 * MEGABYTE,
  reruns: 1000,
  proxiedCommands: 100_000,
  proxiedBytes: 32 * MEGABYTE,
  outcomeBytes: 16 * MEGABYTE,
  unmeasuredReplyBytes: MEGABYTE,
  backlogBytes: 128 * 1024,
  unpacedEntries: 128,
  turnMicroseconds: 2000,
  unappliedCommands: 65_536,
  backgroundMicroseconds: 2000,
  moveStepBytes: 64 * 1024,
  outageHold: 60_000,
};
