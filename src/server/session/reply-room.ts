import { LIMITS } from '../../base/limits.ts';
import { MAX_REPLY_BYTES } from '../../resp/encoder.ts';
import { ErrorReply } from '../../resp/reply.ts';
import { MAX_UNREAD_REPLY_BYTES } from './bounds.ts';

/** `write`: the command may have changed something. `push`: no client has asked for it. */
export type ReplyKind = 'read' | 'write' | 'push';

/** Part of the limit that writes may take beyond it: a client cannot ask for their replies again. */
const WRITES_PART = 1 / 2;
/** Part of the limit from which pipelines wait, so that none has to be disconnected. */
const PIPELINES_PART = 1 / 2;
/** Unread bytes after which a pipeline waits for its client while there is no room. */
const MAX_UNREAD_WITHOUT_ROOM = 64 * 1024;

interface Recipient {
  readonly replyKind: ReplyKind;
  readonly client: {
    readonly isNode: boolean;
    readonly noEvict: boolean;
    readonly transport: { readonly kind: string; activate?(): void };
  };
  maxUnread: number;
}

interface Answered {
  readonly pushed: number;
  readonly command: { readonly kind: string };
}

export function kindOf({ pushed, command }: Answered): ReplyKind {
  if (pushed > 0) return 'push';
  return command.kind === 'read' ? 'read' : 'write';
}

export interface ReplyRoomSetup {
  /** Bytes that all clients may hold; `noEvict`: for one that is never disconnected to free memory. */
  limit(noEvict: boolean): number;
  /** Counts what they hold. */
  held(): number;
  countError(reply: ErrorReply): void;
}

/** Decides whether a large reply fits beside what all clients hold, before it is encoded. */
export class ReplyRoom {
  readonly #setup: ReplyRoomSetup;
  /** The last count, and what was granted since. Clients are counted again only if it is too much. */
  #held = 0;

  constructor(setup: ReplyRoomSetup) {
    this.#setup = setup;
  }

  /** Called periodically, since commands and small replies take memory without asking. */
  counted(held: number): void {
    this.#held = held;
  }

  grants(to: Recipient, bytes: number): boolean {
    // Only active connections are counted.
    to.client.transport.activate?.();
    const kind = to.replyKind;
    // An error cannot stand for a message, and nodes bound their own requests.
    const isExempt = kind === 'push' || to.client.isNode || to.client.transport.kind === 'own';
    if (!isExempt && (kind === 'read' || bytes > LIMITS.unmeasuredReplyBytes)) {
      const limit = this.#setup.limit(to.client.noEvict);
      if (bytes > limit) return false;
      const most = kind === 'read' ? limit : limit * (1 + WRITES_PART);
      if (this.#held + bytes > most) this.#held = this.#setup.held();
      if (this.#held + bytes > most) return false;
    }
    this.#held += bytes;
    return true;
  }

  /** Small replies are never refused. Without room, the next ones wait until their client has read. */
  grows(to: Recipient, bytes: number): void {
    to.client.transport.activate?.();
    const limit = this.#setup.limit(false) * PIPELINES_PART;
    if (this.#held <= limit && this.#held + bytes > limit) this.#held = this.#setup.held();
    this.#held += bytes;
    const mayWait =
      to.client.transport.kind === 'socket' && to.maxUnread === MAX_UNREAD_REPLY_BYTES;
    if (this.#held > limit && mayWait) to.maxUnread = MAX_UNREAD_WITHOUT_ROOM;
  }

  /** What is sent in place of a reply that was not granted. */
  refuse(to: Recipient, bytes: number): ErrorReply {
    const subject = to.replyKind === 'write' ? 'the command has run, but its reply' : 'the reply';
    const problem =
      bytes > MAX_REPLY_BYTES
        ? `would be longer than ${MAX_REPLY_BYTES} bytes`
        : this.#lackOfRoom(to, bytes);
    const refusal = new ErrorReply(`ERR ${subject} ${problem}`);
    this.#setup.countError(refusal);
    return refusal;
  }

  #lackOfRoom({ replyKind: kind, client: { noEvict } }: Recipient, bytes: number): string {
    const limit = Math.floor(this.#setup.limit(noEvict));
    const size = `about ${bytes} bytes, and all clients together may hold ${limit}`;
    const remedy = kind === 'read' && bytes <= limit ? 'Try again later' : 'Ask for less at once';
    return `would need too much memory: ${size}. ${remedy}`;
  }
}
