import { NO_NODE } from '../../../base/ids.ts';
import type { Command, DataCommand } from '../../../commands/command.ts';
import { CROSS_SLOT, movedTo, NOT_SERVED } from '../../../commands/slots/errors.ts';
import { slotOfCommand } from '../../../commands/slots/slot-of.ts';
import { EXEC_UNTIL_WAIT } from '../../../commands/transactions/exec.ts';
import { interruptedAt } from '../../../replica/outcomes/interruption.ts';
import type { Replica } from '../../../replica/replica.ts';
import type { Args } from '../../../resp/args.ts';
import { ErrorReply, type Reply } from '../../../resp/reply.ts';
import { groupHoldTime } from '../../../server/node/hold-time.ts';
import { decodeCommand } from '../../../server/observe/carried.ts';
import type { SlotRouting } from '../../../server/proxy/client.ts';
import type { Destination, ProxiedCommand } from '../../../server/proxy/client-queue.ts';
import { resumedAt } from '../../../server/proxy/resending.ts';
import type { PendingReply, Session } from '../../../server/session/session.ts';
import { NO_SLOT, SEVERAL_SLOTS } from '../../../slots/key-slot.ts';
import type { SlotView } from '../../../slots/slot-view.ts';
import type { GroupsHost } from '../host.ts';
import { policyOf } from '../keyspace/merging.ts';
import type { Routes } from '../slot-store.ts';
import type { GroupLinks } from './group-links.ts';
import type { RouteHints } from './route-hints.ts';

/** Milliseconds that a command waits for a group before the others are asked where its slot is. */
const HINT_DELAY = 500;

export const GROUP_GONE: ErrorReply = new ErrorReply('CLUSTERDOWN The group has left the cluster');

type AnyCommand = PendingReply['command'];
type Host = Pick<GroupsHost, 'node' | 'table' | 'settings' | 'proxy' | 'now'>;

interface Parts {
  readonly store: Routes;
  readonly links: GroupLinks;
  readonly hints: Pick<RouteHints, 'refresh'>;
  readonly locks: {
    concerns(replica: Replica, command: AnyCommand): boolean;
    mayUseAnySlot(replica: Replica, command: AnyCommand, args: Args, slot: number): boolean;
  };
  /** Runs the commands that are not confined to one slot. */
  readonly coordinator: Destination & {
    serves(session: Session, command: Command): boolean;
    rejoins(session: Session, command: Command, args: Args): boolean;
    slotFor(session: Session, command: DataCommand, args: Args, slot: number): number;
  };
  /** Runs those for which each group answers for its keys, such as KEYS or DBSIZE. */
  readonly allGroups: Destination;
}

/** Decides which proxied commands follow the slot map, and where they go by it. */
export class ForwardingPolicy implements SlotRouting {
  readonly #host: Host;
  readonly #store: Routes;
  readonly #parts: Parts;

  constructor(host: Host, parts: Parts) {
    this.#host = host;
    this.#store = parts.store;
    this.#parts = parts;
  }

  /** Whether the client expects every key at this node, and this node can reach them. */
  isPlain({ mode, transport }: Session): boolean {
    return mode.crossesGroups && (transport.kind === 'own' || !this.#store.isApart);
  }

  /** The same for one slot. A cluster client cannot know where an automatic rule has put its keys. */
  proxiesSlot(session: Session, slot: number): boolean {
    if (this.isPlain(session)) return true;
    if (this.#store.view?.rules?.isAutomatic(slot) !== true) return false;
    return session.transport.kind === 'socket' && !this.#store.isApart;
  }

  /** Whether a command goes to this group's leader, which may know of a group for its slot. */
  asksLeader({ transport, tracking }: Session, slot: number): boolean {
    const { view, isApart } = this.#store;
    if (transport.kind !== 'socket' || tracking !== null || isApart) return false;
    return view?.destination(slot) === undefined && this.#followed !== null;
  }

  /** This node's replica, while it follows a leader. */
  get #followed(): Replica | null {
    const { replica } = this.#host.node;
    return replica?.isLeader === false && replica.leader !== NO_NODE ? replica : null;
  }

  get #lacksLeader(): boolean {
    return this.#host.node.replica?.leader === NO_NODE;
  }

  /** The coordinator has its own flushes. */
  #isForAllGroups({ slot, session, command }: PendingReply): boolean {
    if (slot !== NO_SLOT || !session.mode.isStandalone) return false;
    return policyOf(command) !== null && !this.#store.isApart;
  }

  #isCoordinated({ session, command }: PendingReply, body: Buffer): boolean {
    const { coordinator } = this.#parts;
    // A transaction would not stop at a wait. After CROSSSLOT, the client's node sends the commands singly.
    if (command.name === EXEC_UNTIL_WAIT) return false;
    return (
      coordinator.serves(session, command) ||
      coordinator.rejoins(session, command, decodeCommand(body))
    );
  }

  wants(pending: PendingReply, body: Buffer, wasRefused: boolean): boolean {
    const { view, isAwaited } = this.#store;
    if (view === null && !isAwaited) return false;
    if (pending.slot === NO_SLOT || wasRefused || pending.rulesVersion !== view?.rulesVersion)
      this.#findSlot(pending, body, view);
    if (pending.slot === SEVERAL_SLOTS) return this.#isCoordinated(pending, body);
    if (this.#mayMeetLock(pending, body)) return true;
    if (pending.slot === NO_SLOT) return this.#isForAllGroups(pending);
    return wasRefused || this.proxiesSlot(pending.session, pending.slot);
  }

  /** A command that a new leader runs in place cannot wait for a lock. One that it sends to itself can. */
  #mayMeetLock({ command, session, slot }: PendingReply, body: Buffer): boolean {
    const { replica } = this.#host.node;
    const { locks } = this.#parts;
    if (replica?.isLeader !== true || !locks.concerns(replica, command)) return false;
    if (slot !== NO_SLOT) return true;
    const isOfClient = session.transport.kind === 'socket';
    return isOfClient && locks.mayUseAnySlot(replica, command, decodeCommand(body), slot);
  }

  destinationOf(command: ProxiedCommand): Destination | ErrorReply | null {
    const { pending, wasRefused } = command;
    const { coordinator, allGroups } = this.#parts;
    const view = this.#store.routes;
    if (view === null) return null;
    if ((wasRefused || pending.rulesVersion !== view.rulesVersion) && pending.slot >= 0)
      this.#findSlot(pending, command.body, view);
    const { slot, session } = pending;
    if (slot === SEVERAL_SLOTS && this.#isCoordinated(pending, command.body)) return coordinator;
    if (this.#isForAllGroups(pending)) return allGroups;
    if (slot === SEVERAL_SLOTS && this.#store.view !== null && view.rulesVersion > 0)
      return CROSS_SLOT;
    const { self } = view.state;
    const group = slot < 0 ? (command.group ?? self) : view.destination(slot);
    if (group === self) return this.#ownLeader(session, self);
    if (group === undefined) return this.#withoutGroup(command, self);
    if (!this.proxiesSlot(session, slot)) return movedTo(view, slot, session.isSecure);
    const link = this.#parts.links.linkTo(group);
    // Unlike a slot, a group that has left has no successor to wait for.
    return slot < 0 && !link.isReady && isGone(view, group) ? GROUP_GONE : link;
  }

  /**
   * The members' link recovers lost replies from this node's log, so that must advance. This node's own calls
   * treat all groups alike.
   */
  #ownLeader({ transport }: Session, self: string): Destination {
    const replica = transport.kind === 'own' ? null : this.#followed;
    const keepsUp = replica !== null && !replica.space.isStuck && !replica.snapshots.isLoading;
    return keepsUp ? this.#host.proxy.member : this.#parts.links.linkTo(self);
  }

  /** A follower's map may be old: it calls a slot unserved only once it knows as much as its leader. */
  #withoutGroup(
    { refusedAt, pending }: ProxiedCommand,
    self: string,
  ): Destination | ErrorReply | null {
    const replica = this.#followed;
    if (replica === null) return this.#lacksLeader ? null : NOT_SERVED;
    if (refusedAt === null) return this.#ownLeader(pending.session, self);
    replica.awaitCommits();
    return replica.applied < refusedAt ? null : NOT_SERVED;
  }

  timeoutOf({ waitsSince, group: given, pending: { slot } }: ProxiedCommand): ErrorReply | null {
    const waited = this.#host.now() - waitsSince;
    if (waited > HINT_DELAY) this.#parts.hints.refresh();
    if (waited < groupHoldTime(this.#host.settings)) return null;
    const { routes } = this.#store;
    const named = given ?? (slot === NO_SLOT ? routes?.state.self : undefined);
    const group = named ?? routes?.destination(slot);
    const isUnknown = group === undefined && this.#lacksLeader;
    const why = isUnknown
      ? 'this node has no leader to ask'
      : (this.#parts.links.failureOf(group ?? '') ?? 'it is being moved');
    const what = named === undefined ? `Hash slot ${slot}` : `Group ${named}`;
    return new ErrorReply(`CLUSTERDOWN ${what} is not available: ${why}`);
  }

  /** A command that was blocked on this leader has ended. True: it goes on where its slot is now. */
  resumes(pending: PendingReply, reply: Reply): boolean {
    const position = interruptedAt(reply);
    const { session, sent, isGone } = pending;
    if (position === null || sent === null || session.remote !== null || isGone) return false;
    const { view } = this.#store;
    if (view === null) return false;
    const hasNewRules = pending.rulesVersion !== view.rulesVersion;
    const hasLeft = this.wants(pending, sent, true) && !view.serves(pending.slot);
    if (!hasLeft && !hasNewRules && pending.slot !== SEVERAL_SLOTS) return false;
    pending.sent = resumedAt(sent, position);
    pending.header = null;
    pending.record = null;
    this.#host.proxy.forward(pending, pending.sent, { isBySlot: true });
    return true;
  }

  /** Sets the command's slot by the placement rules of `view`. */
  #findSlot(pending: PendingReply, body: Buffer, view: SlotView | null): void {
    const { command, db, session } = pending;
    const args = decodeCommand(body);
    pending.slot = slotOfCommand(this.#host.table, command, args, view, db);
    if (command.kind !== 'local')
      pending.slot = this.#parts.coordinator.slotFor(session, command, args, pending.slot);
    pending.rulesVersion = view?.rulesVersion ?? 0;
  }
}

export function isGone(view: SlotView, group: string): boolean {
  return group !== view.state.self && view.group(group)?.status === 'forgotten';
}
