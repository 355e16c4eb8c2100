import { type LogIndex, NO_INDEX, type NodeId } from '../../base/ids.ts';
import type { Replica } from '../../replica/replica.ts';
import type { Socket } from '../../world/world.ts';
import type { ServerEvents } from '../node/events.ts';
import type { PendingReply } from '../session/session.ts';
import type { ProxyServerHost } from './proxied-client.ts';
import { ProxyServer } from './server.ts';

/** Milliseconds between telling the other nodes this node's clock. */
const CLOCK_INTERVAL = 10_000;

/** Election timeouts of silence after which a node is taken for dead. */
const SILENT_ELECTIONS = 3;

/**
 * Links over which other nodes relay their clients' commands. The link of a node that died silently
 * must be closed: its clients wait in blocking commands, and would be given elements.
 */
export class ProxyLinks {
  /** Idle links are left out, so that hundreds of them add nothing to a turn. */
  readonly #links: Map<ProxyServer, NodeId> = new Map();
  /** By member, whether open or not. */
  readonly #latest: Map<NodeId, ProxyServer> = new Map();
  /** Since when their nodes are known to be removed. */
  readonly #removedAt: WeakMap<ProxyServer, number> = new WeakMap();
  readonly #host: ProxyServerHost;
  #clocksToldAt = 0;
  /** The entry of the last configuration that was checked for removed nodes. */
  #checkedConfiguration: LogIndex = NO_INDEX;

  constructor(host: ProxyServerHost, events: ServerEvents) {
    this.#host = host;
    events.pulse.add(() => {
      for (const link of this.#links.keys()) link.acknowledge();
    });
    events.memberTick.add((replica) => {
      for (const link of this.#links.keys()) link.returnPaused();
      if (replica.isLeader) for (const link of this.#links.keys()) link.interruptIfSilent(replica);
      this.#closeSilent(replica);
      this.#tellClocks(host.now());
      for (const id of this.#latest.keys()) if (replica.roster.isGone(id)) this.#latest.delete(id);
    });
    events.beforeTransfer.add((replica) => {
      for (const link of this.#links.keys()) if (link.liveness.hasWithheld) link.interrupt(replica);
    });
    events.turnEnded.add((replica) => this.#dropBlockedOfRemoved(replica));
  }

  /** A node opens a new link only after it has given up the old one. */
  open(socket: Socket, from: NodeId): ProxyServer {
    const old = this.#latest.get(from);
    old?.close();
    old?.requeueWithheld();
    if (old !== undefined) old.isReplaced = true;
    const link: ProxyServer = new ProxyServer(this.#host, socket, from, () => {
      if (link.isClosed || link.isIdle) this.#links.delete(link);
      else this.#links.set(link, from);
    });
    this.#links.set(link, from);
    this.#latest.set(from, link);
    return link;
  }

  /** For a node of another group, whose link has long been closed. */
  forget(from: NodeId): void {
    // Its next link will not find this one, so nothing may be requeued for it from now on.
    const old = this.#latest.get(from);
    if (old !== undefined) old.isReplaced = true;
    this.#latest.delete(from);
  }

  /** The blocking commands whose popped elements are not sent yet, and may have to be put back. */
  get withheldPops(): PendingReply[] {
    return [...this.#links.keys()].flatMap(({ liveness }) => liveness.withheldPops);
  }

  /** Sends the replies of this turn. */
  flush(): void {
    if (this.#links.size > 0) for (const link of this.#links.keys()) link.flush();
  }

  #tellClocks(now: number): void {
    if (now < this.#clocksToldAt + CLOCK_INTERVAL) return;
    this.#clocksToldAt = now;
    for (const link of this.#links.keys()) link.tellClock();
  }

  /** Runs before a removal is answered, so nothing pushed after that goes to the removed node. */
  #dropBlockedOfRemoved({ roster }: Replica): void {
    if (roster.appliedAt.index === this.#checkedConfiguration) return;
    this.#checkedConfiguration = roster.appliedAt.index;
    for (const [link, node] of this.#links) if (roster.isGone(node)) link.dropBlocked();
  }

  /** Closes the links of nodes that the leader has not heard from. */
  #closeSilent(replica: Replica): void {
    if (!replica.isLeader || this.#links.size === 0) return;
    const limit = replica.now - SILENT_ELECTIONS * replica.settings.raftElectionTimeout;
    for (const { id, lastContact } of replica.raft.progress()) {
      if (lastContact >= limit) continue;
      for (const [link, node] of this.#links) if (node === id) link.close();
    }
    // No heartbeats go to a removed node. Its last replies get the same time to arrive.
    for (const [link, node] of this.#links) {
      if (!replica.roster.isGone(node)) continue;
      const since = this.#removedAt.get(link) ?? replica.now;
      this.#removedAt.set(link, since);
      if (since < limit) link.close();
    }
  }
}
