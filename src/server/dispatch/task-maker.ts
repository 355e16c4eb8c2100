import { publish, spublish } from '../../commands/pubsub/publish.ts';
import type { Args } from '../../resp/args.ts';
import { encodeArgs } from '../../resp/command-encoder.ts';
import { isError } from '../../resp/reply.ts';
import { NO_SLOT } from '../../slots/key-slot.ts';
import type { Shared } from '../node/shared.ts';
import type { Exchange } from '../pubsub/exchange.ts';
import { BlockReceiver, type Internal, LoginReceiver } from '../session/internal.ts';
import { REPLY_FROM_ELSEWHERE } from '../session/reply-state.ts';
import { PendingReply, type Session } from '../session/session.ts';
import type { Task } from './task.ts';

type Parts = Pick<
  Shared,
  'node' | 'settings' | 'services' | 'statistics' | 'time' | 'now' | 'onBug'
> & {
  readonly pubsub: Exchange;
};

/** Describes a dataset command for the router, and creates the object that awaits its reply. */
export class TaskMaker {
  readonly #host: Parts;

  constructor(host: Parts) {
    this.#host = host;
  }

  task(
    session: Session,
    command: Task['command'],
    args: Args,
    sent: Args,
    internal: Internal | null,
  ): Task {
    const { remote, db } = session;
    let waits = false;
    if (command.kind !== 'local' && command.blocking !== undefined && internal === null) {
      const request = this.parse(command, args);
      waits = !isError(request) && command.blocking.waits(request);
    }
    const slot = this.#slotOf(session, command, args, db);
    // A proxied PUBLISH that names its origin is an entry, so that the log tells whether it has run.
    const hasOrigin = remote !== null && remote.header !== null;
    const isRead =
      command.kind === 'read' && !waits && !hasOrigin && !this.needsEntry(command, slot);
    return { command, args, sent, internal, waits, isRead, slot };
  }

  /** Whether a command that changes nothing is an entry all the same. */
  needsEntry({ name }: Task['command'], slot: number): boolean {
    if (name === publish.name && this.#host.pubsub.usesLog('channel')) return true;
    if (name === spublish.name && this.#host.pubsub.usesLog('shard')) return true;
    // In a slot that moves key by key, the log decides where a key is.
    return slot >= 0 && this.#host.node.replica?.keyspace.slots?.isOpen(slot) === true;
  }

  #slotOf(session: Session, command: Task['command'], args: Args, db: number): number {
    const { node, services } = this.#host;
    if (command.kind === 'local') return NO_SLOT;
    if (node.replica === null)
      return services.gateway?.slotOf(session, command, args, db) ?? NO_SLOT;
    return services.slots?.slotOf(node.replica, session, command, args, db) ?? NO_SLOT;
  }

  /** Records the slot map by which the slot was computed, so that a later change can be noticed. */
  #noteMap(pending: PendingReply): void {
    const slots = this.#host.node.replica?.keyspace.slots;
    pending.predatesSlots = slots === null;
    pending.rulesVersion = slots?.rulesVersion ?? 0;
  }

  /** Computes the slot again for a command that has been with the proxy: the map may have changed. */
  renewSlot(pending: PendingReply, args: Args): void {
    pending.slot = this.#slotOf(pending.session, pending.command, args, pending.db);
    this.#noteMap(pending);
  }

  /** Creates the object that keeps a command's place in its client's order until the reply arrives. */
  pending(session: Session, { command, args, internal, waits, slot }: Task): PendingReply {
    const pending = new PendingReply(session, REPLY_FROM_ELSEWHERE, command, null);
    pending.slot = slot;
    this.#noteMap(pending);
    this.#host.statistics.observer.prepare(pending, args);
    if (internal !== null) {
      internal.sent();
      pending.receiver = internal.receiver?.() ?? null;
    } else if (waits) {
      pending.isPatient = true;
      pending.arrivedAt = this.#host.now() - session.heldFor;
      if (this.#host.settings.enableAdvanceTime) pending.timeOffset = this.#host.time.target;
      pending.receiver = new BlockReceiver(session, pending);
      pending.sent = encodeArgs(args);
    } else if (command.kind !== 'local' && command.changesUsersFor !== undefined) {
      if (session.transport.kind === 'socket') pending.receiver = new LoginReceiver(session);
    }
    return pending;
  }

  /** Creates that object for a repeated command, which needs no task (`repeats.ts`), and parses it. */
  repeated(session: Session, command: Task['command'], args: Args): PendingReply {
    const pending = new PendingReply(
      session,
      REPLY_FROM_ELSEWHERE,
      command,
      this.parse(command, args),
    );
    this.#noteMap(pending);
    this.#host.statistics.observer.prepare(pending, args);
    return pending;
  }

  /** Returns the typed request or an error. A local command that goes through the log keeps its words. */
  parse(command: Task['command'], args: Args): unknown {
    if (command.kind === 'local') return args.copy();
    try {
      return command.parse(args);
    } catch (error) {
      return this.#host.onBug(command.name, error);
    }
  }
}
