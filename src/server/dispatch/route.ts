import type { Reply } from '../../resp/reply.ts';
import type { Session } from '../session/session.ts';
import type { Wait } from '../session/wait.ts';
import type { Task } from './task.ts';

export interface Refusal {
  readonly kind: 'refuse';
  readonly reply: Reply;
}

/** Where a dataset command goes. */
export type Route =
  /** This node leads, and runs it. */
  | { readonly kind: 'here' }
  /** This follower runs the read: with a read index from the leader, or after READONLY without one. */
  | { readonly kind: 'follower-read' | 'stale-read' }
  /** Another node runs it. This node sends it there, or tells the client to. */
  | { readonly kind: 'proxy' | 'redirect' }
  /** It goes back to the node that has proxied it, which chooses again. */
  | { readonly kind: 'bounce' }
  /** Its client has hung up, so the connection is closed. */
  | { readonly kind: 'close' }
  /** A feature runs it, and answers the client. */
  | { readonly kind: 'delegate'; run(session: Session, task: Task): void }
  | Wait
  | Refusal;

export const PROXY: Route = { kind: 'proxy' };
export const STALE_READ: Route = { kind: 'stale-read' };
