import { type LogIndex, NO_INDEX } from '../../base/ids.ts';
import type { ReplyWriter } from '../../resp/encoder.ts';
import { MAX_UNREAD_REPLY_BYTES } from './bounds.ts';
import { ClientState } from './client-state.ts';
import type { RemoteClient } from './observation.ts';
import type { ReplyKind } from './reply-room.ts';
import type { Waiter } from './wait.ts';

/** What the server notes about a session while its commands and replies are under way. */
export class FlowState extends ClientState {
  /** Connected beyond `maxclients`: may administrate, or turn out to be a node. */
  isSurplus = false;
  /** Sends no more commands: the connection closes when everything is answered. */
  closing = false;
  /** The transport is gone; replies have nowhere to go. */
  gone = false;
  /** The host already knows that there is something to send. */
  isDirty = false;
  /** Already in the host's list of sessions with waiting reads. */
  awaitsReads = false;
  /** Bytes of replies that the transport has and the client has not read. */
  unread = 0;
  /** With more unread bytes than this, commands and replies wait. */
  maxUnread: number = MAX_UNREAD_REPLY_BYTES;
  lastWrite: LogIndex = NO_INDEX;
  /** Collects what (UN)SUBSCRIBE confirms while it runs inside a transaction. */
  confirmations: ReplyWriter | null = null;
  /** Set for the client of another node. */
  remote: RemoteClient | null = null;
  /** Its entry is being applied: its later reads must see all of that, woken commands included. */
  isApplying = false;
  /** This node has run a dataset command for it as the leader. */
  isServed = false;
  /** Its last blocking command had to wait. */
  hasWaited = false;
  /** The client has stopped sending and may be dead: none of its commands may block. */
  hasHungUp = false;
  /** Bytes of what was pushed and waits behind replies: nothing else bounds it. */
  pushed = 0;
  /** Its queue in the proxy; null until it has a proxied command. */
  proxied: { readonly isIdle: boolean; readonly hasGoneBySlot: boolean } | null = null;
  /** An EXEC that also runs commands here is under way: later commands wait. */
  isExecuting = false;
  /** Set by the waiting list. */
  waiter: Waiter | null = null;
  /** Of the reply that is being encoded. */
  replyKind: ReplyKind = 'read';
}
