import { fail } from '../../../base/assert.ts';
import { NO_NODE } from '../../../base/ids.ts';
import { slotOfCommand } from '../../../commands/slots/slot-of.ts';
import type { Replica } from '../../../replica/replica.ts';
import { NO_SLOT, SEVERAL_SLOTS } from '../../../slots/key-slot.ts';
import type { SlotView } from '../../../slots/slot-view.ts';
import { decodeCommand } from '../../observe/carried.ts';
import type { PendingReply, Session } from '../../session/session.ts';
import type { Done, GroupsHost } from '../host.ts';
import { policyOf } from '../keyspace/merging.ts';
import type { SlotStore } from '../slot-store.ts';
import type { Coordinating, Forward } from './forward.ts';

/** Decides which commands this node forwards to other groups, and by which slot. */
export class ForwardingPolicy {
  readonly #host: GroupsHost;
  readonly #store: SlotStore;
  coordinator: Coordinating | null = null;
  /** Runs the commands that {@link isForAllGroups} selects. It never calls `done` at once. */
  allGroups: (forward: Forward, done: Done) => void = () => fail('all groups can be asked');

  constructor(host: GroupsHost, store: SlotStore) {
    this.#host = host;
    this.#store = store;
  }

  /** Whether the client expects every key at this node, and this node can reach them. */
  isPlain({ mode, transport }: Session): boolean {
    return mode.crossesGroups && (transport.kind === 'own' || !this.#store.isApart);
  }

  /** Whether a command goes to this group's leader, which may know of a group for its slot. */
  asksLeader({ transport, tracking }: Session, slot: number): boolean {
    const { view, isApart } = this.#store;
    if (transport.kind !== 'socket' || tracking !== null || isApart) return false;
    return view?.destination(slot) === undefined && this.followed !== null;
  }

  /** This node's replica, while it follows a leader. */
  get followed(): Replica | null {
    const { replica } = this.#host.node;
    return replica?.isLeader === false && replica.leader !== NO_NODE ? replica : null;
  }

  /** Whether each group answers for its keys, as for KEYS or DBSIZE. The coordinator has its own flushes. */
  isForAllGroups({ slot, session, command }: PendingReply): boolean {
    if (slot !== NO_SLOT || !session.isStandalone) return false;
    return policyOf(command) !== null && !this.#store.isApart;
  }

  /** Whether a command that was meant for this group's leader, and has not run, goes by its slot instead. */
  wants(pending: PendingReply, body: Buffer, wasRefused: boolean): boolean {
    const { view, isAwaited } = this.#store;
    if (view === null && !isAwaited) return false;
    if (pending.slot < 0 || pending.rulesVersion !== view?.rulesVersion)
      this.findSlot(pending, body, view);
    if (pending.slot === SEVERAL_SLOTS) return this.coordinator?.serves(pending.session) === true;
    if (pending.slot === NO_SLOT) return this.isForAllGroups(pending);
    return wasRefused || this.isPlain(pending.session);
  }

  /** Sets the command's slot by the placement rules of `view`. */
  findSlot(pending: PendingReply, body: Buffer, view: SlotView | null): void {
    const { command, db, session } = pending;
    const args = decodeCommand(body);
    pending.slot = slotOfCommand(this.#host.table, command, args, view, db);
    if (command.kind !== 'local' && this.coordinator !== null)
      pending.slot = this.coordinator.slotFor(session, command, args, pending.slot);
    pending.rulesVersion = view?.rulesVersion ?? 0;
  }
}
