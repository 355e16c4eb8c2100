import { FIRST_LEVEL } from '../../base/feature-level.ts';
import { asLogIndex, type LogIndex, NO_INDEX, type NodeId } from '../../base/ids.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import { sampleChecksum } from '../../keyspace/sample-checksum.ts';
import { dataVoterIds } from '../../raft/configuration.ts';
import type { Raft } from '../../raft/raft.ts';
import { FRAME_CHECKSUM, numbersFrame, readNumbers } from '../links/frame.ts';
import type { Peers } from '../links/peers.ts';
import type { LogClock } from '../log-clock.ts';
import type { ReplicaEvents } from '../replica-setup.ts';
import type { Snapshots } from '../snapshot/snapshots.ts';
import { Comparisons, roundOf, type Sample } from './comparisons.ts';
import type { Repair } from './repair.ts';

/** A node with a backlog passes many rounds a second, and sampling each would slow it down. */
const MIN_SAMPLE_GAP_MS = 50;
/** Milliseconds that missing voters have to settle a difference before it is reported. */
const DISPUTE_TIMEOUT = 5000;

interface DetectorSetup {
  readonly raft: Raft;
  readonly keyspace: Keyspace;
  readonly clock: LogClock;
  readonly peers: Peers;
  readonly snapshots: Snapshots;
  readonly repair: Repair;
  readonly events: Pick<ReplicaEvents, 'warning'>;
}

interface Dispute {
  readonly sample: Sample;
  readonly others: readonly NodeId[];
  readonly since: number;
}

/**
 * Detects that this node's dataset differs from the majority's. Every node samples its dataset after
 * the first entry of each second, or once a second while no entry comes, and sends the checksum to its
 * peers. The log decides these points, so they match without entries of their own.
 */
export class DivergenceDetector {
  readonly #setup: DetectorSetup;
  readonly #comparisons: Comparisons;
  #round = 0;
  /** The applied index when `#round` began. */
  #roundIndex: LogIndex = NO_INDEX;
  #sampledAt: number = Number.NEGATIVE_INFINITY;
  #dispute: Dispute | null = null;
  #isDisputed = false;
  /** A majority has another checksum. That may turn out during an entry, so {@link turn} acts on it later. */
  #outvoted: { readonly index: LogIndex; readonly majority: readonly NodeId[] } | null = null;
  /** The last index at which a majority had this node's checksum. */
  verifiedIndex: LogIndex = NO_INDEX;

  constructor(setup: DetectorSetup) {
    this.#setup = setup;
    this.#comparisons = new Comparisons(setup.raft.self);
  }

  get status(): 'ok' | 'unchecked' | 'disputed' | 'diverged' {
    if (this.#setup.repair.isUnderWay) return 'diverged';
    if (this.#isDisputed) return 'disputed';
    return this.verifiedIndex === NO_INDEX ? 'unchecked' : 'ok';
  }

  /** The entry at `index` is applied, and is the first of its round. */
  roundBegan(index: LogIndex): void {
    const { raft, keyspace } = this.#setup;
    if (raft.now < this.#sampledAt + MIN_SAMPLE_GAP_MS) return;
    this.#sampledAt = raft.now;
    this.#sample(index, roundOf(keyspace.clock));
  }

  /** Compares a peer's sample with the others. Returns false if the frame is malformed. */
  heard(from: NodeId, header: Buffer): boolean {
    const [index, round, checksum] = readNumbers(header);
    if (index === undefined || round === undefined || checksum === undefined) return false;
    this.#compare(from, { index: asLogIndex(index), round, checksum });
    return true;
  }

  /** Starts a repair, reports a dispute that has lasted, and takes the samples of a node without writes. */
  turn(now: number, applied: LogIndex): void {
    const { clock, snapshots, repair } = this.#setup;
    if (snapshots.isLoading || snapshots.isInstalling) return;
    if (this.#outvoted !== null) {
      repair.begin(this.#outvoted.index, this.#outvoted.majority);
      this.reset();
      return;
    }
    if (this.#dispute !== null && now > this.#dispute.since + DISPUTE_TIMEOUT) {
      this.#report(this.#dispute);
    }
    const round = roundOf(clock.read());
    if (round === this.#round) return;
    if (applied === this.#roundIndex) this.#sample(applied, round);
    this.#round = round;
    this.#roundIndex = applied;
  }

  /** Forgets all findings, because the dataset is being replaced. */
  reset(): void {
    this.#comparisons.clear();
    this.#outvoted = null;
    this.#dispute = null;
    this.#isDisputed = false;
    this.verifiedIndex = NO_INDEX;
  }

  #sample(index: LogIndex, round: number): void {
    const { raft, keyspace, peers } = this.#setup;
    if (keyspace.level === FIRST_LEVEL || raft.configuration.members.length < 2) return;
    const checksum = sampleChecksum(keyspace, round);
    const frame = numbersFrame(FRAME_CHECKSUM, [index, round, checksum]);
    for (const link of peers.all()) if (!raft.isWitness(link.id)) link.send([frame]);
    this.#compare(raft.self, { index, round, checksum });
  }

  #compare(from: NodeId, sample: Sample): void {
    const { configuration, now } = this.#setup.raft;
    const verdict = this.#comparisons.add(from, sample, dataVoterIds(configuration));
    if (verdict.kind === 'diverged') {
      this.#outvoted = { index: sample.index, majority: verdict.majority };
    } else if (verdict.kind === 'disputed') {
      this.#dispute ??= { sample, others: verdict.others, since: now };
    } else if (verdict.kind === 'agrees') {
      this.verifiedIndex = sample.index;
      this.#isDisputed = false;
      if (this.#dispute?.sample.round === sample.round) this.#dispute = null;
    }
  }

  #report({ sample, others }: Dispute): void {
    this.#dispute = null;
    if (this.#isDisputed) return;
    this.#isDisputed = true;
    this.#setup.events.warning(
      `Checksum mismatch at entry ${sample.index} with node ${others.join(', ')}, and no majority ` +
        'agrees: this node keeps serving. Start any stopped voter, or replace the nodes whose data is wrong',
    );
  }
}
