import { NO_NODE, type NodeId, type Term } from '../base/ids.ts';
import type { Raft } from '../raft/raft.ts';
import type { ClockTalk } from './clock-talk.ts';
import type { CommitCallbacks } from './commit-callbacks.ts';
import type { LogClock } from './log-clock.ts';
import type { Proposals } from './proposals.ts';
import type { ReplicaSetup } from './replica-setup.ts';
import type { Roster } from './roster.ts';
import type { Snapshots } from './snapshot/snapshots.ts';
import type { LogSpace } from './space/log-space.ts';

interface LeadershipSetup extends Pick<ReplicaSetup, 'world' | 'settings' | 'events' | 'address'> {
  readonly raft: Raft;
  readonly clock: LogClock;
  readonly clockTalk: ClockTalk;
  readonly proposals: Proposals;
  readonly roster: Roster;
  readonly snapshots: Snapshots;
  readonly space: LogSpace;
  readonly waits: CommitCallbacks;
}

/** Tells the server about changes of leadership, and limits how long clients of a lost one wait. */
export class Leadership {
  readonly #setup: LeadershipSetup;
  #role: Raft['role'] = 'follower';
  #leader: NodeId = NO_NODE;
  #term: Term;
  /** When clients of a lost leadership are told that the outcome of their commands is unknown. */
  outcomesDue: number = Number.POSITIVE_INFINITY;

  constructor(setup: LeadershipSetup) {
    this.#setup = setup;
    this.#term = setup.raft.term;
  }

  /** Role, leader or term have changed since {@link observe}. */
  get isChanging(): boolean {
    const { role, leader, term } = this.#setup.raft;
    return role !== this.#role || leader !== this.#leader || term !== this.#term;
  }

  /** Returns whether role, leader or term have changed since the last call. */
  observe(): boolean {
    if (!this.isChanging) return false;
    const { role, leader, term } = this.#setup.raft;
    const { raft, events, clock, proposals, roster, address } = this.#setup;
    const isLost = this.#role === 'leader' && (role !== 'leader' || term !== this.#term);
    if (role !== this.#role) {
      events.notice(`term ${term}: ${this.#role} becomes ${role}: ${raft.roleCause}`);
    } else if (leader !== this.#leader && leader !== NO_NODE) {
      events.notice(`term ${term}: following node ${leader}`);
    }
    this.#role = role;
    clock.leads = role === 'leader';
    if (role === 'leader') this.#setup.clockTalk.tellAll();
    else if (leader !== this.#leader) clock.follow(leader);
    this.#leader = leader;
    this.#term = term;
    if (isLost) this.#lost();
    // Proposals that another leader has truncated meanwhile must not precede new ones.
    if (role === 'leader') {
      proposals.settle((index) => raft.termAt(index));
      roster.moves(raft.self, address());
    }
    events.leadershipChanged();
    return true;
  }

  #lost(): void {
    const { raft, snapshots, waits, world, settings, proposals } = this.#setup;
    proposals.release();
    snapshots.senders.abandon();
    waits.abandon(raft.commit);
    const due = world.clock.monotonic() + settings.raftElectionHold;
    this.outcomesDue = Math.min(this.outcomesDue, due);
  }

  /**
   * The next leader commits or replaces the entries of a lost leadership. This node sees which when
   * it applies that leader's entries, so its clients still get their replies.
   */
  settleOutcomes(now: number, servesReads: boolean): void {
    const { space, proposals } = this.#setup;
    if (space.hasTimedOut && !proposals.isEmpty) proposals.abandon();
    if (proposals.isEmpty || servesReads) {
      this.outcomesDue = Number.POSITIVE_INFINITY;
    } else if (now >= this.outcomesDue) {
      this.outcomesDue = Number.POSITIVE_INFINITY;
      proposals.abandon();
    }
  }
}
