import { FOURTH_LEVEL } from '../../base/feature-level.ts';
import type { LogIndex, NodeId } from '../../base/ids.ts';
import type { Message } from '../../keyspace/outbox.ts';
import type { PeerLink } from '../../replica/links/peer-link.ts';
import {
  type MessageId,
  type MessageState,
  messageFrame,
  messageStateFrame,
} from '../../replica/links/published.ts';
import type { Replica } from '../../replica/replica.ts';

/** Milliseconds after its last subscriber for which a follower still asks for the log. */
const LINGER = 10_000;
/** Milliseconds without a direct message before a leader says that it uses the log. */
const QUIET = 100;

interface DirectMessagesHost {
  now(): number;
  hasSubscribers(): boolean;
  /** This node's subscribers may have missed a message. */
  missed(why: string): void;
  /** A message was published that this node cannot pass on to other groups, should it lead. */
  unseen(): void;
}

/**
 * A direct message has no log entry: the leader sends it straight to its followers. That is fast, but
 * it can be lost with a link or with the leader. So a leader publishes directly only if every follower has
 * said that it has no subscribers, or if the log takes no entry. Direct messages are numbered, and a
 * node that finds a gap, or cannot rule one out, disconnects its subscribers.
 */
export class DirectMessages {
  readonly #host: DirectMessagesHost;
  #latest: MessageId = [0, 0];
  /** What each member has last said. */
  readonly #heard: WeakMap<PeerLink, MessageState> = new WeakMap();
  readonly #told: WeakMap<PeerLink, { readonly connects: number; readonly state: MessageState }> =
    new WeakMap();
  #sentAt: number = Number.NEGATIVE_INFINITY;
  #subscribedAt: number = Number.NEGATIVE_INFINITY;
  #wantsLog = false;
  #serial = 0;
  /** This node's leader may be publishing directly, so its last messages could die with it. */
  #isExposed = false;

  constructor(host: DirectMessagesHost) {
    this.#host = host;
  }

  /** On a leader: whether another member may have subscribers. */
  needsLog({ peers, raft }: Replica): boolean {
    for (const link of peers.all()) {
      const state = this.#heard.get(link);
      if (!raft.isWitness(link.id) && (state?.term !== raft.term || state.usesLog)) return true;
    }
    return false;
  }

  send(replica: Replica, messages: readonly Message[], after: LogIndex): void {
    const isNumbered = replica.isLeader && replica.keyspace.level >= FOURTH_LEVEL;
    replica.peers.publish(
      messages.flatMap((one) =>
        messageFrame(one, after, isNumbered ? this.#nextId(replica) : null),
      ),
    );
    this.#sentAt = this.#host.now();
    replica.touch();
  }

  #nextId(replica: Replica): MessageId {
    const { term } = replica.raft;
    const isFirst = this.#latest[0] !== term;
    // Followers must first compare what they have of earlier terms.
    if (isFirst) this.tell(replica);
    this.#latest = [term, isFirst ? 1 : this.#latest[1] + 1];
    return this.#latest;
  }

  /** Whether a message that has arrived is to be delivered. */
  accepts({ raft }: Replica, from: NodeId, id: MessageId | null): boolean {
    // One that stood still may publish before it knows that there is another leader.
    if (id === null) return from === raft.leader;
    const isNew = follows(id, this.#latest);
    const expected = id[0] === this.#latest[0] ? this.#latest[1] + 1 : 1;
    if (!isNew || id[1] !== expected) this.#lost(from);
    if (isNew) this.#latest = id;
    this.#isExposed ||= from === raft.leader;
    return isNew;
  }

  heard(replica: Replica, from: NodeId, state: MessageState): void {
    const { peers, raft, isLeader } = replica;
    const link = peers.link(from);
    if (link !== undefined) this.#heard.set(link, state);
    if (follows(state.latest, this.#latest)) {
      this.#latest = state.latest;
      this.#lost(from);
    }
    if (isLeader) this.tell(replica);
    else if (from === raft.leader && state.term === raft.term && state.serial === this.#serial)
      this.#isExposed = !state.usesLog;
  }

  #lost(from: NodeId): void {
    this.#host.unseen();
    this.#host.missed(`messages from node ${from} have not arrived`);
  }

  leadershipChanged(replica: Replica): void {
    if (this.#isExposed)
      this.#host.missed('the leader was lost while it could publish without the log');
    this.#isExposed = false;
    this.#serial++;
    this.tell(replica);
  }

  /** A client has subscribed or unsubscribed. */
  subscribed(replica: Replica): void {
    if (!this.#wantsLog) this.tell(replica);
  }

  /** Sends this node's state where it is news: a leader's to its followers, a follower's to its leader. */
  tell(replica: Replica): void {
    const { peers, raft, keyspace, space, isLeader, leader } = replica;
    if (keyspace.level < FOURTH_LEVEL) return;
    const now = this.#host.now();
    if (this.#host.hasSubscribers()) this.#subscribedAt = now;
    const wantsLog = now - this.#subscribedAt < LINGER;
    if (wantsLog !== this.#wantsLog) this.#serial++;
    this.#wantsLog = wantsLog;
    const { term } = raft;
    const latest = this.#latest;
    for (const link of peers.all()) {
      if (!link.connected || raft.isWitness(link.id)) continue;
      if (isLeader) {
        const asked = this.#heard.get(link);
        const usesLog =
          asked?.usesLog === true && space.refusal === null && now - this.#sentAt >= QUIET;
        const serial = asked?.term === raft.term ? asked.serial : 0;
        this.#tellNode(link, { term, latest, serial, usesLog });
      } else if (link.id === leader) {
        this.#isExposed ||= !wantsLog;
        this.#tellNode(link, { term, latest, serial: this.#serial, usesLog: wantsLog });
      }
    }
  }

  #tellNode(link: PeerLink, state: MessageState): void {
    const told = this.#told.get(link);
    if (told?.connects === link.connects && isSameState(told.state, state)) return;
    this.#told.set(link, { connects: link.connects, state });
    link.send([messageStateFrame(state)]);
    link.flush();
  }
}

function isSameState(a: MessageState, b: MessageState): boolean {
  const isSameMessage = a.latest[0] === b.latest[0] && a.latest[1] === b.latest[1];
  return isSameMessage && a.term === b.term && a.serial === b.serial && a.usesLog === b.usesLog;
}

/** Compares two message ids, or two positions in a group's messages. */
export function follows(a: readonly [number, number], b: readonly [number, number]): boolean {
  return (a[0] - b[0] || a[1] - b[1]) > 0;
}
