import type { Reply } from '../../resp/reply.ts';
import type { Wait } from '../session/wait.ts';

/** Where a command goes. */
export type Route =
  /**
   * `here`: this node leads. `follower-read`: here, after a read index. `stale-read`: this node's data will
   * do. `close`: the client has hung up.
   */
  | { readonly kind: 'here' | 'follower-read' | 'stale-read' | 'proxy' | 'redirect' | 'close' }
  /** `bounce`: back to the node that has proxied it. `driven`: as commands of this node itself. */
  | { readonly kind: 'bounce' | 'driven' }
  | Wait
  | { readonly kind: 'refuse'; readonly reply: Reply };

export const PROXY: Route = { kind: 'proxy' };
