import { addressText } from '../../base/address.ts';
import { NO_NODE } from '../../base/ids.ts';
import { isTransient } from '../../client/errors.ts';
import { GROUP_DIGITS } from '../../commands/cluster/layout.ts';
import type { HostPort } from '../../commands/local.ts';
import type { ClusterAdmin, Migration, SlotAction } from '../../commands/slots/local-groups.ts';
import { electableMembers, hasJoined, type Member, witnessesOf } from '../../raft/configuration.ts';
import type { Replica } from '../../replica/replica.ts';
import { Args } from '../../resp/args.ts';
import { ErrorReply, isError, OK, type Reply } from '../../resp/reply.ts';
import { textIn } from '../../resp/reply-parts.ts';
import { NO_CLUSTER } from '../../server/errors.ts';
import { clusterIn, WHICH_CLUSTER } from '../../server/node/join.ts';
import { redirect } from '../../server/node/redirect.ts';
import { isInUse } from '../../slots/directory.ts';
import { formatRanges, normalized, overlap, type SlotRange, without } from '../../slots/ranges.ts';
import { type GroupRecord, heldBy, nodeName, type SlotState } from '../../slots/state.ts';
import type { Discovery } from './discovery/discovery.ts';
import type { Done, GroupsHost } from './host.ts';
import { GIVE_UP_SLOTS, isEmpty, Leaving, type LeavingParts } from './leaving.ts';
import type { RequestParts } from './requests.ts';
import { isOpenMove } from './status.ts';

/** Milliseconds that a leaving member stays, to answer the FORGET or RESET that tools send next. */
const RESET_GRACE = 2000;
/** Election timeouts for which REPLICATE waits until the new member, and its group's witness, vote. */
const JOIN_ELECTIONS = 4;
/**
 * Each lasts ten election timeouts. When all servers are reset at once, witnesses restart with
 * their hosts.
 */
const LEAVE_ATTEMPTS = 6;
/** Milliseconds for which one request can pause moves. */
const MAX_PAUSE = 60_000;

const NOT_EMPTY = new ErrorReply(
  'ERR To set a master the node must be empty and without assigned slots.',
);
const MYSELF = new ErrorReply("ERR I tried hard but I can't forget myself...");
const HAS_SLOTS = new ErrorReply(
  "ERR CLUSTER RESET can't be called with master nodes containing keys",
);
const BAD_PAUSE = new ErrorReply(
  `ERR the pause must be 0 to ${MAX_PAUSE} milliseconds, and only MOVES may follow`,
);
const CANNOT_RESTART = new ErrorReply(
  'ERR a member changes its group by restarting empty. That needs cluster-enabled yes, no raft.peers or ' +
    'raft.init, and any login in its configuration. Use CLUSTER RESET, start it, and add it again',
);
const NO_LEADER = new ErrorReply(
  'CLUSTERDOWN the group has no leader that could remove this node. If it is lost for good, stop this ' +
    'server and move its files away',
);
const NOT_A_REPLICA = new ErrorReply('ERR You should send CLUSTER FAILOVER to a replica');

interface Parts extends LeavingParts, Pick<RequestParts, 'founding' | 'moves'> {
  readonly discovery: Discovery;
}

/** What the CLUSTER commands of Redis mean for Raft groups: see docs/sharding-reference.md. */
export class GroupAdmin implements ClusterAdmin {
  readonly #host: GroupsHost;
  readonly #parts: Parts;
  /** The group that this member is to join when it has left its own. */
  #next: GroupRecord | null = null;
  /** Slots to claim when the running claim has ended; null: none is running. */
  #wanted: readonly SlotRange[] | null = null;

  constructor(host: GroupsHost, parts: Parts) {
    this.#host = host;
    this.#parts = parts;
    new Leaving(host, parts);
    parts.requests.add('PAUSE', 'operator', -1, (args, done, session) => {
      const isForMoves = args.count === 2 && args.is(1, 'MOVES');
      const isTime = /^\d+$/.test(args.string(0)) && Number(args.string(0)) <= MAX_PAUSE;
      const isValid = isTime && (args.count === 1 || isForMoves);
      if (isValid) parts.moves.pause(Number(args.string(0)), session, !isForMoves);
      done(isValid ? OK : BAD_PAUSE);
    });
    host.events.started.add(() => this.#joinNext());
    host.events.removed.add(() => {
      if (this.#next !== null) this.#parts.store.leaveFor(this.#next);
    });
  }

  /** Runs a subcommand of RAFT.SLOTS on this group's leader, whichever node that is or becomes. */
  #onLeader(words: readonly string[], done: Done): void {
    this.#parts.requests.runHere(Args.of(words), (reply) => {
      if (isError(reply) && isTransient(reply)) this.#toLeader(['RAFT.SLOTS', ...words], done);
      else done(reply);
    });
  }

  #toLeader(words: readonly string[], done: Done): void {
    const { calls } = this.#parts;
    calls.once(
      () => calls.ownAddresses(),
      words,
      { timeout: calls.timeout, isSlow: true, group: calls.ownGroup },
      done,
    );
  }

  /** The group of the node with this name. */
  #groupOf(node: string): GroupRecord | undefined {
    const group = this.#parts.store.view?.group(node.slice(0, GROUP_DIGITS));
    if (group === undefined || group.status === 'forgotten') return undefined;
    const isKnown =
      group.nodes.some(({ name }) => name === node) || this.#member(node) !== undefined;
    return isKnown ? group : undefined;
  }

  #member(node: string): Member | undefined {
    const { replica } = this.#host.node;
    const group = this.#parts.store.view?.state.self ?? replica?.clusterId ?? '';
    return replica?.raft.configuration.members.find(({ id }) => nodeName(group, id) === node);
  }

  addSlots(slots: readonly SlotRange[], done: Done): void {
    this.#onLeader(['CLAIM', ...formatRanges(slots).split(' ')], done);
  }

  addSlotsLater(slots: readonly SlotRange[]): void {
    const isClaiming = this.#wanted !== null;
    this.#wanted = normalized([...(this.#wanted ?? []), ...slots]);
    if (!isClaiming) this.#claimWanted();
  }

  #claimWanted(): void {
    const slots = without(this.#wanted ?? [], this.#parts.store.view?.state.ranges ?? []);
    this.#wanted = slots.length === 0 ? null : [];
    if (slots.length === 0) return;
    this.addSlots(slots, (reply) => {
      if (isError(reply))
        this.#host.logger.warning(`Cannot add slots ${formatRanges(slots)}: ${reply.text}`);
      this.#claimWanted();
    });
  }

  meet(address: HostPort, done: Done): void {
    const link = (then: Done): void => this.#onLeader(['LINK', addressText(address)], then);
    this.#host.copies.afterCheck(done, () => this.#parts.discovery.meet(address, done, link));
  }

  /** A member that is still catching up may learn of the node in a moment. */
  #onceKnown(node: string, then: () => void): void {
    const { store, waits, calls } = this.#parts;
    const isDecided = (): boolean =>
      store.view?.group(node.slice(0, GROUP_DIGITS)) !== undefined || !store.isBehind;
    waits.until(isDecided, calls.timeout / 2, then);
  }

  replicate(node: string, done: Done): void {
    this.#onceKnown(node, () => this.#replicate(node, done));
  }

  #replicate(node: string, done: Done): void {
    const { store, calls } = this.#parts;
    const group = this.#groupOf(node);
    const { replica, state } = this.#host.node;
    if (this.#member(node) !== undefined) done(OK);
    else if (group === undefined) done(unknownNode(node));
    else if (group.id === store.view?.state.self)
      done(new ErrorReply("ERR Can't replicate myself"));
    else if (replica === null ? state !== 'uninitialized' : this.#leadsSlots(replica))
      done(NOT_EMPTY);
    else if (replica !== null && !this.#host.lifecycle.restartsEmpty) done(CANNOT_RESTART);
    else {
      calls.toGroup(group.id, ['RAFT.SLOTS', 'FOUND', group.id], (founded) => {
        if (isError(founded)) done(founded);
        else if (replica === null) this.#join(group, done);
        else {
          this.#next = group;
          this.#host.world.timers.after(RESET_GRACE, () => this.#leave(replica.self));
          done(OK);
        }
      });
    }
  }

  #leadsSlots({ isLeader }: Replica): boolean {
    const { view } = this.#parts.store;
    return isLeader && (view === null || isInUse(view.state, view.state.self));
  }

  #joinNext(): void {
    const { node, logger } = this.#host;
    const group = this.#parts.store.guest?.joins;
    if (group === undefined || node.state !== 'uninitialized') return;
    logger.notice(`Joining group ${group.id}, as CLUSTER REPLICATE has asked`);
    this.#join(group, (reply) => {
      if (!isError(reply)) return;
      logger.warning(`Cannot join group ${group.id}: ${reply.text}. Add this server again`);
    });
  }

  /** Answers when this node votes, unless the dataset takes long to copy. */
  #join(group: GroupRecord, done: Done): void {
    const { store, waits } = this.#parts;
    const { node, settings } = this.#host;
    const isListed = (): boolean => {
      const { replica } = node;
      const slots = replica?.keyspace.slots ?? null;
      if (
        replica === null ||
        slots === null ||
        !hasJoined(replica.raft.configuration, replica.self)
      )
        return false;
      if (awaitsWitness(replica, slots.state)) return false;
      const name = nodeName(slots.state.self, replica.self);
      return slots.group(slots.state.self)?.nodes.some((one) => one.name === name) === true;
    };
    const saved = store.changeGuest({ intent: 'join' });
    if (isError(saved)) {
      done(saved);
      return;
    }
    this.#joinOnly(group, (reply) => {
      if (!isError(reply))
        waits.until(isListed, JOIN_ELECTIONS * settings.raftElectionTimeout, () => done(OK));
      else {
        store.changeGuest({ intent: 'none', joins: undefined });
        node.joinFailure ??= reply.text;
        done(reply);
      }
    });
  }

  /** Another cluster may have one of the group's addresses by now. */
  #joinOnly({ id, nodes }: GroupRecord, done: Done): void {
    const { calls } = this.#parts;
    const options = { timeout: calls.timeout, group: id };
    calls.once(
      () => nodes,
      WHICH_CLUSTER,
      options,
      (info) => {
        if (isError(info) && isTransient(info)) done(info);
        else if (this.#host.node.state !== 'uninitialized') done(NOT_EMPTY);
        else this.#host.admin.join(nodes, done, clusterIn(textIn(info)));
      },
    );
  }

  forget(node: string, done: Done): void {
    this.#onceKnown(node, () => this.#forget(node, done));
  }

  #forget(node: string, done: Done): void {
    const { view } = this.#parts.store;
    const { replica } = this.#host.node;
    const member = this.#member(node);
    const group = view?.group(node.slice(0, GROUP_DIGITS));
    if (replica !== null && member !== undefined) this.#forgetMember(replica, member, done);
    else if (group === undefined) done(unknownNode(node));
    else if (group.id === view?.state.self) done(replica === null ? MYSELF : gone(replica, node));
    // Its own group removes a node, and tells the others.
    else if (group.nodes.some(({ name }) => name !== node)) done(OK);
    else this.#onLeader(['FORGET', group.id], done);
  }

  #forgetMember(replica: Replica, { id }: Member, done: Done): void {
    if (id === replica.self) done(MYSELF);
    else if (replica.peers.link(id)?.connected !== true)
      this.#toLeader(['RAFT.SLOTS', 'LEAVE', String(id)], done);
    else {
      this.#host.world.timers.after(RESET_GRACE, () => this.#leave(id));
      done(OK);
    }
  }

  /** Removes a member, after its client has been answered. */
  #leave(id: number, options: readonly string[] = [], attempts: number = LEAVE_ATTEMPTS): void {
    this.#toLeader(['RAFT.SLOTS', 'LEAVE', String(id), ...options], (reply) => {
      if (!isError(reply) || this.#host.lifecycle.isStopping) return;
      if (isTransient(reply) && attempts > 1) {
        this.#leave(id, options, attempts - 1);
        return;
      }
      if (id === this.#host.node.replica?.self) this.#next = null;
      this.#host.logger.warning(`Cannot remove node ${id} from its group: ${reply.text}`);
    });
  }

  /** A member leaves its group and archives its files. A guest forgets all others. */
  reset(done: Done): void {
    const { replica } = this.#host.node;
    this.#next = null;
    if (replica === null) {
      this.#host.node.joinFailure = null;
      this.#parts.store.forgetGuest();
      done(OK);
      return;
    }
    const { waits, calls } = this.#parts;
    const { restartsEmpty } = this.#host.lifecycle;
    const leave = (hasLeader: boolean): void => {
      if (!hasLeader) done(NO_LEADER);
      else if (this.#leadsSlots(replica) && !(restartsEmpty && isEmpty(replica))) done(HAS_SLOTS);
      else {
        // The answer must leave before this node does.
        done(OK);
        this.#leave(replica.self, restartsEmpty ? [GIVE_UP_SLOTS] : []);
      }
    };
    waits.until(() => replica.leader !== NO_NODE, calls.timeout / 2, leave);
  }

  failover(done: Done): void {
    const { replica } = this.#host.node;
    if (replica === null) done(NO_CLUSTER);
    else if (replica.isLeader) done(NOT_A_REPLICA);
    else {
      const leader = replica.member(replica.leader);
      const addresses = leader === undefined ? [] : [leader];
      const words = ['RAFT.TRANSFER_LEADER', String(replica.self)];
      // The leader may first wait for this node's replay.
      this.#parts.calls.once(
        () => addresses,
        words,
        { timeout: 4 * this.#host.settings.raftElectionTimeout, group: this.#parts.calls.ownGroup },
        done,
      );
    }
  }

  /** MIGRATING moves the whole slot before it answers, so tools find no keys left to migrate. */
  setSlot(slot: number, action: SlotAction, node: string, done: Done): void {
    if (action === 'STABLE') this.#onLeader(['CANCEL', String(slot)], done);
    else this.#onceKnown(node, () => this.#setSlot(slot, action, node, done));
  }

  #setSlot(slot: number, action: SlotAction, node: string, done: Done): void {
    const { store, founding } = this.#parts;
    const group = this.#groupOf(node);
    const { view } = store;
    const holds = view?.holder(slot) === view?.state.self;
    if (view === null || group === undefined) {
      done(
        action === 'NODE'
          ? unknownNode(node)
          : new ErrorReply(`ERR I don't know about node ${node}`),
      );
    } else if (action === 'IMPORTING') {
      if (holds) done(new ErrorReply(`ERR I'm already the owner of hash slot ${slot}`));
      else if (this.#host.node.replica === null) founding.fromGuest(done);
      else done(OK);
    } else if (view.holder(slot) === group.id) done(OK);
    else if (holds) this.#onLeader(['MOVE', group.id, String(slot)], done);
    else if (action === 'MIGRATING')
      done(new ErrorReply(`ERR I'm not the owner of hash slot ${slot}`));
    else if (view.holder(slot) === undefined && group.id === view.state.self) {
      this.addSlots([{ first: slot, last: slot }], done);
    } else this.#awaitHolder(slot, group.id, done);
  }

  #awaitHolder(slot: number, group: string, done: Done): void {
    const { store, waits, calls } = this.#parts;
    const notMoved = new ErrorReply(
      `ERR slot ${slot} has not moved to that node. Send CLUSTER SETSLOT ${slot} MIGRATING to its holder`,
    );
    waits.until(
      () => store.view?.holder(slot) === group,
      calls.timeout / 2,
      (hasMoved) => done(hasMoved ? OK : notMoved),
    );
  }

  migrate(migrations: readonly Migration[]): Reply {
    const { moves, store } = this.#parts;
    const notLeading = this.#notLeading();
    if (notLeading !== null) return notLeading;
    const targets: { readonly group: string; readonly slots: readonly SlotRange[] }[] = [];
    for (const { slots, node } of migrations) {
      const group = this.#groupOf(node)?.id;
      const { view } = store;
      if (group === undefined || view === null)
        return new ErrorReply(`ERR Unknown node name: ${node}`);
      const running = moves.list().filter(isOpenMove);
      if ([...running, ...targets].some((other) => overlap(other.slots, slots))) {
        return new ErrorReply(`ERR I am already migrating one of the slots ${formatRanges(slots)}`);
      }
      if (overlap(heldBy(view.state, group), slots))
        return new ErrorReply('ERR Slots are not served by myself.');
      const refusal = moves.refusal(group, slots);
      if (refusal !== null) return refusal;
      targets.push({ group, slots });
    }
    for (const { group, slots } of targets) moves.start(group, slots, () => {});
    return OK;
  }

  cancelMigrations(): Reply {
    const notLeading = this.#notLeading();
    if (notLeading !== null) return notLeading;
    return this.#parts.moves.cancel(() => true) > 0
      ? OK
      : new ErrorReply('ERR No migrations ongoing');
  }

  #notLeading(): ErrorReply | null {
    const { replica } = this.#host.node;
    if (replica === null) return NO_CLUSTER;
    return replica.isLeader ? null : redirect(replica, false);
  }
}

/** Tools tell every member to forget a node, and the first has removed it for all. */
function gone({ roster }: Replica, node: string): Reply {
  const id = Number.parseInt(node.slice(GROUP_DIGITS), 16);
  return [...roster.usedIds].some((used) => used === id) ? OK : unknownNode(node);
}

/** Until its witness votes, a group of two stops if either member does. Another group must host it. */
export function awaitsWitness(
  { raft: { configuration } }: Replica,
  { self, groups }: SlotState,
): boolean {
  const hasHost = groups.some(({ id, status }) => id !== self && status === 'active');
  const isPair = electableMembers(configuration).length === 2;
  return isPair && hasHost && !witnessesOf(configuration).some(({ voting }) => voting);
}

function unknownNode(node: string): ErrorReply {
  return new ErrorReply(`ERR Unknown node ${node}`);
}
