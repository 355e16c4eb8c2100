import { LIMITS } from '../../base/limits.ts';
import { MAX_REPLY_BYTES } from '../../resp/encoder.ts';
import { ErrorReply } from '../../resp/reply.ts';
import { MAX_UNREAD_REPLY_BYTES } from './bounds.ts';

/** `write`: the command may have changed something. `push`: no client has asked for it. */
export type ReplyKind = 'read' | 'write' | 'push';

/** Replies to writes may exceed the limit by this part of it, because a client cannot ask for them again. */
const WRITES_PART = 1 / 2;
/** Once this part of the limit is used, pipelines wait, so that no client has to be disconnected. */
const PIPELINES_PART = 1 / 2;
/** While memory for replies is low, a pipeline waits once its client has left this many bytes unread. */
const MAX_UNREAD_ON_LOW_MEMORY = 64 * 1024;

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
  /** Returns the bytes that all clients may hold. `noEvict` means that the recipient is never evicted. */
  limit(noEvict: boolean): number;
  /** Counts the bytes that all clients hold. */
  held(): number;
  countError(reply: ErrorReply): void;
}

/** Decides whether a large reply fits beside what all clients hold, before it is encoded. */
export class ReplyRoom {
  readonly #setup: ReplyRoomSetup;
  /** The bytes last counted, plus those granted since. Passing a limit makes it count the clients again. */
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
    // An error cannot replace a push message, and nodes bound their own requests.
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

  /** Small replies are never refused. When memory is low, later ones wait until their client has read. */
  grows(to: Recipient, bytes: number): void {
    to.client.transport.activate?.();
    const limit = this.#setup.limit(false) * PIPELINES_PART;
    if (this.#held <= limit && this.#held + bytes > limit) this.#held = this.#setup.held();
    this.#held += bytes;
    const mayWait =
      to.client.transport.kind === 'socket' && to.maxUnread === MAX_UNREAD_REPLY_BYTES;
    if (this.#held > limit && mayWait) to.maxUnread = MAX_UNREAD_ON_LOW_MEMORY;
  }

  /** Returns the error that replaces a reply that was denied its memory. */
  refuse(to: Recipient, bytes: number): ErrorReply {
    const subject = to.replyKind === 'write' ? 'the command has run, but its reply' : 'the reply';
    const problem =
      bytes > MAX_REPLY_BYTES
        ? `would be longer than ${MAX_REPLY_BYTES} bytes`
        : this.#lackOfMemory(to, bytes);
    const refusal = new ErrorReply(`ERR ${subject} ${problem}`);
    this.#setup.countError(refusal);
    return refusal;
  }

  #lackOfMemory({ replyKind: kind, client: { noEvict } }: Recipient, bytes: number): string {
    const limit = Math.floor(this.#setup.limit(noEvict));
    const size = `about ${bytes} bytes, and all clients together may hold ${limit}`;
    const remedy = kind === 'read' && bytes <= limit ? 'Try again later' : 'Ask for less at once';
    return `would need too much memory: ${size}. ${remedy}`;
  }
}
