import { SECOND_LEVEL } from '../../../base/feature-level.ts';
import type { LogIndex } from '../../../base/ids.ts';
import type { Member } from '../../../raft/configuration.ts';
import type { BackgroundTask, Slice } from '../../../world/background/budget.ts';
import type { SnapshotEntry } from '../../../world/snapshot-store.ts';
import type { Timer } from '../../../world/world.ts';
import type { Frame } from '../../links/frame.ts';
import type { LinkEvents, PeerLink } from '../../links/peer-link.ts';
import { isSameSnapshot } from '../store/meta-identity.ts';
import { RECORD_KEY_BYTES } from '../store/record.ts';
import {
  chunkBytes,
  decodeTransfer,
  encodeTransfer,
  type Offer,
  type TransferMessage,
} from './frames.ts';
import { OutgoingSnapshot } from './outgoing.ts';
import { MAX_CHUNK_BYTES, SendWindow } from './send-window.ts';
import {
  BUSY_RETRY_MS,
  GIVE_UP_MS,
  type SenderSetup,
  type SenderStats,
  SILENCE_MS,
  type TransferProgress,
} from './sender-setup.ts';

/** With more bytes than this buffered in the socket, nothing is added until a chunk is acknowledged. */
const MAX_BUFFERED_BYTES: number = 256 * 1024;
/** Milliseconds between checks of these timeouts. */
const WATCH_MS = 500;
/**
 * A node that has more than this share of an older snapshot gets the rest of it; with less, it gets
 * the newest.
 */
const WORTH_FINISHING = 0.5;

/**
 * `linking`: there is no link. `offered`: the node must answer. `busy`: it will be asked again.
 * `sending`: chunks are in flight. `ending`: all are sent, and the node installs the snapshot.
 */
type Phase = 'linking' | 'offered' | 'busy' | 'sending' | 'ending' | 'over';

/**
 * Sends one node a snapshot, over a link of its own that is reopened when it breaks. Ends once:
 * `ended` gets the index up to which the node now has everything; 0: sending failed.
 */
export class SnapshotSender {
  readonly member: Member;
  readonly #setup: SenderSetup;
  readonly #stats: SenderStats;
  readonly #ended: (index: number) => void;
  readonly #link: PeerLink;
  #watch: Timer | null = null;
  #phase: Phase = 'linking';
  #snapshot: OutgoingSnapshot | null = null;
  /** Approximate bytes of `#snapshot` that are known to be durable there. */
  #acknowledgedBytes = 0;
  /** The most bytes that the node ever said it had, of any snapshot. */
  #mostBytes = -1;
  readonly #window = new SendWindow();
  #isReading = false;
  readonly #task: BackgroundTask = {
    name: 'snapshot-send',
    pace: () => 'prompt',
    run: (slice) => this.#sendSome(slice),
  };
  #lastProgress: number;
  #lastSign: number;

  constructor(
    member: Member,
    setup: SenderSetup & {
      readonly stats: SenderStats;
      readonly ended: (index: number) => void;
    },
  ) {
    this.member = member;
    this.#setup = setup;
    this.#stats = setup.stats;
    this.#ended = setup.ended;
    this.#lastProgress = this.#now;
    this.#lastSign = this.#now;
    this.#link = setup.links(member, this.#linkEvents());
    this.#armWatch();
  }

  /** Index of the snapshot being sent; null: none has been chosen yet. */
  get index(): LogIndex | null {
    return this.#snapshot?.stored.meta.index ?? null;
  }

  /** Null: no snapshot has been chosen yet. */
  get progress(): TransferProgress | null {
    if (this.#snapshot === null) return null;
    const { index, facts } = this.#snapshot.stored.meta;
    const total = facts.totals.bytes + facts.totals.records * RECORD_KEY_BYTES;
    return { index, bytes: this.#acknowledgedBytes, total };
  }

  get #now(): number {
    return this.#setup.world.clock.monotonic();
  }

  #linkEvents(): LinkEvents {
    const { log } = this.#setup;
    return {
      up: () => this.#offer(),
      down: () => {
        if (this.#phase !== 'over') this.#phase = 'linking';
      },
      frame: (link, frame) => {
        // Frames that a dropped link still holds no longer matter.
        if (this.#phase !== 'over' && link.connected) this.#receive(frame);
      },
      refusedAsRemoved: () => this.#finish(0),
      log,
      refused: log,
    };
  }

  #armWatch(): void {
    this.#watch = this.#setup.world.timers.after(WATCH_MS, () => {
      this.#armWatch();
      this.#look();
    });
  }

  #look(): void {
    const now = this.#now;
    const isOwed = this.#phase === 'offered' || this.#phase === 'ending' || !this.#window.isEmpty;
    if (now - this.#lastProgress >= GIVE_UP_MS) {
      this.#setup.log(`Snapshot transfer to node ${this.member.id} aborted: no progress`);
      this.#finish(0);
    } else if (this.#link.connected && isOwed && now - this.#lastSign >= SILENCE_MS) {
      this.#link.renew('no answer');
    } else if (this.#phase === 'busy' && now - this.#lastSign >= BUSY_RETRY_MS) {
      this.#offer();
    } else if (this.#phase === 'sending' && this.#isSnapshotGone()) {
      this.#link.renew('the snapshot store was reopened');
    }
  }

  #send(message: TransferMessage): void {
    this.#link.send(encodeTransfer(message));
    this.#link.flush();
  }

  #offer(): void {
    if (this.#phase === 'over') return;
    const snapshot = this.#choose();
    if (snapshot === null) {
      this.#finish(0);
      return;
    }
    this.#phase = 'offered';
    this.#window.reset();
    this.#isReading = false;
    this.#lastSign = this.#now;
    const offer: Offer = { kind: 'offer', term: this.#setup.term(), stored: snapshot.stored };
    const diskBytes = this.#link.level > SECOND_LEVEL ? snapshot.store.size({ isFresh: true }) : 0;
    this.#send(diskBytes > 0 ? { ...offer, diskBytes } : offer);
  }

  /**
   * The snapshot sent so far, unless there is a newer one and the node has too little of the old
   * one.
   */
  #choose(): OutgoingSnapshot | null {
    const snapshot = this.#snapshot;
    const source = this.#setup.source();
    if (source === null) return null;
    const isSame = snapshot !== null && isSameSnapshot(snapshot.stored.meta, source.stored.meta);
    if (snapshot !== null && !this.#isSnapshotGone()) {
      const enough = snapshot.stored.meta.facts.totals.bytes * WORTH_FINISHING;
      // What the node has received may be what fills its disk, and then only a smaller one can help it.
      const isInTheWay =
        this.#phase === 'busy' && source.stored.meta.facts.totals.bytes < this.#acknowledgedBytes;
      if (isSame || (this.#acknowledgedBytes > enough && !isInTheWay)) return snapshot;
    }
    this.#acknowledgedBytes = 0;
    snapshot?.close();
    this.#snapshot = new OutgoingSnapshot(source);
    return this.#snapshot;
  }

  /** The store from which the snapshot was being read is closed. */
  #isSnapshotGone(): boolean {
    return this.#snapshot?.store !== this.#setup.source()?.store;
  }

  #receive(frame: Frame): void {
    const message = decodeTransfer(frame);
    this.#lastSign = this.#now;
    if (message === null || !this.#answer(message)) this.#link.renew('invalid reply');
  }

  /** False if the message does not answer anything that was sent. */
  #answer(message: TransferMessage): boolean {
    const phase = this.#phase;
    const isOpen = phase === 'offered' || phase === 'ending';
    switch (message.kind) {
      case 'want':
        return phase === 'offered' && this.#wanted(message.after, message.bytes);
      case 'ack':
        return this.#durable(message.number);
      case 'done':
        if (!isOpen || message.index !== this.index) return false;
        this.#finish(message.index);
        return true;
      case 'refused':
        if (!isOpen) return false;
        this.#refused(message.reason);
        return true;
      default:
        return false;
    }
  }

  #wanted(after: Buffer | null, bytes: number): boolean {
    const { raftSnapshotReqMaxSize } = this.#setup.settings;
    const maxBytes = Math.min(raftSnapshotReqMaxSize, MAX_CHUNK_BYTES);
    if (this.#snapshot?.seek(after, maxBytes) !== true) return false;
    // Asking for the same part again and again is no progress.
    if (bytes > this.#mostBytes) this.#progressed();
    this.#mostBytes = Math.max(this.#mostBytes, bytes);
    this.#acknowledgedBytes = bytes;
    this.#phase = 'sending';
    this.#pump();
    return true;
  }

  #durable(number: number): boolean {
    // Preparing for a snapshot, or installing it, may take any time.
    if (this.#phase === 'offered') return number === 0 && this.#progressed();
    const { sent, acknowledged } = this.#window;
    if (number < acknowledged || number > sent) return false;
    if (number === acknowledged) return this.#phase === 'ending' ? this.#progressed() : true;
    this.#acknowledgedBytes += this.#window.acknowledge(number);
    this.#progressed();
    this.#pump();
    return true;
  }

  #progressed(): true {
    this.#lastProgress = this.#now;
    return true;
  }

  #refused(reason: 'busy' | 'outdated' | 'incomplete'): void {
    if (reason === 'busy') {
      this.#progressed();
      this.#phase = 'busy';
      // By then there may be a newer one, and the log need not be kept for this one meanwhile.
      if (this.#acknowledgedBytes === 0) this.#dropSnapshot();
      return;
    }
    this.#setup.log(`node ${this.member.id} declined the snapshot: ${reason}`);
    this.#finish(0);
  }

  #mayRead(): boolean {
    if (this.#phase !== 'sending' || this.#isReading || this.#snapshot === null) return false;
    const { raftSnapshotReqMaxCount } = this.#setup.settings;
    if (!this.#window.hasRoom(raftSnapshotReqMaxCount)) return false;
    // An acknowledgement will come, and then this is checked again.
    if (!this.#window.isEmpty && this.#link.buffered > MAX_BUFFERED_BYTES) return false;
    return !this.#isSnapshotGone();
  }

  #pump(): void {
    if (this.#mayRead()) this.#setup.world.background.runSoon(this.#task);
  }

  /** Sends what the window allows, one read of the store at a time. Returns whether it allows more. */
  #sendSome(slice: Slice): boolean {
    while (this.#mayRead() && !slice.isOver()) {
      const snapshot = this.#snapshot;
      this.#isReading = true;
      snapshot?.next((error, entries) => {
        if (snapshot !== this.#snapshot || this.#phase !== 'sending') return;
        this.#isReading = false;
        if (error === null) {
          this.#sendChunk(snapshot, entries);
          this.#pump();
        } else {
          this.#setup.log(
            `the snapshot for node ${this.member.id} cannot be read: ${error.message}`,
          );
          this.#finish(0);
        }
      });
    }
    return this.#mayRead();
  }

  #sendChunk(snapshot: OutgoingSnapshot, entries: readonly SnapshotEntry[]): void {
    if (this.#window.isEmpty) this.#lastSign = this.#now;
    if (entries.length > 0) {
      let bytes = 0;
      for (const entry of entries) bytes += chunkBytes(entry);
      this.#stats.chunks++;
      this.#stats.bytes += bytes;
      this.#send({ kind: 'chunk', number: this.#window.add(bytes), entries });
    }
    if (!snapshot.isAtEnd) return;
    this.#phase = 'ending';
    this.#send({ kind: 'end', number: this.#window.sent });
  }

  #dropSnapshot(): void {
    this.#snapshot?.close();
    this.#snapshot = null;
  }

  #finish(index: number): void {
    if (this.#phase === 'over') return;
    this.stop();
    this.#ended(index);
  }

  /** Stops without calling `ended`. */
  stop(): void {
    // On a thin link, chunks that are still buffered would delay the next snapshot.
    if (!this.#window.isEmpty) this.#link.abort();
    this.#phase = 'over';
    this.#watch?.cancel();
    this.#dropSnapshot();
    this.#link.close();
  }
}
