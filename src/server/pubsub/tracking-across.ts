import type { ErrorReply } from '../../resp/reply.ts';

// What client side caching needs of other nodes and groups. Higher layers provide it.

/** Clients of other nodes that get the invalidations of clients here. */
export interface RemoteRedirects {
  /** Searches the cluster for the client. It can be sent to from then on. */
  locate(client: number, done: (exists: boolean) => void): void;
  /** `keys` null: all. False: the client is gone, or its node does not answer. */
  send(client: number, keys: readonly string[] | null): boolean;
}

/** The changed keys of other groups, for clients of the standalone port that track prefixes. */
export interface RemoteChanges {
  /** Whether other groups hold keys. */
  readonly isNeeded: boolean;
  /** Calls back once they all report the keys with the prefixes that clients track now. */
  follow(done: (failure: ErrorReply | null) => void): void;
}
