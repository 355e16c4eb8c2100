import type { ErrorReply, Reply } from '../../resp/reply.ts';

/** `other`: a member of this group that does not lead. */
export type OwnNode = 'leader' | 'other' | 'other-group';

/** The source that REPLICAOF names; null: NO ONE. */
export type NewSource = {
  readonly host: string;
  readonly port: number;
  /** With SKIP-UNSUPPORTED. */
  readonly skips?: true;
} | null;

/** REPLICAOF inside a transaction, which is how Redis Sentinels send it. */
export interface LocalFailover {
  /** Why the role cannot be changed in this way; null: it can. */
  refusal(source: NewSource): ErrorReply | null;
  changeRole(source: NewSource, done: (reply: Reply) => void): void;
}

/** The leader's link to the Redis that its cluster follows. */
export interface LocalFollowing {
  /** As ROLE names the state of the link. */
  readonly linkState: 'connect' | 'connecting' | 'sync' | 'connected';
  /** Which node of this cluster has this address; null: none. */
  memberAt(address: { readonly host: string; readonly port: number }): OwnNode | null;
  /** REPLICAOF NO ONE. */
  promote(isForced: boolean, done: (reply: Reply) => void): void;
  /** REPLICAOF for all groups of a sharded cluster. */
  changeAll(source: NewSource, isForced: boolean, done: (reply: Reply) => void): void;
  /** The source has stopped its writes at this place, and asks to be the replica from now on. */
  takeOver(
    place: { readonly id: string; readonly offset: number },
    done: (reply: Reply) => void,
  ): void;
}
