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
  /** The addresses on which the node listens, as in `bind`. */
  readonly bind: readonly string[];
  /** Of the default user, one byte per character; empty if there is none, or only its hash is known. */
  readonly password: string;
  readonly mayAdvanceTime: boolean;
}

export interface NodeRole {
  /** It is a voter with a leader and a dataset. */
  readonly serves: boolean;
  /** The term in which it leads; 0 if it does not. */
  readonly leadsTerm: number;
  /** It has a log, and so belongs to a group. */
  readonly isMember: boolean;
  /** It knows the other groups, and the options of `start()` are in force. */
  readonly isPrepared: boolean;
  /** The sum of the advances of the time that it has applied, in milliseconds. */
  readonly timeOffset: number;
  /** It leads, and has yet to delete keys that have expired. */
  readonly isExpiring: boolean;
  /** It shares its keys with servers that the owner has not started, and whose time it cannot advance. */
  readonly hasOutsiders: boolean;
}

export const NO_ROLE: NodeRole = {
  serves: false,
  leadsTerm: 0,
  isMember: false,
  isPrepared: false,
  timeOffset: 0,
  isExpiring: false,
  hasOutsiders: false,
};

export type OwnerReport =
  /** The start has failed. `text` is empty if the reason is on standard error. */
  | { readonly kind: 'failed'; readonly code: string; readonly text: string }
  /** The ports are open. */
  | { readonly kind: 'access'; readonly access: Access }
  | { readonly kind: 'flushed' }
  | { readonly kind: 'role'; readonly role: NodeRole };

export type DaemonReport =
  | { readonly kind: 'ready' }
  | { readonly kind: 'warning'; readonly text: string }
  | OwnerReport;

/** Only `stop` may be sent before the node has reported its `access`. */
export type OwnerOrder =
  | { readonly kind: 'stop' }
  /** All nodes are members of their groups, so the groups can meet. */
  | { readonly kind: 'link' }
  /** The node reads what its clients have sent, and then reports `flushed`. */
  | { readonly kind: 'flush' }
  | { readonly kind: 'advance'; readonly timeOffset: number };
