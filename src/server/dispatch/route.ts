import type { Reply } from '../../resp/reply.ts';

/** Least milliseconds for which a command waits in {@link holdForChange}. */
const CHANGE_MS = 3000;

/** Where a command goes. */
export type Route =
  /**
   * `here`: this node leads. `follower-read`: here, after a read index. `stale-read`: this node's data will
   * do. `close`: the client has hung up.
   */
  | { readonly kind: 'here' | 'follower-read' | 'stale-read' | 'proxy' | 'redirect' | 'close' }
  /** `by-slot`: proxied to the groups of its slots. `bounce`: back to the node that has proxied it. */
  | { readonly kind: 'by-slot' | 'bounce' }
  /** Until there is a leader, or else it gets `reply`. `atLeast`: in ms, whatever `raft.election-hold` is. */
  | { readonly kind: 'hold-for-leader'; readonly reply: Reply; readonly atLeast?: number }
  /** Until the turn ends, the session's earlier commands are answered, or the log has room. */
  | { readonly kind: 'hold-for-turn' | 'hold-for-session' | 'hold-until-idle' | 'hold-for-room' }
  | { readonly kind: 'refuse'; readonly reply: Reply };

/** A planned change of slots or groups is no failure, so it is waited for even where elections are not. */
export function holdForChange(reply: Reply): Route {
  return { kind: 'hold-for-leader', atLeast: CHANGE_MS, reply };
}

export const HOLD_FOR_SESSION: Route = { kind: 'hold-for-session' };
