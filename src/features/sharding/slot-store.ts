import { FIRST_LEVEL } from '../../base/feature-level.ts';
import { NO_NODE } from '../../base/ids.ts';
import { standingOf } from '../../commands/definitions/stamps.ts';
import { RULES_CHANGED } from '../../commands/slots/placement-entry.ts';
import {
  beforeNews,
  type SlotOperation,
  slotEntry,
  slotEntryArgs,
  slotIsBusy,
} from '../../commands/slots/slot-entry.ts';
import { hasJoined } from '../../raft/configuration.ts';
import type { Replica } from '../../replica/replica.ts';
import { forBookkeeping } from '../../replica/space/verdict.ts';
import { ErrorReply, OK, type Reply } from '../../resp/reply.ts';
import { LEADER_CHANGED, OwnProposal } from '../../server/node/own-proposal.ts';
import { claim, merge } from '../../slots/directory.ts';
import { SlotView } from '../../slots/slot-view.ts';
import {
  firstState,
  type GroupRecord,
  type News,
  nodeName,
  type SlotState,
} from '../../slots/state.ts';
import { type Guest, recall, remember } from './groups-file.ts';
import type { Done, GroupsHost } from './host.ts';

/** Milliseconds between two attempts to write a member's mark. */
const MARK_RETRY = 10_000;
/** Without these, slots would stay out of reach. `Intake` refuses pieces of slots that are still served. */
const BOOKKEEPING: readonly SlotOperation['kind'][] = [
  'news',
  'heard-rules',
  'piece',
  'decline',
  'sweep',
];
const NO_KEYS: Buffer = Buffer.alloc(0);
const NO_GROUP = new ErrorReply('ERR this server has no slots and belongs to no group');
export const OLD_LEVEL: ErrorReply = new ErrorReply(
  'ERR sharding needs feature level 2: upgrade all nodes of the group, and see raft.max-feature-level',
);

export const EXTERNAL: ErrorReply = new ErrorReply(
  'ERR an orchestrator makes the slot map (raft.external-sharding): use RAFT.SHARDGROUP REPLACE',
);

/** What the proxy and the coordinator need of the slot map. A gateway has its own source of that. */
export type Routes = Pick<
  SlotStore,
  'view' | 'lastView' | 'routes' | 'isApart' | 'isAwaited' | 'leader'
>;

/** Where this node's slot map is: in its group's replicated state, or in a file while it is a guest. */
export class SlotStore {
  readonly #host: GroupsHost;
  readonly #rulesAppended: (leader: Replica) => void;
  #guest: Guest | null = null;
  #guestView: SlotView | null = null;
  #hinted: { readonly base: SlotView | null; readonly view: SlotView } | null = null;
  #isMember = false;
  /** When to write the member's mark again; null: no attempt has failed. */
  #markAt: number | null = null;
  #hasUsers = false;
  #hasCaughtUp = false;
  /** This node has appended the first slot map. An entry behind it would run by other rules. */
  isSharding = false;
  #unappliedRules = 0;
  /** Answers to proposals, which wait until no entry is being applied. */
  #answers: (() => void)[] = [];

  /** `rulesAppended` is called when the last entry of the log changes the placement rules. */
  constructor(host: GroupsHost, rulesAppended: (leader: Replica) => void) {
    this.#rulesAppended = rulesAppended;
    this.#host = host;
    host.events.started.add(() => this.#load());
    host.events.turnEnded.add((replica) => this.#turnEnded(replica));
    host.events.memberTick.add(() => {
      if (this.#markAt !== null && this.#guest === null && host.now() >= this.#markAt) this.#mark();
    });
  }

  /** Null: this node is not sharded, or {@link isAwaited}. */
  get view(): SlotView | null {
    const { replica } = this.#host.node;
    if (replica === null) return this.#guestView;
    return replica.keyspace.slots ?? (this.#guest?.intent === 'none' ? null : this.#guestView);
  }

  /** The same, or else the map with which the group stopped being sharded: for what has begun before that. */
  get lastView(): SlotView | null {
    return this.view ?? this.#host.node.replica?.keyspace.formerSlots ?? null;
  }

  /** Where commands are sent: {@link lastView}, with what `RouteHints` has learned since that changed. */
  get routes(): SlotView | null {
    const view = this.lastView;
    return this.#hinted?.base === view ? this.#hinted.view : view;
  }

  hint(view: SlotView | null): void {
    this.#hinted = view && { base: this.view, view };
  }

  /**
   * Since its start, this node has applied all that a leader had committed. Until then it may be replaying a
   * time at which the group was sharded and is no longer, or the reverse.
   */
  get hasCaughtUp(): boolean {
    return this.#hasCaughtUp;
  }

  /** The group is sharded, but this node has not applied its slot map yet. */
  get isAwaited(): boolean {
    return this.#isMember && this.view === null;
  }

  /**
   * This node is its group's only member, and has yet to reach the present. If it was restored or recovered,
   * the map that it has meanwhile leads to the original cluster.
   */
  get isReplayingAlone(): boolean {
    const { replica } = this.#host.node;
    if (replica?.raft.configuration.members.length !== 1) return false;
    if (replica.member(replica.self) === undefined) return false;
    const { slots } = replica.keyspace;
    return !this.#hasCaughtUp || (slots !== null && slots.state.cluster !== replica.clusterId);
  }

  /** The map is about to change: this node is joining a group, or has yet to apply entries of its log. */
  get isBehind(): boolean {
    const { replica } = this.#host.node;
    if (this.isAwaited || this.#guest?.intent === 'join') return true;
    if (replica === null || this.view === null || replica.isLeader) return false;
    return (
      !hasJoined(replica.raft.configuration, replica.self) || replica.applied < replica.raft.last
    );
  }

  /** An orchestrator makes the map, and the groups do not talk to each other. */
  get isExternal(): boolean {
    return this.#host.settings.raftExternalSharding || this.view?.state.external !== undefined;
  }

  /** Other groups were only listed to this one, and may have other users: no client is proxied to them. */
  get isApart(): boolean {
    if (this.isExternal) return true;
    const keyspace = this.#hasUsers ? undefined : this.#host.node.replica?.keyspace;
    if (keyspace === undefined) return false;
    const standing = standingOf(keyspace);
    this.#hasUsers = standing === 'complete';
    return standing === 'apart';
  }

  get guest(): Guest | null {
    return this.#guest;
  }

  /** This node's replica, if it may append entries now. */
  get leader(): Replica | null {
    const { replica } = this.#host.node;
    if (replica?.isEstablished !== true || replica.isChanging) return null;
    // Slot entries have one form from level 2 on, so only the rise to that level holds them up.
    if (replica.keyspace.level === FIRST_LEVEL && !replica.servesReads) return null;
    return replica.raft.acceptsProposals && !replica.snapshots.isLoading ? replica : null;
  }

  /** Whether this node speaks for its group, or for itself as a guest. */
  get decides(): boolean {
    if (this.#host.node.state === 'uninitialized') return this.#guest?.intent === 'none';
    const { leader } = this;
    return leader !== null && leader.keyspace.slots?.state.cluster === leader.clusterId;
  }

  #load(): void {
    const found = recall(this.#host);
    if (found === 'member') {
      if (this.#host.node.member === null) remember(this.#host, null);
      else this.#isMember = true;
    } else if (found !== null) this.#setGuest(found);
  }

  #turnEnded(replica: Replica): void {
    const { keyspace } = replica;
    if (!this.#hasCaughtUp && isCurrent(replica)) {
      this.#hasCaughtUp = true;
      const wasSharded = keyspace.slots !== null || keyspace.formerSlots !== null;
      if (wasSharded || this.#host.settings.raftStandalonePort > 0)
        this.#host.waiting.wake('slot-map');
    }
    if (keyspace.slots !== null && !this.#isMember) {
      this.#isMember = true;
      this.#setGuest(null);
      this.#mark();
    } else if (keyspace.formerSlots !== null && this.#hasCaughtUp) this.#unmark();
    else if (this.#guest?.intent === 'none') this.forgetGuest();
    if (this.#answers.length === 0) return;
    const answers = this.#answers;
    this.#answers = [];
    for (const answer of answers) answer();
  }

  /**
   * Replaces the guest's file. If that fails it is deleted, which needs no space: once this node has left
   * its group, the old intent would make it found or join that group again.
   */
  #mark(): void {
    const hasFailed = remember(this.#host, 'member') !== null;
    if (hasFailed) remember(this.#host, null);
    this.#markAt = hasFailed ? this.#host.now() + MARK_RETRY : null;
  }

  /** The group has stopped being sharded. */
  #unmark(): void {
    if (!this.#isMember && this.#guest === null) return;
    this.#isMember = false;
    this.#markAt = null;
    this.forgetGuest();
  }

  #setGuest(guest: Guest | null): void {
    this.#guest = guest;
    this.#guestView = guest === null ? null : new SlotView(guest.state);
  }

  /** Gives a server without a log a name, which it keeps if it founds a group. */
  becomeGuest(): Guest {
    if (this.#guest !== null) return this.#guest;
    const { node, settings } = this.#host;
    const self = node.newClusterId();
    const nodeId = node.newNodeId(new Set(), settings.raftId);
    const { host, port, tlsPort } = this.#host.address();
    const nodes = [{ name: nodeName(self, nodeId), host, port, ...(tlsPort && { tlsPort }) }];
    const groups = [{ id: self, version: 1, status: 'guest' as const, nodes }];
    const guest: Guest = { state: { ...firstState(self, []), groups }, nodeId, intent: 'none' };
    this.#setGuest(guest);
    return guest;
  }

  changeGuest(change: Partial<Guest>): Reply {
    const guest = { ...this.becomeGuest(), ...change };
    const failure = remember(this.#host, guest);
    if (failure !== null) return new ErrorReply(`ERR ${failure}`);
    this.#setGuest(guest);
    return OK;
  }

  /** A member that has left its group keeps the map, without its old name, until it has joined `joins`. */
  leaveFor(joins: GroupRecord): void {
    const { ranges = [], groups = [], self = '' } = this.view?.state ?? {};
    const name = nodeName(self, this.#host.node.replica?.self ?? 0);
    const others = groups.map((group) => ({
      ...group,
      nodes: group.nodes.filter((node) => node.name !== name),
    }));
    const state = merge(this.becomeGuest().state, { ranges, groups: others });
    this.changeGuest({ state, intent: 'join', joins });
  }

  forgetGuest(): void {
    this.#setGuest(null);
    remember(this.#host, null);
  }

  /** Whether this node has appended placement rules, and has yet to apply them. */
  get isChangingRules(): boolean {
    return this.#unappliedRules > 0;
  }

  /** Changes the slot map. `before` runs just before the entry is applied. */
  change(operation: SlotOperation, done: Done, keys: Buffer = NO_KEYS, before?: () => void): void {
    if (this.#host.node.state === 'uninitialized') {
      done(this.#changeAsGuest(operation));
      return;
    }
    const { leader } = this;
    let refusal =
      leader?.keyspace.level === FIRST_LEVEL ? OLD_LEVEL : (leader?.space.refusal ?? null);
    if (BOOKKEEPING.includes(operation.kind)) refusal = forBookkeeping(refusal);
    // The first map has the applied rules, and would undo those that are on their way.
    if (operation.kind === 'found' && this.isChangingRules) refusal ??= RULES_CHANGED;
    if (leader === null || refusal !== null) {
      done(refusal ?? LEADER_CHANGED);
      return;
    }
    const changesRules = operation.kind === 'rules' || operation.kind === 'heard-rules';
    if (changesRules) this.#unappliedRules++;
    const entry = { operation, keys };
    if (operation.kind === 'found') this.isSharding = true;
    const answer = (reply: Reply): void => {
      if (operation.kind === 'found') this.isSharding = false;
      if (changesRules) this.#unappliedRules--;
      this.#answers.push(() => done(reply));
      leader.turns.request();
    };
    leader.propose(new OwnProposal(slotEntry, entry, answer, before), slotEntryArgs(entry));
    if (changesRules) this.#rulesAppended(leader);
  }

  /** What `news` would make of this map here. */
  merged(state: SlotState, news: News): SlotState {
    return merge(beforeNews(this.#host.node.replica?.keyspace, state, news), news);
  }

  #changeAsGuest(operation: SlotOperation): Reply {
    const { state } = this.becomeGuest();
    if (operation.kind === 'news')
      return this.changeGuest({ state: this.merged(state, operation.news) });
    if (operation.kind !== 'claim') return NO_GROUP;
    const next = claim(state, operation.slots);
    return typeof next === 'number'
      ? slotIsBusy(next)
      : this.changeGuest({ state: next, intent: 'found' });
  }
}

/** The commit index is not stored, so it means little before a leader is known and an entry of its term. */
function isCurrent({ raft, applied, snapshots }: Replica): boolean {
  if (snapshots.isLoading || raft.leader === NO_NODE) return false;
  return applied >= raft.commit && raft.termAt(applied) === raft.term;
}
