import { type FeatureLevel, FOURTH_LEVEL } from '../../base/feature-level.ts';
import type { LogIndex, NodeId, Term } from '../../base/ids.ts';
import type { Member } from '../../raft/configuration.ts';
import type { Message } from '../../raft/message.ts';
import type { Raft } from '../../raft/raft.ts';
import type { Address, World } from '../../world/world.ts';
import type { LogStore } from '../log-store.ts';
import {
  FRAME_FORGOTTEN,
  FRAME_HANDOVER,
  FRAME_PLACES,
  FRAME_REMOVED,
  frameHead,
  numbersFrame,
} from './frame.ts';
import type { PeerHello, PeerKeys } from './handshake.ts';
import { type LinkEvents, type LinkSettings, PeerLink } from './peer-link.ts';
import { PriorityLinks } from './priority-links.ts';
import { type SubscriberReport, sendSubscribers } from './published.ts';
import { RemovalNotices } from './removal-notices.ts';

const NO_HEADER = Buffer.alloc(0);
const NO_ENTRIES: readonly Uint8Array[] = [];
/** Older builds close the link on these messages. */
const FOURTH_LEVEL_KINDS: readonly Message['kind'][] = [
  'commit-request',
  'commit-notice',
  'replay-notice',
];

export interface PeersSetup {
  readonly world: World;
  readonly settings: LinkSettings;
  readonly store: LogStore;
  readonly hello: (to: NodeId, purpose: PeerHello['purpose']) => PeerHello;
  readonly keys: () => PeerKeys;
  readonly requiredLevel: () => FeatureLevel;
  readonly raft: Raft;
  readonly events: LinkEvents;
}

/**
 * With more unsent bytes, a node gets no further messages. They share its link with entries and heartbeats,
 * which must not wait for them.
 */
const MAX_MESSAGE_BACKLOG: number = 1024 * 1024;

/** The consensus links to all other nodes. */
export class Peers {
  readonly #setup: PeersSetup;
  readonly #links: Map<NodeId, PeerLink> = new Map();
  readonly removalNotices: RemovalNotices;
  readonly priority: PriorityLinks;

  constructor(setup: PeersSetup) {
    this.#setup = setup;
    this.removalNotices = new RemovalNotices(setup.world.timers);
    this.priority = new PriorityLinks(setup.raft, ({ id, address }, events) =>
      this.open({ id, ...address }, 'priority', events),
    );
  }

  /** What the consensus links report to. */
  get events(): LinkEvents {
    return this.#setup.events;
  }

  all(): IterableIterator<PeerLink> {
    return this.#links.values();
  }

  link(id: NodeId): PeerLink | undefined {
    return this.#links.get(id);
  }

  /** Keeps links to `members` only. */
  retain(members: readonly Member[], self: NodeId): void {
    for (const member of members) if (member.id !== self) this.ensure(member.id, member);
    for (const [id, link] of this.#links) {
      if (members.some((member) => member.id === id)) continue;
      this.#links.delete(id);
      link.close();
    }
  }

  /** Makes sure there is a link to `id` at `address`; replaces one to another address. */
  ensure(id: NodeId, address: Address): void {
    const link = this.#links.get(id);
    if (link !== undefined) {
      if (link.address.host === address.host && link.address.port === address.port) return;
      link.close();
    }
    this.#links.set(id, this.open({ id, ...address }, 'consensus', this.#setup.events));
  }

  /** Opens a separate link, which the caller must close. */
  open(
    to: { readonly id: NodeId } & Address,
    purpose: PeerHello['purpose'],
    events: LinkEvents,
  ): PeerLink {
    const { world, settings, hello, keys, requiredLevel } = this.#setup;
    const { id, host, port } = to;
    return new PeerLink({
      id,
      purpose,
      world,
      settings,
      events,
      keys,
      requiredLevel,
      address: { host, port },
      locate: () => (purpose === 'consensus' ? undefined : this.#links.get(id)?.address),
      hello: () => hello(id, purpose),
    });
  }

  /** Queues a message of the core. It is lost if there is no link, as the core expects. */
  send(message: Message): void {
    const link = this.#links.get(message.to);
    if (link === undefined || !link.connected) return;
    if (link.level < FOURTH_LEVEL && FOURTH_LEVEL_KINDS.includes(message.kind)) return;
    if (message.kind !== 'append') {
      link.sendMessage(message, 0, NO_ENTRIES);
      if (message.kind === 'heartbeat')
        this.priority.bypass(link)?.sendMessage(message, 0, NO_ENTRIES);
      return;
    }
    const { store } = this.#setup;
    const pieces = store.pieces(message.first, message.last);
    // The core starts over with this node once the log is repaired.
    if (pieces !== null) link.sendMessage(message, store.chainAt(message.previousIndex), pieces);
  }

  /** Tells a node that its removal is committed; best effort. */
  sendRemoved(id: NodeId): void {
    const link = this.#links.get(id);
    if (link === undefined) return;
    if (link.send([frameHead(FRAME_REMOVED, NO_HEADER, 0)])) link.flush();
    else
      this.removalNotices.send((events) => this.open({ id, ...link.address }, 'consensus', events));
  }

  /** Tells a node that it lacks entries it had acknowledged. */
  sendForgotten(id: NodeId, match: LogIndex): void {
    this.#links.get(id)?.send([numbersFrame(FRAME_FORGOTTEN, [match])]);
  }

  /** Asks the leader of `term` to hand over to this node. False: there is no link to it. */
  askForHandover(leader: NodeId, term: Term): boolean {
    const link = this.#links.get(leader);
    if (link?.connected !== true) return false;
    link.send([numbersFrame(FRAME_HANDOVER, [term])]);
    link.flush();
    return true;
  }

  /** Tells all nodes the new addresses of others. */
  sendPlaces(places: Buffer): void {
    for (const link of this.#links.values()) link.send([frameHead(FRAME_PLACES, places, 0)]);
  }

  /** Sends the frames of messages to all other data members. */
  publish(frames: readonly Uint8Array[]): void {
    this.priority.broadcast(frames);
    // Lost where there is no link, or a slow one, whose node then finds a gap in their ids.
    for (const link of this.#links.values()) {
      if (this.#setup.raft.isWitness(link.id)) continue;
      if (link.connected && link.buffered < MAX_MESSAGE_BACKLOG) link.send(frames);
    }
  }

  /** Tells the other nodes what has changed for this node's subscribers. */
  tellSubscribers(report: SubscriberReport): void {
    for (const link of this.#links.values()) {
      if (!this.#setup.raft.isWitness(link.id)) sendSubscribers(link, report);
    }
  }

  flush(): void {
    this.priority.flush();
    for (const link of this.#links.values()) link.flush();
  }

  close(): void {
    this.priority.close();
    for (const link of this.#links.values()) link.close();
    this.#links.clear();
  }
}
