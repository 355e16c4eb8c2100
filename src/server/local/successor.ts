import { NO_NODE, type NodeId } from '../../base/ids.ts';
import type { Raft } from '../../raft/raft.ts';
import type { Timer, World } from '../../world/world.ts';

/** Milliseconds between two checks. */
const CHECK_INTERVAL = 20;

interface SuccessorRequest {
  readonly world: Pick<World, 'clock' | 'timers'>;
  readonly raft: Raft;
  /** With 0, the leader chooses. */
  readonly wanted: NodeId;
  /** In ms. */
  readonly timeout: number;
}

/**
 * Calls back with the target of a transfer once that is not replaying its log, or after the timeout.
 * The leader serves its clients meanwhile. With nothing to wait for, the call comes before this returns.
 */
export function awaitSuccessor(
  { world, raft, wanted, timeout }: SuccessorRequest,
  then: (target: NodeId) => void,
): Timer {
  const deadline = world.clock.monotonic() + timeout;
  let timer: Timer | null = null;
  const check = (): void => {
    const target = wanted === NO_NODE ? raft.bestSuccessor : wanted;
    if (raft.isReplaying(target) && world.clock.monotonic() < deadline)
      timer = world.timers.after(CHECK_INTERVAL, check);
    else then(target);
  };
  check();
  return { cancel: () => timer?.cancel() };
}
