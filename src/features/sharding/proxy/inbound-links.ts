import { asNodeId, type LogIndex, maxIndex, type NodeId, type Term } from '../../../base/ids.ts';
import { DEFERRED, type Deferred } from '../../../commands/local.ts';
import { slotEntryArgs } from '../../../commands/slots/slot-entry.ts';
import { EntryHeader } from '../../../replica/entry-header.ts';
import { FIRST_FOREIGN_NODE } from '../../../replica/outcomes/outcomes.ts';
import type { Replica } from '../../../replica/replica.ts';
import { ErrorReply, type Reply } from '../../../resp/reply.ts';
import { LEADER_CHANGED } from '../../../server/node/own-proposal.ts';
import type { ProxyServer } from '../../../server/proxy/server.ts';
import type { Session } from '../../../server/session/session.ts';
import type { GroupsHost } from '../host.ts';
import type { ChangeSender } from '../keyspace/change-sender.ts';
import type { SlotStore } from '../slot-store.ts';
import { FRAME_OUTCOME, FRAME_READY, FRAME_SETTLED } from './frames.ts';

const BAD_ORIGIN = new ErrorReply('ERR invalid origin of a proxy link');
/** Election timeouts of silence after which the other node is taken for dead. */
const SILENT_ELECTIONS = 3;
/** Milliseconds for which a closed link is remembered: its commands may still end. */
const KEPT_AFTER_CLOSE = 60_000;

interface Inbound {
  readonly link: ProxyServer;
  readonly term: Term;
  /** The entry that follows all commands of its earlier connections. */
  readonly fence: LogIndex;
  /** Whether this node still answers for the group that the link has asked for. */
  readonly isAllowed: () => boolean;
  heardAt: number;
  /** The other node has been sent the replies of all entries up to here. */
  settled: LogIndex;
}

/** On a leader: the links over which nodes of any group proxy commands for this group's slots. */
export class InboundLinks {
  readonly #host: GroupsHost;
  readonly #store: SlotStore;
  readonly #changes: ChangeSender;
  readonly #links: Map<NodeId, Inbound> = new Map();
  /** Those that have not been told the outcomes yet. */
  readonly #opening: Set<Inbound> = new Set();

  constructor(host: GroupsHost, store: SlotStore, changes: ChangeSender) {
    this.#changes = changes;
    this.#host = host;
    this.#store = store;
    host.events.turnEnded.add((replica) => {
      if (this.#opening.size > 0) for (const inbound of this.#opening) this.#open(replica, inbound);
    });
    host.events.memberTick.add((replica) => this.#tick(replica));
    host.events.leadershipChanged.add(() => this.#closeAll());
    host.events.closing.add(() => this.#closeAll());
  }

  /** RAFT.SLOTS PROXY: turns the connection into a link, which replaces the origin's earlier one. */
  accept(
    session: Session,
    nodeText: string,
    incarnationText: string,
    isAllowed: () => boolean,
  ): Reply | Deferred {
    const header = new EntryHeader();
    header.node = asNodeId(Number(nodeText));
    header.incarnation = Number(incarnationText);
    const { node, incarnation } = header;
    const connection = this.#host.clients.get(session.id);
    const isValid =
      node >>> 0 === node && node >= FIRST_FOREIGN_NODE && incarnation >>> 0 === incarnation;
    if (!isValid || connection === undefined || session.pending > 0) return BAD_ORIGIN;
    const { leader } = this.#store;
    if (leader === null || leader.space.isStuck) return LEADER_CHANGED;
    session.replies.out.raw(Buffer.from('+OK\r\n', 'latin1'));
    connection.flush(session);
    this.#host.clients.remove(connection);
    const link = this.#host.proxyLinks.open(connection.socket, node);
    link.onOtherFrame = (frame) => this.#changes.receive(link, frame);
    const fence = leader.appender.own(
      slotEntryArgs({ operation: { kind: 'fence' }, keys: Buffer.alloc(0) }),
      header,
    );
    leader.turns.request();
    const inbound = {
      link,
      term: leader.raft.term,
      fence,
      isAllowed,
      heardAt: this.#host.now(),
      settled: fence,
    };
    this.#links.set(node, inbound);
    this.#opening.add(inbound);
    connection.upgrade({
      data: (chunk) => {
        inbound.heardAt = this.#host.now();
        const mark = this.#host.world.meter?.begin();
        link.data(chunk);
        this.#host.world.meter?.end('replication', mark);
      },
      drained: () => link.drained(),
      closed: () => link.closed(),
    });
    return DEFERRED;
  }

  /** Commands that were blocked over an earlier connection must have ended first. */
  #open({ applied, waiters, outcomes }: Replica, inbound: Inbound): void {
    const { link, term, fence } = inbound;
    if (link.isClosed) this.#opening.delete(inbound);
    if (link.isClosed || applied < fence) return;
    for (const { origin } of waiters.all()) if (origin?.node === link.from) return;
    this.#opening.delete(inbound);
    const history = outcomes.of(link.from);
    for (const [, sequence, reply] of history?.outcomes ?? []) {
      link.writer.head(FRAME_OUTCOME, [sequence], reply?.length ?? 0);
      if (reply !== null) link.writer.add(reply);
    }
    link.writer.head(FRAME_READY, [term, applied, history?.droppedUpTo ?? applied], 0);
    link.flush();
  }

  #tick({ settings, applied }: Replica): void {
    const now = this.#host.now();
    for (const [node, inbound] of this.#links) {
      const { link, heardAt } = inbound;
      if (link.isClosed) {
        if (now - heardAt < KEPT_AFTER_CLOSE) continue;
        this.#links.delete(node);
        this.#host.proxyLinks.forget(node);
      } else if (now - heardAt > SILENT_ELECTIONS * settings.raftElectionTimeout) link.close();
      else if (!inbound.isAllowed()) link.close();
      else if (!this.#opening.has(inbound)) {
        // That asks each of the link's clients, of which thousands may be idle.
        if (inbound.settled < applied)
          inbound.settled = maxIndex(inbound.settled, link.answeredUpTo);
        link.writer.head(FRAME_SETTLED, [inbound.settled], 0);
        link.flush();
      }
    }
  }

  #closeAll(): void {
    for (const { link } of this.#links.values()) {
      link.flush();
      link.close();
    }
  }
}
