/**
 * What a node and the process that has forked it say to each other. The parent's first message is the
 * `LaunchInput`. The parent of a daemon exits once the node is ready. An *owner*, which is a program that
 * has called `start()`, stays, and the node ends with it.
 */

/** Marks a forked node in its environment. */
export const MARK = 'BALSA_DAEMON';
export const OWNED = 'owned';
export const OWNED_ENV: Readonly<Record<string, string>> = { [MARK]: OWNED };

/** What a client on this machine needs besides a port. */
export interface Access {
  readonly host: string;
  /** Of the default user, one byte per character; empty if there is none, or only its hash is known. */
  readonly password: string;
}

export interface NodeRole {
  /** It is a voter with a leader and a dataset. */
  readonly serves: boolean;
  /** The term in which it leads; 0 if it does not. */
  readonly leadsTerm: number;
}

export type OwnerReport =
  /** The start has failed. `text` is empty if the reason is on standard error. */
  | { readonly kind: 'failed'; readonly code: string; readonly text: string }
  /** The ports are open. */
  | { readonly kind: 'access'; readonly access: Access }
  | { readonly kind: 'role'; readonly role: NodeRole };

export type DaemonReport =
  | { readonly kind: 'ready' }
  | { readonly kind: 'warning'; readonly text: string }
  | OwnerReport;

export interface OwnerOrder {
  readonly kind: 'stop';
}
