import { OUTAGE_TEXTS } from '../../../base/protocol-texts.ts';
import type { Command, DataCommand } from '../../../commands/command.ts';
import { OUTCOME, PART_WRITE, type PartRequest } from '../../../commands/cross-group/format.ts';
import type { OutcomeRequest } from '../../../commands/cross-group/outcome.ts';
import { CROSS_SLOT } from '../../../commands/slots/errors.ts';
import { keysOfCommand } from '../../../commands/slots/keys-of.ts';
import { slotOfCommand, slotOfKeys } from '../../../commands/slots/slot-of.ts';
import type { Replica } from '../../../replica/replica.ts';
import type { Args } from '../../../resp/args.ts';
import { ErrorReply, type Reply } from '../../../resp/reply.ts';
import { mayReadStale } from '../../../server/dispatch/follower-routes.ts';
import type { Interceptor } from '../../../server/dispatch/interceptor.ts';
import { PROXY, type Refusal, type Route, STALE_READ } from '../../../server/dispatch/route.ts';
import type { Task } from '../../../server/dispatch/task.ts';
import { LOADING, NO_LEADER } from '../../../server/errors.ts';
import type { Core } from '../../../server/feature.ts';
import type { SlotRules } from '../../../server/node/services/sharding.ts';
import { isLockedSince } from '../../../server/policy/staleness.ts';
import type { PendingReply, Session } from '../../../server/session/session.ts';
import { EARLIER_COMMANDS, lastWait, type Wait } from '../../../server/session/wait.ts';
import { NO_SLOT, SEVERAL_SLOTS } from '../../../slots/key-slot.ts';
import type { Groups } from '../groups.ts';
import { needsAllGroups, refuseQueued, replyOfGuest, routeBySlot } from './slot-routes.ts';

const NOW_SHARDED = new ErrorReply(`TRYAGAIN ${OUTAGE_TEXTS.nowSharded} sharded`);

interface Parts
  extends Pick<Core, 'settings' | 'table' | 'node' | 'facts' | 'held' | 'reads' | 'interceptors'> {
  readonly groups: Groups;
}

/** Sharding's part in the path of a command. The two interfaces describe its methods. */
export class SlotRouter implements Interceptor, SlotRules {
  readonly #host: Parts;

  constructor(host: Parts) {
    this.#host = host;
  }

  slotOf(
    { keyspace }: Replica,
    session: Session,
    command: DataCommand,
    args: Args,
    db: number,
  ): number {
    const { table, groups } = this.#host;
    if (keyspace.slots !== null) {
      const slot = slotOfCommand(table, command, args, keyspace.slots, db);
      return groups.crossGroup.slotFor(session, command, args, slot);
    }
    if (command.hasSeveralKeys === true || command.runsOthers === true)
      groups.noteKeys(command, args, db);
    return NO_SLOT;
  }

  route(replica: Replica, session: Session, task: Task): Route | null {
    const { refusal } = this.#host.groups.quarantine;
    if (refusal !== null && session.transport.kind !== 'own')
      return { kind: 'refuse', reply: refusal };
    const { slots } = replica.keyspace;
    if (slots === null) return this.#waitForFirstMap(replica, session, task);
    const route = routeBySlot(this.#host, replica, slots, session, task);
    return route === PROXY && this.#readsOnReader(replica, session, task) ? STALE_READ : route;
  }

  /** A group without a slot map may be about to get one, by which the command would go elsewhere. */
  #waitForFirstMap(replica: Replica, session: Session, task: Task): Wait | null {
    const { groups, held } = this.#host;
    if (session.mode.isStandalone && needsAllGroups(this.#host, session, task.command))
      return held.forSlotMap(LOADING);
    if (groups.store.isSharding && replica.isLeader && (!task.isRead || task.waits))
      return held.forSlotMap(NO_LEADER);
    if (!groups.founding.isPending) return null;
    groups.founding.look(replica);
    return groups.founding.isPending && replica.isLeader ? held.forSlotMap(NO_LEADER) : null;
  }

  /** After READONLY, a reader serves its own group's slots. A script may need keys of other groups. */
  #readsOnReader(replica: Replica, session: Session, task: Task): boolean {
    const { command, slot } = task;
    if (!this.#host.settings.raftReader || session.tracking !== null || session.pending > 0)
      return false;
    if (command.kind !== 'read' || command.runsOthers === true || slot < 0) return false;
    return (
      replica.keyspace.slots?.serves(slot) === true &&
      !isLockedSince(replica, slot, session.lastWrite) &&
      mayReadStale(this.#host, replica, session, task, true)
    );
  }

  admit(replica: Replica, session: Session, task: Task, request: unknown): Wait | Refusal | null {
    const { locks } = this.#host.groups;
    if (!locks.concerns(replica, task.command)) return null;
    if (locks.followsLockedRead(replica, session, task)) return EARLIER_COMMANDS;
    return locks.admit(replica, task, request, lastWait(session));
  }

  appended(replica: Replica, { name }: Command, request: unknown): void {
    const { locks } = this.#host.groups;
    if (name === PART_WRITE) locks.appended(replica, request as PartRequest);
    else if (name === OUTCOME) locks.appendedOutcome(replica, request as OutcomeRequest);
  }

  takesReply(pending: PendingReply, reply: Reply): boolean {
    const { policy, definitions } = this.#host.groups;
    if (pending.isPatient && policy.resumes(pending, reply)) return true;
    return definitions.isComplete && definitions.delays(pending, reply);
  }

  isForOtherGroups(session: Session, command: Command, args: Args): boolean {
    const { node, groups } = this.#host;
    const slots = node.replica?.keyspace.slots;
    // Until it serves, a node holds the write or hands it to its leader, and it is checked again then.
    const awaitsMap =
      node.state === 'loading' || (groups.store.isAwaited && node.replica?.servesReads !== true);
    if (!(slots || awaitsMap) || command.kind === 'read' || session.transport.kind === 'own')
      return false;
    const keys = keysOfCommand(command, args, session.transaction?.db ?? session.db);
    return keys.length > 0 && !keys.some(({ db, key }) => slots?.serves(slots.slotOf(db, key)));
  }

  replyWithoutLog(session: Session, command: Task['command'], args: Args): Reply | undefined {
    return replyOfGuest(this.#host.groups, session, { command, args });
  }

  refuseQueued(session: Session, command: Task['command'], args: Args): ErrorReply | null {
    const { groups, node } = this.#host;
    const { transaction, db } = session;
    if (node.replica?.keyspace.slots)
      return refuseQueued(groups, node.replica.keyspace, session, command, args);
    if (transaction !== null)
      transaction.slot = groups.noteQueued(command, args, transaction.db ?? db, transaction.slot);
    return null;
  }

  refuseLate({ slot, session, command }: PendingReply): ErrorReply | null {
    if (slot === SEVERAL_SLOTS) return CROSS_SLOT;
    return needsAllGroups(this.#host, session, command) ? NOW_SHARDED : null;
  }

  requeue(...[replica, { command, args, db }, append]: Parameters<SlotRules['requeue']>): void {
    // The group may have been sharded, or its placement rules changed, since the pop began to wait.
    const currentSlot = (): number => {
      const { slots } = replica.keyspace;
      return slots === null ? NO_SLOT : slotOfKeys(command, args, slots, db);
    };
    this.#host.groups.locks.admitRequeue(replica, currentSlot, append);
  }
}
