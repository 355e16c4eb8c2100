import type { Reply } from '../../resp/reply.ts';

/** The leader's link to the Redis that its cluster follows. */
export interface LocalFollowing {
  /** As ROLE names the state of the link. */
  readonly linkState: 'connect' | 'connecting' | 'sync' | 'connected';
  /** Which node of this cluster has this address; null: none. */
  memberAt(address: { readonly host: string; readonly port: number }): 'leader' | 'other' | null;
  /** REPLICAOF NO ONE. */
  promote(isForced: boolean, done: (reply: Reply) => void): void;
  /** The source has stopped its writes at this place, and asks to be the replica from now on. */
  takeOver(
    place: { readonly id: string; readonly offset: number },
    done: (reply: Reply) => void,
  ): void;
}
