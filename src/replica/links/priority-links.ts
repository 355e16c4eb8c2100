import { FOURTH_LEVEL } from '../../base/feature-level.ts';
import type { NodeId } from '../../base/ids.ts';
import { LIMITS } from '../../base/limits.ts';
import type { Raft } from '../../raft/raft.ts';
import { FRAME_ALIVE } from './frame.ts';
import type { LinkEvents, PeerLink } from './peer-link.ts';

/** Frames that are never acknowledged count as a backlog for this many ms. */
const UNACKNOWLEDGED_TIME = 1000;
/** Milliseconds between the frames that show whether an idle link still works. */
const KEEPALIVE_INTERVAL = 10_000;

const ignore = (): void => {};
/** The consensus link to the same node reports whatever an operator must know. */
const NO_EVENTS: LinkEvents = {
  up: ignore,
  down: ignore,
  frame: ignore,
  refusedAsRemoved: ignore,
  log: ignore,
  refused: ignore,
};

type Open = (beside: PeerLink, events: LinkEvents) => PeerLink;

/**
 * A leader's second connection to each node. While the consensus link is backlogged, it carries copies of
 * heartbeats and read indexes, which TCP cannot move ahead of bulk data (raft/SPEC.md, R16).
 */
export class PriorityLinks {
  readonly #raft: Raft;
  readonly #open: Open;
  /** By the consensus link that each relieves. */
  readonly #links: Map<PeerLink, PeerLink> = new Map();
  #backloggedUntil = 0;
  #keepaliveAt = 0;
  #hasOutput = false;

  constructor(raft: Raft, open: Open) {
    this.#raft = raft;
    this.#open = open;
  }

  /** Called periodically: a leader keeps one beside each consensus link that is up. */
  maintain(consensus: Iterable<PeerLink>, isSilent: (link: PeerLink) => boolean): void {
    const { role, now } = this.#raft;
    for (const [main, link] of this.#links) {
      if (role === 'leader' && main.connected && !link.isOutdated && !isSilent(link)) continue;
      this.#links.delete(main);
      link.abort();
    }
    if (role !== 'leader') return;
    for (const main of consensus) {
      if (main.connected && main.level >= FOURTH_LEVEL && !this.#links.has(main))
        this.#links.set(main, this.#open(main, NO_EVENTS));
    }
    if (now < this.#keepaliveAt) return;
    this.#keepaliveAt = now + KEEPALIVE_INTERVAL;
    for (const link of this.#links.values()) link.sendFrame(FRAME_ALIVE, []);
    this.#hasOutput = true;
  }

  /** The link on which to send a copy of an urgent frame, if `main` would delay it. */
  bypass(main: PeerLink): PeerLink | undefined {
    const isBacklogged =
      main.buffered > 0 ||
      this.#raft.now < this.#backloggedUntil ||
      this.#entryBytesInFlight(main.id) >= LIMITS.backlogBytes;
    if (!isBacklogged) return undefined;
    this.#hasOutput = true;
    return this.#links.get(main);
  }

  #entryBytesInFlight(id: NodeId): number {
    const progress = this.#raft.progressOf(id);
    if (progress === undefined) return 0;
    return progress.probing ? progress.probeBytes : progress.inflightBytes;
  }

  /** These frames have gone to all nodes, and no answer will tell when they have arrived. */
  broadcast(frames: readonly Uint8Array[]): void {
    let bytes = 0;
    for (const piece of frames) bytes += piece.length;
    if (bytes >= LIMITS.backlogBytes) this.#backloggedUntil = this.#raft.now + UNACKNOWLEDGED_TIME;
  }

  flush(): void {
    if (!this.#hasOutput) return;
    this.#hasOutput = false;
    for (const link of this.#links.values()) link.flush();
  }

  close(): void {
    for (const link of this.#links.values()) link.abort();
    this.#links.clear();
  }
}
