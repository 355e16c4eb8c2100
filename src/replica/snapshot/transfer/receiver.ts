import type { LogIndex, NodeId, Term } from '../../../base/ids.ts';
import type { Socket, Timer, World } from '../../../world/world.ts';
import type { PeerHello } from '../../links/handshake.ts';
import type { SnapshotMeta, StoredMeta } from '../store/meta.ts';
import { withGeneration } from '../store/record.ts';
import type { Offer, Refusal, TransferMessage } from './frames.ts';
import { InboundLink, type LinkOwner } from './inbound-link.ts';
import { type IncomingDisk, IncomingSnapshot } from './incoming.ts';

export type OfferVerdict = 'needed' | 'known' | 'stale' | 'busy' | 'outdated';

/** What the replica does with snapshots from other nodes. */
export interface SnapshotTarget {
  /**
   * Whether a snapshot would help. `known`, `stale`: this node has everything up to it, or will get
   * it without. `busy`: it cannot be accepted now. `outdated`: its sender no longer leads.
   * `bytes`: the disk space that it is likely to take.
   */
  offer(meta: SnapshotMeta, term: Term, from: NodeId, bytes: number): OfferVerdict;
  /**
   * Replaces state and log with a snapshot whose records are all durable. If that fails, it is
   * tried again when the sender asks, without sending anything twice.
   */
  install(stored: StoredMeta, done: (error: Error | null) => void): void;
  /** The snapshot store gave an error, and must be reopened before a snapshot can be received. */
  failed(error: Error): void;
}

export interface ReceiverSetup {
  readonly world: World;
  readonly disk: IncomingDisk;
  readonly target: SnapshotTarget;
  readonly log: (text: string) => void;
}

/** Milliseconds between signs of life from a node that prepares for a snapshot or installs it. */
const ALIVE_MS = 2000;
/** With more bytes than this not yet durable, nothing more is read from the link. */
const MAX_UNWRITTEN_BYTES: number = 4 * 1024 * 1024;

/**
 * Receives snapshots from other nodes: one at a time, and that of the highest term if there are
 * more.
 */
export class SnapshotReceiver implements LinkOwner {
  readonly #setup: ReceiverSetup;
  readonly #incoming: IncomingSnapshot;
  readonly #links: Set<InboundLink> = new Set();
  /** The link on which a snapshot is arriving. */
  #active: InboundLink | null = null;
  #isInstalling = false;
  #alive: Timer | null = null;
  /** Since the process started. */
  readonly stats: { chunks: number; bytes: number; installed: number } = {
    chunks: 0,
    bytes: 0,
    installed: 0,
  };

  constructor(setup: ReceiverSetup) {
    this.#setup = setup;
    this.#incoming = new IncomingSnapshot(setup.disk, (error) => this.#storeFailed(error));
  }

  /** The snapshot being received; null: none is. `bytes`: of its records that are here. */
  get progress(): {
    readonly from: NodeId;
    readonly index: LogIndex;
    readonly bytes: number;
    readonly total: number;
  } | null {
    const { stored, bytes } = this.#incoming;
    if (this.#active === null || stored === null) return null;
    const { index, facts } = stored.meta;
    return { from: this.#active.from, index, bytes, total: facts.totals.bytes };
  }

  /** Accepts a connection on which another node sends a snapshot; its events go to the result. */
  accept(hello: PeerHello, socket: Socket): InboundLink {
    // A node opens a new link only after it has given up the old one.
    for (const old of this.#links) if (old.from === hello.from) old.close();
    const link = new InboundLink(hello, socket, this);
    this.#links.add(link);
    return link;
  }

  note(text: string): void {
    this.#setup.log(text);
  }

  /** Returns why a message makes no sense on this link now, or null. */
  handle(link: InboundLink, message: TransferMessage): string | null {
    switch (message.kind) {
      case 'offer':
        return this.#offered(link, message);
      case 'chunk':
        if (link.phase !== 'receiving' || message.number !== link.received + 1) {
          return 'chunk out of order';
        }
        return this.#take(link, message);
      case 'end':
        if (link.phase !== 'receiving' || message.number !== link.received)
          return 'chunks are missing';
        link.phase = 'ending';
        if (link.durable === link.received) this.#complete(link);
        return null;
      default:
        return `an unexpected '${message.kind}'`;
    }
  }

  #offered(link: InboundLink, { term, stored: offered, diskBytes }: Offer): string | null {
    if (link.phase !== 'idle') return 'a second offer during a transfer';
    if (offered.meta.clusterId !== link.clusterId) return 'a snapshot of another cluster';
    link.term = term;
    link.offered = offered;
    const active = this.#active;
    if (active !== null && active.term > term) {
      this.#refuse(link, 'outdated');
    } else if (this.#isWanted(link, offered, diskBytes)) {
      if (active !== null) active.close();
      this.#prepare(link, offered);
    }
    return null;
  }

  /** Whether an offer is accepted; answers it if not. */
  #isWanted(link: InboundLink, { meta }: StoredMeta, diskBytes: number = Infinity): boolean {
    if (this.#isInstalling || this.#incoming.isUnusable) {
      this.#refuse(link, 'busy');
      return false;
    }
    const bytes = Math.min(meta.facts.totals.bytes, diskBytes);
    const verdict = this.#setup.target.offer(meta, link.term, link.from, bytes);
    if (verdict === 'needed') return true;
    if (verdict === 'busy' || verdict === 'outdated') {
      this.#refuse(link, verdict);
    } else {
      if (this.#active === null || this.#active === link) this.#incoming.discard();
      this.#finish(link, { kind: 'done', index: meta.index });
    }
    return false;
  }

  #refuse(link: InboundLink, reason: Refusal): void {
    this.#finish(link, { kind: 'refused', reason });
  }

  /** Answers; then another offer may come. */
  #finish(link: InboundLink, answer: TransferMessage): void {
    link.phase = 'idle';
    link.offered = null;
    if (this.#active === link) this.#activate(null);
    link.send(answer);
  }

  #activate(link: InboundLink | null): void {
    this.#active = link;
    this.#alive?.cancel();
    this.#alive =
      link === null ? null : this.#setup.world.timers.after(ALIVE_MS, () => this.#sign(link));
  }

  #sign(link: InboundLink): void {
    this.#activate(link);
    const isAtWork = link.phase === 'preparing' || link.phase === 'installing';
    // Requests to a store that was closed meanwhile are never answered.
    if (link.phase !== 'installing' && this.#incoming.isOrphaned) link.close();
    else if (isAtWork) link.send({ kind: 'ack', number: link.durable });
  }

  #prepare(link: InboundLink, { meta, generation }: StoredMeta): void {
    this.#activate(link);
    link.phase = 'preparing';
    link.received = 0;
    link.durable = 0;
    this.#incoming.prepare(meta, (after) => {
      if (link !== this.#active || link.phase !== 'preparing') return;
      link.phase = 'receiving';
      const { bytes } = this.#incoming;
      const what = after === null ? 'started' : `resumed after ${bytes} bytes`;
      this.note(`Receiving the snapshot of entry ${meta.index} from node ${link.from}: ${what}`);
      const key = after === null ? null : withGeneration(after, generation);
      link.send({ kind: 'want', after: key, bytes });
    });
  }

  #take(
    link: InboundLink,
    { number, entries }: TransferMessage & { kind: 'chunk' },
  ): string | null {
    link.received = number;
    const problem = this.#incoming.append(entries, () => this.#written(link, number));
    if (problem !== null) return problem;
    this.stats.chunks++;
    for (const { value } of entries) this.stats.bytes += value.length;
    link.hold(this.#incoming.unwrittenBytes > MAX_UNWRITTEN_BYTES);
    return null;
  }

  #written(link: InboundLink, number: number): void {
    if (link !== this.#active || link.isClosed) return;
    link.durable = number;
    link.send({ kind: 'ack', number });
    if (link.phase === 'ending' && number === link.received) this.#complete(link);
    else link.hold(this.#incoming.unwrittenBytes > MAX_UNWRITTEN_BYTES);
  }

  /** Everything has arrived and is durable. */
  #complete(link: InboundLink): void {
    const problem = this.#incoming.check();
    const { stored } = this.#incoming;
    if (problem !== null || stored === null) {
      this.note(`Rejected the snapshot from node ${link.from}: ${problem}`);
      this.#incoming.discard();
      this.#refuse(link, 'incomplete');
    } else if (this.#isWanted(link, stored)) {
      this.#install(link, stored);
    }
  }

  #install(link: InboundLink, stored: StoredMeta): void {
    link.phase = 'installing';
    this.#isInstalling = true;
    this.#setup.target.install(stored, (error) => {
      this.#isInstalling = false;
      const { index } = stored.meta;
      if (error !== null) {
        this.note(`the snapshot of entry ${index} cannot be installed yet: ${error.message}`);
        this.#refuse(link, 'busy');
        return;
      }
      this.stats.installed++;
      this.#incoming.forget();
      this.#finish(link, { kind: 'done', index });
    });
  }

  #storeFailed(error: Error): void {
    this.note(`the snapshot store failed: ${error.message}`);
    this.#active?.close();
    this.#setup.target.failed(error);
  }

  linkClosed(link: InboundLink): void {
    this.#links.delete(link);
    if (this.#active === link) this.#activate(null);
  }

  /** Closes all links, before the store is closed. What has arrived is kept for the next time. */
  close(): void {
    for (const link of this.#links) link.close();
    this.#incoming.forget();
  }
}
