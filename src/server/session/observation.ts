import type { EntryHeader } from '../../replica/entry-header.ts';

// The bits of `PendingReply.observation`. They are fixed when a command arrives, because its client
// may change modes before it runs, and they travel with a proxied command.

/** The client may cache what the command reads. */
export const TRACK = 1;
/** The client gets no invalidation for what the command writes. */
export const NO_LOOP = 2;
/** The command does not count as a use of its keys. */
export const NO_TOUCH = 4;
/** The client's node has a monitor, which wants the commands of scripts. */
export const MONITOR = 8;
/** Even a fast command may enter the slow log. */
export const MEASURE = 16;
/** The client is one of the standalone port, so a command about all keys means all groups. */
export const STANDALONE = 32;
/** The client must not get the error of an outage, so the leader hands the command back instead. */
export const HIDES_OUTAGES = 64;

/** What the leader tells a follower about a client whose commands the follower proxies. */
export type ClientEvent =
  /** `words`: the keys; none: all keys. `isEarly`: the replies behind it are of commands that ran later. */
  | { readonly kind: 'invalidation'; readonly words: readonly string[]; readonly isEarly: boolean }
  /** A write with NO_LOOP has become this entry. */
  | { readonly kind: 'proposed'; readonly index: number; readonly term: number }
  | { readonly kind: 'script-call'; readonly words: readonly string[]; readonly db: number }
  | {
      readonly kind: 'slow';
      readonly words: readonly string[];
      readonly microseconds: number;
      /** Its log entry; 0 for a read. */
      readonly index: number;
    };

/** A proxied client, as the leader sees it. */
export interface RemoteClient {
  /** The bits of the command that is being dispatched. */
  readonly observation: number;
  /** Its last blocking command had to wait. */
  hasWaited: boolean;
  /** The follower's slow log threshold in microseconds. */
  readonly slowFrom: number;
  /** For the entry of the command that is being dispatched; null: it names no origin. */
  readonly header: EntryHeader | null;
  /** The host of its node or gateway. */
  readonly host: string;
  /** It came over a link between groups, so its node may not apply this group's log. */
  readonly isOfAnyGroup: boolean;
  /** By sending its command, its node has completed a majority that follows this leader. */
  readonly confirmsLeader: boolean;
  /** The origin that its link names in entries, and its session's id at its own node. */
  readonly source: { readonly origin: number; readonly id: number };
  /** Its session's id at the other end of this link; 0: it came over another. */
  idOn(link: object): number;
  /** Its node's link is closed, and that node has not opened another: it may be dead. */
  readonly isAbandoned: boolean;
  /** The write that is being dispatched is answered without an entry. */
  needsNoEntry(): void;
  /** False while its node may still await the reply of such a write. */
  readonly mayAppend: boolean;
  /** Refuses the command that is being dispatched, and those behind it: its node sends them again. */
  bounce(): void;
  /** The same for a command that has waited here in vain. Its node decides how much longer it may wait. */
  handBack(): void;
  report(event: ClientEvent): void;
}
