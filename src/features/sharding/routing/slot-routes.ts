import { assert } from '../../../base/assert.ts';
import { FIRST_LEVEL } from '../../../base/feature-level.ts';
import type { DataCommand, LocalCommand } from '../../../commands/command.ts';
import { standingOf } from '../../../commands/definitions/stamps.ts';
import { publish } from '../../../commands/pubsub/publish.ts';
import { CROSS_SLOT, movedTo } from '../../../commands/slots/errors.ts';
import { slotOfKeys } from '../../../commands/slots/slot-of.ts';
import { isExec } from '../../../commands/transactions/exec.ts';
import type { Keyspace } from '../../../keyspace/keyspace.ts';
import type { Replica } from '../../../replica/replica.ts';
import type { Args } from '../../../resp/args.ts';
import { ErrorReply, OK, type Reply } from '../../../resp/reply.ts';
import type { ElectionHold } from '../../../server/dispatch/election-hold.ts';
import { PROXY, type Route } from '../../../server/dispatch/route.ts';
import type { Task } from '../../../server/dispatch/task.ts';
import type { Node } from '../../../server/node/node.ts';
import type { Session } from '../../../server/session/session.ts';
import { NO_SLOT, SEVERAL_SLOTS } from '../../../slots/key-slot.ts';
import type { SlotView } from '../../../slots/slot-view.ts';
import { isPlain } from '../cross-group/reach.ts';
import { NO_USERS } from '../definitions/definitions.ts';
import type { Groups } from '../groups.ts';
import { policyOf } from '../keyspace/merging.ts';
import { keylessScriptRefusal } from '../keyspace/script-calls.ts';

const APART = new ErrorReply(
  "ERR this node cannot reach the keys of the other shard groups. Send the command to each group's main port",
);
const REFUSE_APART: Route = { kind: 'refuse', reply: APART };
const ALL_KEYS_IN_TRANSACTION = new ErrorReply(
  'CROSSSLOT a transaction runs in one group, and this command concerns all. Send it outside MULTI',
);
const BOUNCE: Route = { kind: 'bounce' };
const REFUSE_CROSS_SLOT: Route = { kind: 'refuse', reply: CROSS_SLOT };
const MOVE_STALLED = new ErrorReply(
  'CLUSTERDOWN Hash slot is being moved to a group that does not answer',
);

/** In a sharded group: where a command goes because of its slot. Null: where it would go without sharding. */
export function routeBySlot(
  { groups, held }: { readonly groups: Groups; readonly held: ElectionHold },
  replica: Replica,
  slots: SlotView,
  session: Session,
  task: Task,
): Route | null {
  const { slot, command } = task;
  if (slot === SEVERAL_SLOTS && session.transport.kind === 'proxy' && mayDifferInRules(replica))
    return BOUNCE;
  // A node that replays its log may yet learn that the group has stopped being sharded.
  if (
    slot === SEVERAL_SLOTS &&
    !groups.crossGroup.serves(session, command) &&
    !groups.crossGroup.rejoins(session, command, task.args)
  )
    return groups.store.hasCaughtUp ? REFUSE_CROSS_SLOT : held.forSlotMap(CROSS_SLOT);
  if (session.transport.kind !== 'own' && groups.definitions.keepsOut(replica.keyspace, slots)) {
    if (session.transport.kind === 'socket') return held.forSlotMap(NO_USERS);
    // A restarted leader finds the users in its log, and enforces them from its next turn on.
    const isLacking = replica.servesReads && standingOf(replica.keyspace) !== 'complete';
    return slot === NO_SLOT && isLacking ? held.forSlotMap(NO_USERS) : BOUNCE;
  }
  if (slot === SEVERAL_SLOTS) {
    // The client's node coordinates it, once it has learned that the group is sharded.
    return session.transport.kind === 'proxy' ? BOUNCE : PROXY;
  }
  if (slot === NO_SLOT) {
    if (
      command.name === publish.name &&
      session.mode.crossesGroups &&
      session.proxied?.isIdle === false
    )
      return PROXY;
    if (session.mode.isStandalone) return toAllGroups(groups, replica, task);
    // Its node has yet to learn that the group is sharded.
    const isMisled = session.mode.seesAllGroups && policyOf(command) !== null;
    return isMisled && !(slots.servesAll && groups.store.isApart) ? BOUNCE : null;
  }
  const isOpen = slots.serves(slot) && !groups.moves.holds(slot);
  // The client's node sends it on to the slot's next group.
  if (session.transport.kind === 'proxy') return isOpen || !replica.servesReads ? null : BOUNCE;
  if (groups.policy.proxiesSlot(session, slot)) {
    return isOpen && replica.isLeader && !isInPipeline(session) ? null : PROXY;
  }
  if (slots.holder(slot) !== slots.state.self) {
    // EXEC has this slot only if its commands were queued after ASKING.
    const isAsking = command.flags.includes('asking') || isExec(command.name);
    if (groups.shardGroups.admits(slots, session, slot, isAsking))
      return toImporter(replica, session, slot);
    if (groups.policy.asksLeader(session, slot)) return PROXY;
    return { kind: 'refuse', reply: redirection(groups, slots, slot, session) };
  }
  return isOpen || !replica.isLeader ? null : held.forSlotMap(MOVE_STALLED);
}

/** Whether the proxy has earlier commands of the client, or is likely to batch this one with the next. */
function isInPipeline({ proxied, transport, pending }: Session): boolean {
  if (proxied === null) return false;
  return (
    !proxied.isIdle || (proxied.usesBatches && pending === 0 && transport.hasMoreInput === true)
  );
}

/**
 * The former holder may have left the cluster. A hint of this group itself would send the client in
 * circles.
 */
function redirection(
  { store }: Groups,
  slots: SlotView,
  slot: number,
  { isSecure, mode }: Session,
): ErrorReply {
  // No wait would help.
  if (mode.hidesOutages && store.isApart) return APART;
  const routes = store.routes ?? slots;
  return movedTo(routes.destination(slot) === slots.state.self ? slots : routes, slot, isSecure);
}

/** Whether another node may go by other placement rules. The first rule comes under a lock on all slots. */
function mayDifferInRules({ keyspace, servesReads }: Replica): boolean {
  const { slots, crossGroup } = keyspace;
  return slots?.rulesVersion !== 0 || crossGroup.ledger.locksAllSlots || !servesReads;
}

/** Null: the command is not about all keys, or needs no other group. */
function toAllGroups(groups: Groups, { keyspace }: Replica, { command, args }: Task): Route | null {
  const isWhole = (): boolean => keyspace.slots?.servesAll === true;
  if (policyOf(command) === null) {
    const reply = keylessScriptRefusal(keyspace, command, args);
    return reply === null || isWhole() ? null : { kind: 'refuse', reply };
  }
  if (groups.store.isApart) return isWhole() ? null : REFUSE_APART;
  return PROXY;
}

/** Whether a command on many keys may miss the other groups, if it went the way of an unsharded one. */
export function needsAllGroups(
  { groups: { store }, node }: { readonly groups: Groups; readonly node: Node },
  session: Session,
  command: DataCommand | LocalCommand,
): boolean {
  if (!session.mode.isStandalone || command.kind === 'local' || isPlain(command)) return false;
  // A new member is at level 1 until it applies the log, and cannot tell its leader the client's port.
  const isNew = !store.hasCaughtUp && node.level === FIRST_LEVEL;
  if (policyOf(command) === null && command.usesIndex !== 'contents') return isNew;
  return isNew || store.isAwaited || store.view?.servesAll === false;
}

/** After MOVED the client would not repeat ASKING. */
function toImporter(replica: Replica, { isSecure }: Session, slot: number): Route | null {
  const leader = replica.isLeader ? undefined : replica.member(replica.leader);
  if (leader === undefined) return null;
  const address = `${leader.host}:${replica.roster.portOf(leader, isSecure)}`;
  return { kind: 'refuse', reply: new ErrorReply(`ASK ${slot} ${address}`) };
}

/**
 * What an empty server that waits for a cluster answers tools before they add it. It gets the cluster's
 * functions with its first group, so it need not keep those that they send.
 */
const EMPTY_SERVER: ReadonlyMap<string, Reply> = new Map<string, Reply>([
  ['dbsize', 0],
  ['function|list', []],
  ['function|restore', OK],
]);

/** The reply of a server without a log that knows of a sharded cluster; undefined: it has none. */
export function replyOfGuest(
  groups: Groups,
  session: Session,
  { command, args }: Pick<Task, 'command' | 'args'>,
): Reply | undefined {
  const view = groups.shownView();
  if (view === null || command.kind === 'local') return undefined;
  const slot = slotOfKeys(command, args, view, session.db);
  if (slot === NO_SLOT)
    return session.mode.isStandalone ? undefined : EMPTY_SERVER.get(command.name);
  if (view.state.groups.length === 1 || (slot === SEVERAL_SLOTS && session.mode.isStandalone))
    return undefined;
  return slot === SEVERAL_SLOTS ? CROSS_SLOT : movedTo(view, slot, session.isSecure);
}

/** Why MULTI cannot queue a command because of its keys; null if it can. */
export function refuseQueued(
  groups: Groups,
  keyspace: Keyspace,
  session: Session,
  command: DataCommand | LocalCommand,
  args: Args,
): ErrorReply | null {
  const { slots } = keyspace;
  assert(slots !== null, 'only a sharded group refuses a command for its slot');
  if (groups.crossGroup.serves(session)) return null;
  const slot =
    command.kind === 'local'
      ? NO_SLOT
      : slotOfKeys(command, args, slots, session.transaction?.db ?? session.db);
  if (slot === SEVERAL_SLOTS)
    return groups.store.hasCaughtUp && !groups.crossGroup.rejoins(session, command, args)
      ? CROSS_SLOT
      : null;
  if (session.mode.isStandalone && slot === NO_SLOT && !slots.servesAll) {
    if (policyOf(command) !== null) return ALL_KEYS_IN_TRANSACTION;
    return keylessScriptRefusal(keyspace, command, args);
  }
  const mayStay =
    slot === NO_SLOT ||
    slots.holder(slot) === slots.state.self ||
    groups.policy.proxiesSlot(session, slot) ||
    groups.policy.asksLeader(session, slot);
  return mayStay || groups.shardGroups.admits(slots, session, slot, false)
    ? null
    : redirection(groups, slots, slot, session);
}
