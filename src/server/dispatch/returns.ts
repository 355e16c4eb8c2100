import { assert } from '../../base/assert.ts';
import type { EntryHeader } from '../../replica/entry-header.ts';
import { interruptedAt } from '../../replica/outcomes/interruption.ts';
import { Args } from '../../resp/args.ts';
import { encodeCommand } from '../../resp/command-encoder.ts';
import { ReplyWriter } from '../../resp/encoder.ts';
import { EncodedReply, isError, type Reply } from '../../resp/reply.ts';
import { NO_SLOT, SEVERAL_SLOTS } from '../../slots/key-slot.ts';
import type { Shared } from '../node/shared.ts';
import { decodeCommand } from '../observe/carried.ts';
import { decoded } from '../session/decoded.ts';
import type { PendingReply } from '../session/session.ts';

/** Milliseconds before a refused command is tried again. */
const RETRY_DELAY = 100;
/** Beyond this elements are dropped: so many cannot be taken while there is no leader. */
const MAX_RETURNS = 100_000;

type Parts = Pick<Shared, 'world' | 'logger' | 'node' | 'table' | 'events' | 'own' | 'services'>;

interface Return {
  readonly db: number;
  readonly args: Args;
}

/**
 * Puts back elements that a blocking command took for a client that was gone before it could get
 * them: it may hang up between the entry that feeds it and its apply.
 */
export class Returns {
  readonly #host: Parts;
  /** Each key has its own queue, whose head is running. So a group that is down delays no other. */
  readonly #queues: Map<string, Return[]> = new Map();
  #count = 0;

  constructor(host: Parts) {
    this.#host = host;
    host.events.memberTick.add(({ blocked }) => blocked.endGone());
    host.events.closing.add(() => {
      if (this.#count === 0) return;
      host.logger.warning(
        `Stopping before ${this.#count} pops of disconnected clients were undone. Check your queues for lost jobs`,
      );
    });
  }

  /** Elements that are not back yet. */
  get count(): number {
    return this.#count;
  }

  /** `reply` is what the command of `pending` took. */
  put(pending: PendingReply, reply: Reply): void {
    const { command, db, sent, session, header } = pending;
    if (command.kind === 'local' || sent === null || interruptedAt(reply) !== null) return;
    const args = decodeCommand(sent);
    // Decoded from RESP2, so that it has the same form as a reply from another node.
    const writer = new ReplyWriter();
    writer.write(reply, 2);
    const taken = decoded(new EncodedReply(writer.view()));
    const words = command.blocking?.putBack?.(args, taken) ?? null;
    if (words === null) return;
    if (session.remote !== null && header !== null) {
      if (session.remote.isAbandoned) this.#requeue(pending, header, words);
      return;
    }
    if (this.#count >= MAX_RETURNS) {
      this.#host.logger.warning(
        `Dropped elements popped for a disconnected client: ${MAX_RETURNS} already await requeueing`,
      );
      return;
    }
    const key = `${db} ${words[1]}`;
    const queue = this.#queues.get(key) ?? [];
    queue.push({ db, args: decodeCommand(encodeCommand(words)) });
    this.#count++;
    if (this.#queues.has(key)) return;
    this.#queues.set(key, queue);
    this.#next(key);
  }

  /**
   * For the client of a node that may be dead. If it lives, it finds the reply in its log, and must also
   * find this entry before the fence: so it is appended before that node has a new link, or never.
   */
  #requeue(
    { term, db, session }: PendingReply,
    header: EntryHeader,
    words: readonly string[],
  ): void {
    const { replica } = this.#host.node;
    if (replica === null) return;
    const args = Args.of(words);
    const command = this.#host.table.resolveInternal(args);
    assert(!isError(command), 'a blocking command knows the one that undoes it');
    const append = (slot: number): void => {
      const { raft, appender } = replica;
      if (slot === SEVERAL_SLOTS) return;
      if (!raft.acceptsProposals || raft.term !== term || session.remote?.isAbandoned !== true)
        return;
      header.isRequeue = true;
      header.slot = slot;
      appender.own(args, header);
      replica.touch();
    };
    const { slots } = this.#host.services;
    if (slots === undefined) append(NO_SLOT);
    else slots.requeue(replica, { command, args, db }, append);
  }

  #next(key: string): void {
    const first = this.#queues.get(key)?.[0];
    if (first === undefined) {
      this.#queues.delete(key);
      return;
    }
    // No client waits for it, so it may take as long as an outage does.
    const options = { db: first.db, onOverdue: (): void => {} };
    this.#host.own.run(first.args, (reply) => this.#answered(key, reply), options);
  }

  #answered(key: string, error: Reply): void {
    const isUnknown = isError(error) && error.text.startsWith('TIMEOUT');
    // The key may have changed its type: then no client waits for these elements any more.
    const isOver = !isError(error) || isUnknown || error.text.startsWith('WRONGTYPE');
    if (isOver) {
      this.#queues.get(key)?.shift();
      this.#count--;
    }
    this.#host.world.timers.after(isOver ? 0 : RETRY_DELAY, () => this.#next(key));
  }
}
