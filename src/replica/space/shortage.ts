import { NO_NODE, type NodeId } from '../../base/ids.ts';
import { isVoter } from '../../raft/configuration.ts';
import type { Progress } from '../../raft/progress.ts';
import type { Peers } from '../links/peers.ts';
import type { ReplicaEvents, ReplicaSettings } from '../replica-setup.ts';
import { logLimit } from '../snapshot/bound/log-bound.ts';
import { Relief, type ReliefSetup } from './relief.ts';
import { SpaceReports } from './reports.ts';
import {
  type DiskState,
  isShort,
  ofMajority,
  type SpaceState,
  type Verdict,
  verdictOf,
} from './verdict.ts';

/** Milliseconds between two lines in the log: a node at the edge of its reserve crosses it often. */
const TELL_INTERVAL = 5000;
const NOBODY: readonly NodeId[] = [];

export interface ShortageSetup extends ReliefSetup {
  readonly peers: Peers;
  readonly settings: ReplicaSettings;
  readonly events: Pick<ReplicaEvents, 'notice' | 'warning'>;
}

/**
 * What a group does when members are at their disk reserve, or cannot compact a full log. If the others
 * can go on, the leader excuses these members, which then let appends wait. Otherwise it refuses writes,
 * and all members store what it still appends, so that deletions and elections commit.
 */
export class Shortage {
  readonly #setup: ShortageSetup;
  readonly reports: SpaceReports;
  readonly relief: Relief;
  #told = { news: '', at: Number.NEGATIVE_INFINITY };
  state: SpaceState = 'ample';
  /** Always `none` on a follower. */
  verdict: Verdict = 'none';
  /** A node that could take the writes which this leader refuses; 0: none. */
  successor: NodeId = NO_NODE;
  /** What the free space of a majority allows for the log, and for one entry. */
  limit: number = Number.POSITIVE_INFINITY;
  largestEntry: number = Number.POSITIVE_INFINITY;
  /** As in a `DiskBudget`: what this leader and a majority ask of a write. */
  leastGain = 0;

  constructor(setup: ShortageSetup) {
    this.#setup = setup;
    this.reports = new SpaceReports(setup.peers);
    this.relief = new Relief(setup, this.reports);
  }

  /** Called periodically. */
  look(now: number, disk: DiskState): void {
    const { raft, snapshots, settings } = this.#setup;
    const { reserve, bound } = snapshots;
    const { budget, largestEntry } = reserve;
    const { limit, leastGain } = budget;
    const state = this.#ownState(disk !== 'ok');
    this.state = state;
    this.verdict = 'none';
    this.successor = NO_NODE;
    this.limit = limit;
    this.largestEntry = largestEntry;
    this.leastGain = leastGain;
    const judges = raft.role === 'leader' && (isShort(state) || !this.reports.isEmpty);
    const excused = judges ? this.#judge() : NOBODY;
    const isExcused = isShort(state) && this.reports.of(raft.leader)?.excused.includes(raft.self);
    bound.excused = isExcused === true ? [raft.self] : excused;
    const isLimited = limit < logLimit(settings) && bound.limit < Number.POSITIVE_INFINITY;
    const hasNews = state !== 'ample' || isLimited || excused.length > 0;
    const capacity = state === 'low' ? reserve.capacity : 0;
    const report = hasNews
      ? { state, disk, limit, largestEntry, leastGain, capacity, excused }
      : null;
    this.reports.exchange(report, now);
    this.relief.look(judges ? this.#othersIn('low') : NOBODY);
    this.#tell(now);
  }

  #othersIn(state: Verdict): NodeId[] {
    const ids = this.#setup.raft.configuration.members.map(({ id }) => id);
    return ids.filter((id) => this.reports.of(id)?.state === state);
  }

  #ownState(isStuck: boolean): SpaceState {
    const { snapshots, settings } = this.#setup;
    const { level } = snapshots.reserve.budget;
    // Deletions must pass even if snapshots fail: they may be what lets the next one fit.
    if (level === 'low') return level;
    if (snapshots.checkpoints.isStalled && settings.stopWritesOnBgsaveError) return 'failing';
    return isStuck ? 'tight' : level;
  }

  /** Returns the nodes to excuse. */
  #judge(): readonly NodeId[] {
    const { raft } = this.#setup;
    const others = [...raft.progress()].filter(({ id }) => id !== raft.self);
    const voters = others.filter(({ id }) => isVoter(raft.configuration, id));
    for (const key of ['limit', 'largestEntry'] as const) {
      const values = voters.map(({ id }) => this.reports.of(id)?.[key] ?? this[key]);
      this[key] = Math.min(this[key], ofMajority([this[key], ...values]));
    }
    // Negated, since here the lower number allows more.
    const gains = voters.map(({ id }) => -(this.reports.of(id)?.leastGain ?? 0));
    this.leastGain = Math.max(this.leastGain, -ofMajority([-this.leastGain, ...gains]));
    const verdict = verdictOf([this.state, ...voters.map((voter) => this.#stateOf(voter))]);
    this.verdict = isShort(this.state) && verdict !== 'failing' ? this.state : verdict;
    if (this.verdict === 'none') return [...this.#othersIn('low'), ...this.#othersIn('failing')];
    if (this.verdict === verdict) return NOBODY;
    const able = voters.filter((voter) => {
      const state = this.#stateOf(voter);
      return state !== null && !isShort(state) && !raft.isWitness(voter.id);
    });
    this.successor = able.sort((a, b) => b.match - a.match)[0]?.id ?? NO_NODE;
    return NOBODY;
  }

  #stateOf({ id, connected, lastContact }: Progress): SpaceState | null {
    const { raft, settings } = this.#setup;
    if (!connected || raft.now - lastContact > settings.raftElectionTimeout) return null;
    return this.reports.of(id)?.state ?? 'ample';
  }

  #tell(now: number): void {
    const { events } = this.#setup;
    const ofOthers = this.verdict === 'none' ? '' : `others ${this.verdict}`;
    const news = isShort(this.state) ? this.state : ofOthers;
    if (news === this.#told.news || now < this.#told.at + TELL_INTERVAL) return;
    this.#told = { news, at: now };
    if (news === '') events.notice('Storage has room again');
    else events.warning(this.#problem());
  }

  #problem(): string {
    const { available, budget } = this.#setup.snapshots.reserve;
    if (this.state === 'low') {
      return (
        `Disk space is low: ${available} bytes are available, too few for the next snapshot and a ` +
        `reserve of ${budget.reserve}. This node takes no more data. Delete keys, or free space on the volume`
      );
    }
    if (this.state === 'failing') {
      return (
        'The Raft log is full and snapshots fail: this node takes no more writes. Remove the cause, ' +
        'or set stop-writes-on-bgsave-error to no'
      );
    }
    const ids = this.#othersIn(this.verdict).join(', ');
    return this.verdict === 'low'
      ? `Commands that add data are refused: disk space is low on node ${ids}. Delete keys, or free space there`
      : `Writes are refused: snapshots fail on node ${ids}. See the log there`;
  }
}
