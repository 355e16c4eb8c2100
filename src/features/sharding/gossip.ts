import { FOURTH_LEVEL } from '../../base/feature-level.ts';
import type { HostPort } from '../../commands/local.ts';
import { learnsRules } from '../../commands/slots/placement-entry.ts';
import { awaitedSet, setConflict } from '../../commands/slots/restored-set.ts';
import type { Replica } from '../../replica/replica.ts';
import { ErrorReply, isError, OK, type Reply } from '../../resp/reply.ts';
import { foundsWithSlots } from '../../server/node/bootstrap/founding-guard.ts';
import { LEADER_CHANGED } from '../../server/node/own-proposal.ts';
import {
  conflict,
  disputes,
  isInUse,
  merge,
  nextVersion,
  partnerOf,
  rulesConflict,
  showsMissedMove,
  withSenderFirst,
} from '../../slots/directory.ts';
import { formatRanges } from '../../slots/ranges.ts';
import type { SlotView } from '../../slots/slot-view.ts';
import { type GroupRecord, groupOf, type News, type SlotState } from '../../slots/state.ts';
import { wholeState } from '../../slots/unsharding.ts';
import type { CallOptions, Calls } from './calls/calls.ts';
import { GroupHistories } from './discovery/group-histories.ts';
import type { Originals } from './discovery/originals.ts';
import { Passwords } from './discovery/passwords.ts';
import type { Founding } from './founding.ts';
import type { Done, GroupsHost } from './host.ts';
import { type LeaderReport, type NewsMessage, newsText, readNews } from './messages.ts';
import { guestNodes, ownNodes } from './own-record.ts';
import type { SlotStore } from './slot-store.ts';

const MISSED_MOVE: string =
  'This group has been rolled back to before a slot move, and lacks the keys that it got then. ' +
  'Put its newer files back, or restore those keys from a backup or a standby';

/** Least milliseconds between two calls of a group that may have lost its files. */
const RECALL_INTERVAL = 500;
/** So short that a call is not repeated. */
const ONE_ATTEMPT: CallOptions = { timeout: 1 };
/** For so many intervals of exchange a dispute is reported. One that lasts is heard of in each. */
const DISPUTE_INTERVALS = 3;

const LINKING = new ErrorReply('TRYAGAIN this group is being linked with another');

/** What this node knows of its exchanges with one group. */
interface Contact {
  /** The text that the group is known to have. */
  known: string;
  dueAt: number;
  toldAt: number;
  /** When the running exchange began. */
  askedAt: number;
  isBusy: boolean;
  failure: string | null;
  /** See {@link NewsMessage.wouldClaim}. It is assumed until the group has answered. */
  wouldClaim: boolean;
}

/**
 * Keeps the slot maps of all groups alike. A leader, or a guest, sends its map to all others when it has
 * changed and at intervals; the answer is the other's map. Safety does not depend on any of it.
 */
export class Gossip {
  readonly passwords: Passwords;
  readonly histories: GroupHistories;
  readonly #host: GroupsHost;
  readonly #store: SlotStore;
  readonly #calls: Calls;
  readonly #founding: Founding;
  readonly #originals: Originals;
  readonly #contacts: Map<string, Contact> = new Map();
  #seen: SlotView | null = null;
  #text = '';
  #isAnnouncing = false;
  #isLinking = false;
  #dispute: { readonly text: string; readonly until: number } = { text: '', until: 0 };

  constructor(
    host: GroupsHost,
    store: SlotStore,
    calls: Calls,
    founding: Founding,
    originals: Originals,
  ) {
    this.passwords = new Passwords(host);
    this.histories = new GroupHistories(host);
    this.#host = host;
    this.#store = store;
    this.#calls = calls;
    this.#founding = founding;
    this.#originals = originals;
    host.events.tick.add(() => this.#look());
    host.events.leadershipChanged.add(() => {
      this.#seen = null;
      this.#contacts.clear();
    });
    host.events.turnEnded.add(({ keyspace, isLeader }) => {
      if (isLeader && keyspace.slots !== this.#seen) this.#look();
    });
  }

  /** Whether this node has lately failed to reach the group. Only leaders try. */
  isUnreachable(group: string): boolean {
    return (this.#contacts.get(group)?.failure ?? null) !== null;
  }

  /** How many groups fail to answer this node, or take long to. */
  get silentGroups(): number {
    const overdue = this.#host.now() - this.#host.settings.raftElectionTimeout;
    let count = 0;
    for (const [id, { failure, isBusy, askedAt }] of this.#contacts) {
      const isSilent = failure !== null || (isBusy && askedAt < overdue);
      if (isSilent && this.#store.view?.group(id)?.status === 'active') count++;
    }
    return count;
  }

  #look(): void {
    const { view, leader, decides } = this.#store;
    if (view === null) return;
    if (!decides) {
      if (leader !== null && leader.keyspace.slots !== null) this.#adopt(leader);
      return;
    }
    if (view !== this.#seen) this.#changed(view, leader);
    const own = this.#announcement(view.state, false);
    if (own !== null) this.#announce(own);
    else if (view.group(view.state.self)?.status !== 'forgotten') this.#tellAll(view.state);
  }

  #changed(view: SlotView, leader: Replica | null): void {
    const before = this.#seen?.state;
    this.#seen = view;
    const { ranges, groups, placement } = view.state;
    if (before?.ranges === ranges && before.groups === groups && before.placement === placement)
      return;
    const text = newsText(view.state);
    if (text === this.#text) return;
    // The other side of a hand-over learns of it from the hand-over itself.
    const partner = this.#contacts.get((before && partnerOf(before, view.state)) ?? '');
    if (partner?.known === this.#text) partner.known = text;
    this.#text = text;
    // Followers would hear of the commit only with the next entry or heartbeat.
    leader?.raft.readIndex();
    leader?.turns.request();
  }

  #adopt({ clusterId }: Replica): void {
    if (this.#isAnnouncing) return;
    this.#isAnnouncing = true;
    this.#store.change({ kind: 'restored', cluster: clusterId }, (reply) => {
      this.#isAnnouncing = false;
      if (isError(reply)) return;
      this.#host.logger.warning(
        'This group was restored from a backup, and has dropped the addresses of the other groups. ' +
          'Link it to them with CLUSTER MEET',
      );
    });
  }

  /** The own record, if it is out of date. A forgotten group stays so, unless it is in use or `isWanted`. */
  #announcement(state: SlotState, isWanted: boolean): GroupRecord | null {
    const { leader } = this.#store;
    const before = groupOf(state, state.self);
    const isForgotten = before?.status === 'forgotten';
    if (isForgotten && !isWanted && !isInUse(state, state.self)) return null;
    const status = leader === null ? 'guest' : 'active';
    const nodes =
      leader === null
        ? guestNodes(this.#host.address(), before)
        : ownNodes(leader, state.self, before);
    const cluster = leader && leader.keyspace.level >= FOURTH_LEVEL ? leader.clusterId : undefined;
    if (
      before?.status === status &&
      before.cluster === cluster &&
      JSON.stringify(before.nodes) === JSON.stringify(nodes)
    )
      return null;
    return {
      id: state.self,
      version: nextVersion(before, cluster),
      status,
      nodes,
      ...(cluster && { cluster }),
    };
  }

  #announce(record: GroupRecord): void {
    if (this.#isAnnouncing) return;
    this.#isAnnouncing = true;
    this.#store.change({ kind: 'news', news: { ranges: [], groups: [record] } }, () => {
      this.#isAnnouncing = false;
    });
  }

  #tellAll(state: SlotState): void {
    const { self, groups } = state;
    if (this.#store.isExternal) return;
    const now = this.#host.now();
    for (const { id, status, nodes } of groups) {
      if (id === self || status === 'forgotten' || nodes.length === 0) continue;
      const contact = this.#contacts.get(id) ?? {
        known: '',
        dueAt: 0,
        toldAt: 0,
        askedAt: 0,
        isBusy: false,
        failure: null,
        wouldClaim: true,
      };
      this.#contacts.set(id, contact);
      // Nodes that come back empty must hear at once that they are missed, or they may found a cluster.
      // A power cut closes no connection, so an open one does not show that they are still there.
      const isMissed =
        status === 'active' &&
        (contact.failure === null || contact.failure.startsWith('TIMEOUT')) &&
        (contact.wouldClaim || !this.#calls.isConnected(id)) &&
        now >= contact.toldAt + RECALL_INTERVAL;
      if (!contact.isBusy) {
        if (contact.known !== this.#text || now >= contact.dueAt || isMissed)
          this.#tell(id, contact, state);
      } else if (isMissed && contact.wouldClaim) this.#callEachNode(id, contact);
    }
  }

  /** Over new connections: TCP repeats an unanswered request at ever longer intervals. */
  #callEachNode(id: string, contact: Contact): void {
    contact.toldAt = this.#host.now();
    const words = ['RAFT.SLOTS', 'NEWS', id, this.#text];
    for (const address of this.#calls.addresses(id))
      this.#calls.once(
        () => [address],
        words,
        { ...ONE_ATTEMPT, callee: id },
        () => {},
      );
  }

  #tell(id: string, contact: Contact, state: SlotState): void {
    const { settings, logger } = this.#host;
    contact.isBusy = true;
    contact.askedAt = this.#host.now();
    contact.toldAt = this.#host.now();
    contact.known = this.#text;
    const text = newsText(state, { passwords: this.passwords.proofs(state.self) });
    this.#calls.toGroup(id, ['RAFT.SLOTS', 'NEWS', id, text], (reply) => {
      const news = newsIn(reply);
      const failure = isError(news) ? news.text : null;
      const isWatched = this.#store.decides && this.#store.view?.group(id)?.status === 'active';
      if (isWatched && (failure === null) !== (contact.failure === null)) {
        if (failure === null) logger.notice(`Group ${id} answers again`);
        else logger.warning(`Cannot exchange the slot map with group ${id}: ${failure}`);
      }
      if (isWatched && failure !== null) this.passwords.callFailed(id, failure);
      contact.failure = failure;
      const finish = (): void => {
        contact.isBusy = false;
        contact.dueAt = this.#host.now() + settings.raftShardgroupUpdateInterval;
      };
      if (isError(news)) finish();
      else {
        contact.known = newsText(news);
        contact.wouldClaim = news.wouldClaim === true;
        // The answer to an earlier leadership may be older than the last report.
        if (this.#contacts.get(id) === contact) this.#originals.noteProgress(id, news.progress);
        if (news.committed !== undefined) this.histories.compare(id, news.committed);
        this.#takeIn(news, () => {
          finish();
          this.#settle(contact, news);
        });
      }
    });
  }

  /** The group needs another message only if this node knows something that would change its map. */
  #settle(contact: Contact, theirs: News): void {
    const { view } = this.#store;
    if (view === null) return;
    const text = newsText(view.state);
    if (
      newsText(merge({ ...view.state, ...theirs, placement: theirs.placement }, view.state)) ===
      contact.known
    )
      contact.known = text;
    else this.#look();
  }

  #takeIn(news: News, done: Done): void {
    const { placement } = news;
    this.#mergeIn(news, (reply) => {
      const keyspace = this.#store.leader?.keyspace;
      if (!isError(reply) && placement && keyspace && learnsRules(keyspace, placement))
        this.#store.change({ kind: 'heard-rules', placement }, done);
      else done(reply);
    });
  }

  #mergeIn({ ranges, groups }: News, done: Done): void {
    const news = { ranges, groups };
    const { view, decides } = this.#store;
    if (view !== null && decides) {
      this.#noteDispute(view.state, news);
      if (showsMissedMove(view.state, news)) this.#host.logger.warning(MISSED_MOVE);
    }
    if (view === null || !decides) done(LEADER_CHANGED);
    else if (newsText(this.#store.merged(view.state, news)) === newsText(view.state)) done(OK);
    else this.#store.change({ kind: 'news', news }, done);
  }

  #noteDispute(ours: News, theirs: News): void {
    const all = disputes(ours.ranges, theirs.ranges);
    const [first] = all;
    if (first === undefined) return;
    const { winner, loser } = first;
    const slots = formatRanges(all.filter((one) => one.winner === winner && one.loser === loser));
    const text =
      `has found that groups ${winner} and ${loser} both claim slots ${slots}. If that lasts, send ` +
      `RAFT.SLOTS KEEP ${slots} ACCEPT-DATA-LOSS to the leader of one. The other's keys in them are hidden then`;
    if (text !== this.dispute) this.#host.logger.warning(`This node ${text}`);
    const memory = DISPUTE_INTERVALS * this.#host.settings.raftShardgroupUpdateInterval;
    this.#dispute = { text, until: this.#host.now() + memory };
  }

  /** Slots with two holders that this node has lately heard of, for its status; null: none. */
  get dispute(): string | null {
    return this.#host.now() < this.#dispute.until ? this.#dispute.text : null;
  }

  /** Another group's map has come. The answer is this group's. */
  heard(news: NewsMessage, done: Done): void {
    const { passwords } = news;
    if (passwords && this.#store.view?.group(passwords.group)?.status === 'active')
      this.passwords.compare(passwords);
    this.#takeIn(news, (reply) => {
      const { view } = this.#store;
      if (isError(reply) || view === null) done(reply);
      else done(newsText(view.state, this.#report()));
    });
  }

  #report(): LeaderReport {
    return {
      wouldClaim: foundsWithSlots(this.#host.settings),
      progress: this.#originals.ownProgress,
      committed: this.histories.own,
    };
  }

  /** This node's map with its own record up to date; as it would be, if the group is not sharded yet. */
  #introduction(): SlotState | null {
    const { node } = this.#host;
    const { leader, decides, view } = this.#store;
    let state = decides ? view?.state : undefined;
    if (node.state === 'uninitialized') state = this.#store.becomeGuest().state;
    else if (leader?.keyspace.slots === null && !this.#founding.isPending) {
      state = wholeState(leader.clusterId, leader.keyspace.formerSlots?.state);
    }
    if (state === undefined) return null;
    const own = this.#announcement(state, true);
    return own === null ? state : merge(state, { ranges: [], groups: [own] });
  }

  /** CLUSTER MEET: links this group with that of the node at `address`. */
  meet(address: HostPort, done: Done): void {
    const ours = this.#introduction();
    const { refusal } = this.#founding;
    if (ours === null || refusal !== null) {
      done(refusal ?? LEADER_CHANGED);
      return;
    }
    const options = { timeout: this.#calls.timeout / 2 };
    this.#calls.once(
      () => [address],
      [
        'RAFT.SLOTS',
        'MEET',
        ours.self,
        newsText(ours, { backupSet: awaitedSet(this.#host.node.replica) }),
      ],
      options,
      (reply) => {
        const news = reply === null ? null : newsIn(reply);
        if (news === null) done(OK);
        else if (isError(news)) done(cannotLink(address, news));
        else this.#link(news, null, (linked) => done(isError(linked) ? linked : OK));
      },
    );
  }

  /** The other side of {@link meet}. Answers null if the two are the same group. */
  met(from: string, news: NewsMessage, done: Done): void {
    const why = setConflict(awaitedSet(this.#host.node.replica), news.backupSet);
    if (this.#introduction()?.self === from) done(null);
    else if (why !== null) done(new ErrorReply(`ERR ${why}`));
    else this.#link(news, from, done);
  }

  /** One at a time: two strangers may each fit this group's map, and not each other's. */
  #link(theirs: News, sender: string | null, done: Done): void {
    if (this.#isLinking) {
      done(LINKING);
      return;
    }
    this.#isLinking = true;
    const finish: Done = (reply) => {
      this.#isLinking = false;
      done(reply);
    };
    this.#originals.checkLink(this.#introduction() ?? theirs, theirs, (why) => {
      if (why === null) this.#linkAlone(theirs, sender, finish);
      else finish(new ErrorReply(`ERR ${why}`));
    });
  }

  #linkAlone(theirs: News, sender: string | null, done: Done): void {
    const ours = this.#introduction();
    const why =
      ours === null ? null : (conflict(ours, theirs) ?? rulesConflict(ours, theirs, sender));
    if (ours === null || why !== null) {
      done(why === null ? LEADER_CHANGED : new ErrorReply(`ERR ${why}`));
      return;
    }
    const both = merge(ours, withSenderFirst(ours, theirs, sender));
    const own = this.#announcement(both, true);
    const { ranges, groups } = own === null ? both : merge(both, { ranges: [], groups: [own] });
    this.#founding.ensureSharded((reply) => {
      if (isError(reply)) done(reply);
      else this.heard({ ranges, groups, placement: theirs.placement }, done);
    });
  }
}

export function newsIn(reply: Reply): NewsMessage | ErrorReply {
  if (isError(reply)) return reply;
  return typeof reply === 'string'
    ? readNews(reply)
    : new ErrorReply('ERR the reply is no slot map');
}

function cannotLink({ host, port }: HostPort, { text }: ErrorReply): ErrorReply {
  return new ErrorReply(
    `ERR cannot link with ${host}:${port}: ${text.replace(/^(ERR|TIMEOUT) /, '')}`,
  );
}
