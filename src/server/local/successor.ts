import { NO_NODE, type NodeId } from '../../base/ids.ts';
import { dataVoterIds } from '../../raft/configuration.ts';
import type { Raft } from '../../raft/raft.ts';
import type { Timer, World } from '../../world/world.ts';

/** Milliseconds between two checks. */
const CHECK_INTERVAL = 20;
/** In reconnect intervals: a link that has just closed is up again after one of them and a handshake. */
const REOPENING = 3;

interface SuccessorRequest {
  readonly world: Pick<World, 'clock' | 'timers'>;
  readonly settings: { readonly raftReconnectInterval: number };
  readonly raft: Raft;
  /** With 0, the leader chooses. */
  readonly wanted: NodeId;
  /** In ms. */
  readonly timeout: number;
}

/**
 * Calls back with the target of a transfer once that is not replaying its log, or after the timeout. If no
 * follower is connected, their links get a moment to reopen, as they do when TLS is turned on.
 * The leader serves its clients meanwhile. With nothing to wait for, the call comes before this returns.
 */
export function awaitSuccessor(
  { world, settings, raft, wanted, timeout }: SuccessorRequest,
  then: (target: NodeId) => void,
): Timer {
  const startedAt = world.clock.monotonic();
  const linkTimeout = Math.min(timeout, REOPENING * settings.raftReconnectInterval);
  let timer: Timer | null = null;
  const check = (): void => {
    const target = wanted === NO_NODE ? raft.bestSuccessor : wanted;
    const waited = world.clock.monotonic() - startedAt;
    const lacksLink =
      target === NO_NODE && raft.role === 'leader' && dataVoterIds(raft.configuration).length > 1;
    if (lacksLink ? waited < linkTimeout : raft.isReplaying(target) && waited < timeout)
      timer = world.timers.after(CHECK_INTERVAL, check);
    else then(target);
  };
  check();
  return { cancel: () => timer?.cancel() };
}
