import type { Ownership } from '../../base/ownership.ts';
import type { Command } from '../../commands/command.ts';
import type { Deferred, LocalSession } from '../../commands/local.ts';
import { awaitedSet } from '../../commands/slots/restored-set.ts';
import { allKeysOf, commonSlot, slotOfCommand, slotOfKeys } from '../../commands/slots/slot-of.ts';
import type { Args } from '../../resp/args.ts';
import type { ErrorReply, Reply } from '../../resp/reply.ts';
import type { ShardingService } from '../../server/node/services/sharding.ts';
import type { Session } from '../../server/session/session.ts';
import { NO_SLOT, SEVERAL_SLOTS } from '../../slots/key-slot.ts';
import type { SlotView } from '../../slots/slot-view.ts';
import type { Alarm, ShardingStatus } from '../../status/types.ts';
import { Calls } from './calls/calls.ts';
import { Channels } from './channels/channels.ts';
import { Claims } from './claims.ts';
import { GroupAdmin } from './cluster-admin.ts';
import { Coordinator } from './cross-group/coordinator.ts';
import { LockQueue } from './cross-group/lock-queue.ts';
import { stuckLock } from './cross-group/status.ts';
import { Definitions } from './definitions/definitions.ts';
import { AddressBook } from './discovery/address-book.ts';
import { Discovery } from './discovery/discovery.ts';
import { Introductions } from './discovery/introductions.ts';
import { Originals } from './discovery/originals.ts';
import { Sightings } from './discovery/sightings.ts';
import { ShardGroups } from './external/shard-groups.ts';
import { Founding } from './founding.ts';
import { Gossip } from './gossip.ts';
import { GroupSetup } from './group-setup.ts';
import type { Done, GroupsHost } from './host.ts';
import { allGroupsDestination } from './keyspace/all-groups.ts';
import { ChangeSender } from './keyspace/change-sender.ts';
import { ChangeWatch } from './keyspace/change-watch.ts';
import { GroupSessions } from './keyspace/group-session.ts';
import { Migrations } from './migrate/migrations.ts';
import { Intake } from './moves/intake.ts';
import { Moves } from './moves/moves.ts';
import { AutoPlacement } from './placement/auto-placement.ts';
import { ruleRequest } from './placement/rule-requests.ts';
import { Suggestions } from './placement/suggestions.ts';
import { GroupLinks } from './proxy/group-links.ts';
import { InboundLinks } from './proxy/inbound-links.ts';
import { ForwardingPolicy } from './proxy/policy.ts';
import { RouteHints } from './proxy/route-hints.ts';
import { Quarantine } from './quarantine.ts';
import { Requests } from './requests.ts';
import { SlotStore } from './slot-store.ts';
import { ruleAlarms, shardingStatus } from './status.ts';
import { Waits } from './waits.ts';

function policyFor(
  host: GroupsHost,
  { store, calls, links, hints, locks, sessions, crossGroup }: Groups,
): ForwardingPolicy {
  const allGroups = allGroupsDestination({ host, store, sessions }, calls);
  const parts = { store, links, hints, locks, allGroups, coordinator: crossGroup };
  return new ForwardingPolicy(host, parts);
}

/** This node's part in a cluster of several Raft groups. */
export class Groups implements ShardingService {
  readonly #host: GroupsHost;
  readonly store: SlotStore;
  readonly calls: Calls;
  readonly founding: Founding;
  readonly quarantine: Quarantine;
  readonly moves: Moves;
  readonly intake: Intake;
  readonly requests: Requests;
  readonly admin: GroupAdmin;
  readonly discovery: Discovery;
  readonly links: GroupLinks;
  readonly inbound: InboundLinks;
  readonly policy: ForwardingPolicy;
  readonly sessions: GroupSessions;
  readonly crossGroup: Coordinator;
  readonly hints: RouteHints;
  readonly locks: LockQueue;
  readonly changes: ChangeWatch;
  readonly definitions: Definitions;
  readonly shardGroups: ShardGroups;
  readonly migrations: Migrations;
  readonly suggestions: Suggestions = new Suggestions();
  readonly #channels: Channels;
  readonly #usesWatches = (): boolean => this.#channels.usesWatches;
  readonly #gossip: Gossip;
  /** The first command with keys of several slots that this node has seen before it was sharded. */
  crossSlotCommand: string | null = null;
  #hasWarned = false;

  constructor(host: GroupsHost) {
    this.#host = host;
    const store = new SlotStore(host, (leader) => this.locks.appendedRules(leader));
    this.store = store;
    const waits = new Waits(host);
    const sightings = new Sightings();
    const book = new AddressBook(host, store);
    const originals = new Originals(host, book);
    const quarantine = new Quarantine(host);
    this.quarantine = quarantine;
    const introductions = new Introductions(host, { store, originals, quarantine });
    const calls = new Calls(host, store, sightings, introductions);
    this.calls = calls;
    const founding = new Founding(host, store, waits);
    this.founding = founding;
    this.#gossip = new Gossip(host, store, calls, founding, originals);
    this.locks = new LockQueue(host);
    this.moves = new Moves(host, store, calls, this.locks);
    this.intake = new Intake(host, store, this.locks);
    this.inbound = new InboundLinks(host, store, new ChangeSender(host, this.#usesWatches));
    const requests = new Requests(host, {
      store,
      founding,
      gossip: this.#gossip,
      claims: new Claims(host, store, calls, this.#gossip),
      moves: this.moves,
      intake: this.intake,
      inbound: this.inbound,
      quarantine,
      describe: () => this.#describe(),
    });
    this.requests = requests;
    requests.add('CALLER', 'group', 2, (args, done) => introductions.receive(args.string(1), done));
    requests.add('RULE', 'operator', -1, (args, done) => ruleRequest(host, this, args, done));
    this.discovery = new Discovery(host, { book, originals, gossip: this.#gossip, sightings });
    const parts = { store, founding, calls, requests, waits };
    this.admin = new GroupAdmin(host, { ...parts, moves: this.moves, discovery: this.discovery });
    this.links = new GroupLinks(host, store, calls);
    this.sessions = new GroupSessions(host, this.links);
    this.crossGroup = new Coordinator(host, this, this.sessions);
    this.hints = new RouteHints(host, store, calls);
    this.policy = policyFor(host, this);
    this.changes = new ChangeWatch(host, store, this.links, {
      ports: () => this.#channels.watchedPorts,
    });
    this.definitions = new Definitions(host, { store, calls, requests });
    const { definitions, policy } = this;
    this.#channels = new Channels(host, { store, calls, requests, definitions, policy });
    this.shardGroups = new ShardGroups(host, { store, calls, founding, waits });
    this.migrations = new Migrations(host, { shardGroups: this.shardGroups, definitions, policy });
    this.#watchKeys(host);
  }

  #watchKeys(host: GroupsHost): void {
    const placement = new AutoPlacement(host, this);
    this.suggestions.onScript = (keys) => placement.note(keys);
    host.events.memberTick.add(() => this.#warnOfCrossSlot());
    host.events.memberTick.add(() => this.suggestions.refill());
  }

  get isAwaited(): boolean {
    return this.store.isAwaited;
  }

  get isReplaying(): boolean {
    const { replica } = this.#host.node;
    return !this.store.hasCaughtUp && replica !== null && replica.applied < replica.raft.commit;
  }

  get alarms(): Alarm[] {
    const alarm = (code: Alarm['code'], text: string | null): Alarm[] =>
      text === null ? [] : [{ code, text }];
    return [
      ...alarm('quarantined', this.quarantine.problem),
      ...alarm('slots-disputed', this.#gossip.dispute),
      ...this.#gossip.passwords.alarms,
      ...this.#gossip.histories.alarms,
      ...alarm('slots-locked', stuckLock(this.#host)),
      ...ruleAlarms(this.#host, this.store),
    ];
  }

  status(): ShardingStatus | null {
    return shardingStatus(this.#host, this);
  }

  setUp(owner: Ownership): GroupSetup {
    return new GroupSetup({ ...this.#host, groups: this }, owner);
  }

  /** With `cluster-enabled`, an empty server shows itself, as `redis-cli --cluster` expects. */
  shownView(): SlotView | null {
    const { node, settings } = this.#host;
    const waitsForCluster =
      settings.clusterEnabled && settings.raftPeers === '' && !settings.raftWitness;
    if (node.state === 'uninitialized' && waitsForCluster) this.store.becomeGuest();
    return this.store.view;
  }

  isUnreachable(group: string): boolean {
    return this.#gossip.isUnreachable(group);
  }

  request(session: LocalSession, args: Args, defer: () => Done): Reply | Deferred {
    return this.requests.receive(session as Session, args, defer);
  }

  refuseShardChannels(session: LocalSession, names: readonly string[]): ErrorReply | null {
    return this.#channels.refusal(session as Session, names);
  }

  /** In a group that is not sharded: notes a command that would have several slots if it were. */
  noteKeys(command: Command, args: Args, db: number): void {
    if (this.isAwaited) return;
    const { table } = this.#host;
    const rules = this.store.lastView;
    if (this.crossSlotCommand === null) {
      if (slotOfKeys(command, args, rules, db) !== SEVERAL_SLOTS) return;
      this.crossSlotCommand = command.name;
    }
    if (
      this.suggestions.takesSample() &&
      slotOfCommand(table, command, args, rules, db) === SEVERAL_SLOTS
    )
      this.suggestions.count(allKeysOf(table, command, args, db));
  }

  /** The same in a transaction whose keys so far are in the slot `before`. Returns the common slot. */
  noteQueued(command: Command, args: Args, db: number, before: number): number {
    if (this.crossSlotCommand !== null || this.isAwaited) return NO_SLOT;
    const slot = commonSlot(before, slotOfKeys(command, args, this.store.lastView, db));
    if (slot === SEVERAL_SLOTS) this.crossSlotCommand = 'exec';
    return slot;
  }

  #warnOfCrossSlot(): void {
    if (this.store.view === null) this.#hasWarned = false;
    if (this.crossSlotCommand === null || this.#hasWarned || this.store.view === null) return;
    this.#hasWarned = true;
    this.#host.logger.warning(
      `This cluster is sharded now, but clients have sent ${this.crossSlotCommand.toUpperCase()} with keys ` +
        'of several slots. The main port answers CROSSSLOT from now on. The standalone port runs such ' +
        'commands, more slowly across groups. A placement rule or a common {hash tag} gives keys one slot',
    );
  }

  #describe(): string {
    const { replica, joinFailure } = this.#host.node;
    const text = JSON.stringify({
      state: this.shownView()?.state ?? null,
      isLeader: replica?.isLeader === true,
      moves: this.moves.list(),
      crossSlotCommand: this.crossSlotCommand,
      placement: this.store.lastView?.state.placement,
      suggestions: this.suggestions.list(),
      ...(replica === null && { joinFailure }),
      isAwaited: this.isAwaited,
      isReplayingAlone: this.store.isReplayingAlone,
      backupSet: awaitedSet(replica),
      restartsEmpty: this.#host.lifecycle.restartsEmpty,
      status: this.#host.status.read(),
    });
    // A reply is a byte string, and an error's text may be Unicode.
    return text.replace(/[\u0100-\uffff]/g, '?');
  }
}
