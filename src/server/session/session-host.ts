import type { Args } from '../../resp/args.ts';
import type { Reply } from '../../resp/reply.ts';
import type { Scheduler } from './flow/share.ts';
import type { ModeSettings } from './mode.ts';
import type { ReplyRoom } from './reply-room.ts';

// The classes of session.ts are type parameters here, so that the two files do not import each other.

/** What a session needs of its server. */
export interface HostOf<Session, PendingReply> {
  /** Runs a read now. `asView`: the caller encodes the reply at once, so it may point into the dataset. */
  runRead(pending: PendingReply, asView?: boolean): Reply;
  /** Whether the read's barrier is confirmed and everything it must see is applied. */
  readIsReady(pending: PendingReply): boolean;
  /** Runs a connection command that was sent through the log. */
  runForced(pending: PendingReply): Reply;
  /** Replies were written that must be sent at the end of the turn. */
  dirty(session: Session): void;
  /** A reply of this size has been written. */
  replied(pending: PendingReply, bytes: number): void;
  countError(reply: Reply): void;
  /** Undoes a command that took an element for a client that can no longer get it. */
  putBack(pending: PendingReply, reply: Reply): void;
  /** Ends the session's blocking command, if that waits on this leader. Returns whether it will end. */
  unblock(session: Session, how: 'timeout' | 'error' | 'interrupted'): boolean;
  complain(text: string): void;
  later(callback: () => void): void;
  /** Added to the id of a session to make it unique in the cluster. */
  readonly clientIdBase: number;
  readonly fairTurns: Scheduler<Session>;
  readonly settings: ModeSettings;
  readonly config: { isChosen(name: string): boolean };
  readonly isStopping: boolean;
  readonly facts: { readonly replyRoom: ReplyRoom };
  readonly pubsub: { forget(session: Session): void; readonly tracking: { sendDeferred(): void } };
  /** Answers a command that has changed users. */
  readonly access: { acknowledge(pending: PendingReply, reply: Reply): void };
  readonly services: {
    readonly slots?: { takesReply(pending: PendingReply, reply: Reply): boolean };
  };
  /** The number of changes to the dataset, by which the history learns whether an entry has made one. */
  readonly changes: number;
  readonly trialHistory: {
    applying(changes: number): void;
    applied(form: number, changes: number): void;
  };
  /** No password is required. */
  readonly isOpen: boolean;
}

/** How a session's replies leave: a socket, or a frame to the node that relays for a client. */
export interface TransportOf<Session> {
  /** When input has last arrived on the client's own connection. */
  readonly lastInteraction?: number;
  /** Keeps the command being dispatched, and stops those behind it. Only the waiting list calls this. */
  hold(args: Args): void;
  /** Dispatches that command again, and goes on if it need not wait any more. */
  release(): void;
  /** Dispatches the commands that have waited for the client's turn. */
  proceed?(): void;
  flush(session: Session): void;
  /** Output has grown that cannot be flushed yet. */
  activate?(): void;
  close(): void;
  /** Another command has arrived behind the one that is being dispatched. */
  readonly hasMoreInput?: boolean;
  /** Yields those commands. They stay unread, unless they are skipped because they have run already. */
  peek?(): Iterable<Args>;
  skip?(commands: number): void;
  /** `own`: not a client's, but for this node's own commands. */
  readonly kind: 'socket' | 'proxy' | 'own';
}
