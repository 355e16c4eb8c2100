import { Deferred } from '../../commands/local.ts';
import type { ErrorReply, Reply } from '../../resp/reply.ts';

/** `dispatch/waiting.ts` explains each reason. Operators see these names. */
export type WaitReason =
  | 'earlier-commands'
  | 'leader'
  | 'slot-map'
  | 'lock'
  | 'index'
  | 'backpressure'
  | 'pause'
  | 'catch-up';

/** Why a command cannot be dispatched yet. The later commands of its client stay behind it. */
export interface Wait {
  readonly kind: 'wait';
  readonly reason: WaitReason;
  /** Whether the command is worth dispatching again. Without this method, every wake-up dispatches it. */
  isOver?(): boolean;
  /** Whether the wait ends after `waited` milliseconds. Without this method, it has no deadline. */
  hasExpired?(waited: number): boolean;
  /** The reply when the deadline has passed. Without one, the command then runs anyway. */
  readonly error?: Reply;
  /** These are called when the command enters the waiting list, and when it leaves it for whatever cause. */
  began?(): void;
  ended?(): void;
}

/** A session's entry in the waiting list. */
export interface Waiter {
  readonly wait: Wait;
  readonly since: number;
  /** The number of the waiting command among those of its session. */
  readonly command: number;
  /** Unless the state is `held`, that command or one behind it is being dispatched right now. */
  state: 'held' | 'released' | 'expired';
}

/** Whether the wait is for something that only a cluster can lack. */
export function isForCluster({ reason }: Wait): boolean {
  return reason === 'leader' || reason === 'slot-map' || reason === 'lock';
}

/** Returns a wait that expires at once with `error`, except for a client that waits out outages. */
export function outageWait(error: ErrorReply): Wait {
  return { kind: 'wait', reason: 'leader', hasExpired: () => true, error };
}

export const EARLIER_COMMANDS: Wait = { kind: 'wait', reason: 'earlier-commands' };

/** A local command returns this to be run again when an earlier command of its client is answered. */
export const AFTER_EARLIER_COMMANDS: Deferred = new Deferred();

/** Returns the wait from which the command that is being dispatched has just come, if any. */
export function lastWait(session: {
  readonly waiter: Waiter | null;
  readonly commands: number;
}): Wait | undefined {
  const { waiter } = session;
  return waiter !== null && waiter.command === session.commands ? waiter.wait : undefined;
}
