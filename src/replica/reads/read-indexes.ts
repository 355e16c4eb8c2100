import { FOURTH_LEVEL } from '../../base/feature-level.ts';
import {
  asLogIndex,
  type LogIndex,
  maxIndex,
  NO_INDEX,
  type NodeId,
  type Term,
} from '../../base/ids.ts';
import { Queue } from '../../base/queue.ts';
import type { Raft } from '../../raft/raft.ts';
import {
  FRAME_READ_INDEX,
  FRAME_READ_INDEX_REQUEST,
  numbersFrame,
  readNumbers,
} from '../links/frame.ts';
import type { Peers } from '../links/peers.ts';
import type { ReplicaSettings } from '../replica-setup.ts';
import { Freshness, type Instant } from './freshness.ts';
import type { Lease } from './lease.ts';

/** Requests that a leader keeps while it has no quorum, and answers that a lagging follower keeps. */
const MAX_READ_INDEXES = 4096;
/** Of the election timeout: after this a request counts as lost. */
const RETRY_FRACTION = 0.25;
/** A follower lags if it still lacks an entry this many ms after the read index that names it. */
const MAX_ENTRY_DELAY = 10;
/** Added to the incarnation, which has 32 bits, in the probes of {@link Freshness} and their answers. */
const PROBE: number = 2 ** 32;

interface ReadIndexesSetup {
  readonly raft: Raft;
  readonly peers: Peers;
  readonly lease: Lease;
  readonly settings: Pick<ReplicaSettings, 'raftQuorumReads' | 'raftElectionTimeout'>;
  /** Tells this process's requests from those of an earlier one, whose answers may still arrive. */
  readonly incarnation: number;
}

interface Answer {
  readonly sequence: number;
  readonly index: LogIndex;
  /** By then the entry should be here. */
  readonly dueAt: number;
}

interface Request {
  readonly from: NodeId;
  readonly incarnation: number;
  readonly sequence: number;
  readonly term: Term;
  readonly barrier: number;
  readonly index: LogIndex;
}

/**
 * Read indexes for followers (section 6.4 of the Raft dissertation). The leader notes its commit index,
 * confirms that it still leads, and answers. A follower that has applied that far has every write that was
 * acknowledged before it asked.
 */
export class ReadIndexes {
  readonly freshness: Freshness = new Freshness();
  readonly #setup: ReadIndexesSetup;
  /** On the leader, until their barriers are confirmed. */
  readonly #requests: Queue<Request> = new Queue();
  /** On a follower, until their indexes are applied. */
  readonly #answers: Queue<Answer> = new Queue();
  #wanted = 0;
  #sent = 0;
  #sentAt = 0;
  #sentTo: Term | null = null;
  #answered = 0;
  #progressAt = 0;
  /** Entries arrive late, so the leader answers reads sooner. Requests go on until that is over. */
  #isLagging = false;
  /** The last request whose index has been applied, and the highest such index. */
  #reached = 0;
  #reachedIndex: LogIndex = NO_INDEX;

  constructor(setup: ReadIndexesSetup) {
    this.#setup = setup;
  }

  /** For a read that arrives now: the request that it must wait for, which has not been sent yet. */
  request(now: number): number {
    if (this.#reached >= this.#wanted) this.#progressAt = now;
    this.#wanted = this.#sent + 1;
    return this.#wanted;
  }

  /** Whether the reads of a request may run. `applied` falls when a repair loads an older snapshot. */
  allows(request: number, applied: LogIndex): boolean {
    return this.#reached >= request && applied >= this.#reachedIndex;
  }

  /** Whether reads should go to the leader: this node lags, or they have waited for an election timeout. */
  get isStalled(): boolean {
    if (this.#isLagging) return true;
    const { raft, settings } = this.#setup;
    return (
      this.#reached < this.#wanted && raft.now > this.#progressAt + settings.raftElectionTimeout
    );
  }

  /** When this node will count as lagging, unless entries arrive. */
  get deadline(): number {
    const { first } = this.#answers;
    const isMissing = first !== undefined && first.index > this.#setup.raft.last;
    return isMissing && !this.#isLagging ? first.dueAt : Number.POSITIVE_INFINITY;
  }

  /** False if the frame is malformed. */
  requested(from: NodeId, header: Buffer): boolean {
    const [incarnation, sequence, term] = readNumbers(header);
    if (incarnation === undefined || sequence === undefined) return false;
    const { raft, lease, settings } = this.#setup;
    if (raft.role !== 'leader' || this.#requests.length >= MAX_READ_INDEXES) return true;
    const how = incarnation >= PROBE ? 'yes' : settings.raftQuorumReads;
    const isConfirmed =
      how === 'no' ||
      (term === raft.term && raft.isConfirmedBy(from, raft.term)) ||
      (how === 'lease' && lease.isHeld);
    const barrier = isConfirmed ? 0 : raft.readIndex();
    // A new leader knows what is committed only with the first entry of its term.
    const index = maxIndex(raft.commit, raft.leadershipStart);
    const request = { from, incarnation, sequence, term: raft.term, barrier, index };
    if (isConfirmed) this.#answer(request);
    else this.#requests.push(request);
    return true;
  }

  /** False if the frame is malformed. */
  answered(header: Buffer): boolean {
    const [incarnation, sequence, index] = readNumbers(header);
    if (sequence === undefined || index === undefined) return false;
    if (incarnation === this.#setup.incarnation + PROBE)
      this.freshness.answered(sequence, asLogIndex(index));
    if (incarnation !== this.#setup.incarnation || sequence <= this.#answered) return true;
    this.#answered = sequence;
    if (this.#answers.length >= MAX_READ_INDEXES) this.#answers.shift();
    const dueAt = this.#setup.raft.now + MAX_ENTRY_DELAY;
    this.#answers.push({ sequence, index: asLogIndex(index), dueAt });
    return true;
  }

  /** Sends a probe if one is due. An older leader might answer it without asking a majority. */
  probe(now: Instant, bound: number): void {
    const { raft, peers, incarnation } = this.#setup;
    const link = peers.link(raft.leader);
    if (link?.connected !== true || link.level < FOURTH_LEVEL) return;
    const sequence = this.freshness.probe(now, bound);
    if (sequence === null) return;
    link.send([numbersFrame(FRAME_READ_INDEX_REQUEST, [incarnation + PROBE, sequence, raft.term])]);
    link.flush();
  }

  /** Called in each turn, before its messages leave. */
  send(): void {
    if (this.#requests.length > 0) this.#answerConfirmed();
    if (this.#reached < this.#wanted) this.#setup.raft.awaitCommits();
    if (this.#answered < this.#wanted) this.#ask();
  }

  /** Everything up to `index` is applied, and can be read. */
  applied(index: LogIndex): void {
    const answers = this.#answers;
    if (answers.length === 0) return;
    const { now } = this.#setup.raft;
    for (; answers.first !== undefined && answers.first.index <= index; answers.shift()) {
      this.#reached = answers.first.sequence;
      this.#reachedIndex = maxIndex(this.#reachedIndex, answers.first.index);
      this.#progressAt = now;
      if (now < answers.first.dueAt) this.#isLagging = false;
    }
    if (now >= this.deadline) this.#isLagging = true;
    if (this.#isLagging && this.#reached >= this.#wanted) this.request(now);
  }

  #answerConfirmed(): void {
    const { raft } = this.#setup;
    const requests = this.#requests;
    for (; requests.first !== undefined; requests.shift()) {
      const { term, barrier } = requests.first;
      // A barrier of a lost leadership proves nothing.
      if (raft.role !== 'leader' || term !== raft.term) continue;
      if (barrier > raft.readConfirmed) return;
      this.#answer(requests.first);
    }
  }

  #answer({ from, incarnation, sequence, index }: Request): void {
    const { peers } = this.#setup;
    const link = peers.link(from);
    if (link === undefined) return;
    const frame = [numbersFrame(FRAME_READ_INDEX, [incarnation, sequence, index])];
    link.send(frame);
    peers.priority.bypass(link)?.send(frame);
  }

  /** The reads of a turn share a request. Its answer also serves for all earlier ones. */
  #ask(): void {
    const { raft, peers, settings, incarnation } = this.#setup;
    const isInFlight =
      this.#wanted <= this.#sent &&
      this.#sentTo === raft.term &&
      raft.now < this.#sentAt + settings.raftElectionTimeout * RETRY_FRACTION;
    const link = peers.link(raft.leader);
    if (isInFlight || link?.connected !== true) return;
    this.#sentAt = raft.now;
    this.#sentTo = raft.term;
    link.send([numbersFrame(FRAME_READ_INDEX_REQUEST, [incarnation, ++this.#sent, raft.term])]);
  }
}
