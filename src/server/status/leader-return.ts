import { addressText } from '../../base/address.ts';
import { type LogIndex, NO_INDEX, NO_NODE, type NodeId } from '../../base/ids.ts';
import { dataVoterIds } from '../../raft/configuration.ts';
import type { Replica } from '../../replica/replica.ts';
import { whyUnfitToLead, zoneText } from '../../status/leader-zone.ts';
import type { Alarm, NodeStatus } from '../../status/types.ts';
import type { PeerQuestions } from './peer-questions.ts';
import type { Answer, Question } from './questions.ts';
import type { StatusSource } from './source.ts';

/** Milliseconds between two questions to a voter. */
const POLL_INTERVAL = 1000;
/** The same for a leader in the preferred zone, which only looks for a successor. */
const HOME_POLL_INTERVAL = 5000;
/** Milliseconds for which a member must be fit before it gets leadership. Each attempt doubles them. */
const FIRST_PROBATION = 5000;
const MAX_PROBATION = 20_000;
/** After so many attempts, leading is probably what makes the member fail, so they become rare. */
const QUICK_ATTEMPTS = 10;
const LONG_PROBATION = 320_000;
/** After so many ms without an attempt or a relapse, the probation is the first one again. */
const CALM_TIME = 600_000;
/** Milliseconds for which a leader that was told to hand over does not take leadership back. */
const HANDOVER_HOLD = 60_000;

const SILENT = 'has not answered';
const REPORT: Question = { kind: 'node', parameters: {}, user: '', from: '' };

/** What this leader knows about another voter. */
interface Candidate {
  isAsked: boolean;
  askAt: number;
  /** The commit index at its last answer, which it must have reached by the next. */
  target: LogIndex;
  /** How often the link to it had been opened by then. */
  connects: number;
  fitSince: number | null;
  /** Why it does not lead yet. Null: it is in another zone. */
  obstacle: string | null;
}

/** Hands leadership to a voter in `raft.leader-zone`: see status/SPEC.md. Elections know nothing of zones. */
export class LeaderReturn {
  readonly #server: StatusSource;
  readonly #peers: PeerQuestions;
  readonly #candidates: Map<NodeId, Candidate> = new Map();
  #attempts = 0;
  #troubledAt: number = Number.NEGATIVE_INFINITY;
  #toldAt: number = Number.NEGATIVE_INFINITY;
  #heldUntil: number = Number.NEGATIVE_INFINITY;

  constructor(server: StatusSource, peers: PeerQuestions) {
    this.#server = server;
    this.#peers = peers;
    const { events, settings } = server;
    events.memberTick.add((replica) => {
      if (this.#hasPreference) this.#poll(replica);
      else if (this.#candidates.size > 0) this.#candidates.clear();
    });
    events.beforeTransfer.add(() => {
      if (settings.raftLeaderZone !== '' && !this.#isAway) this.#toldAt = server.now();
    });
    events.leadershipChanged.add(({ isLeader }) => {
      this.#candidates.clear();
      if (isLeader) this.#heldUntil = Number.NEGATIVE_INFINITY;
      else if (server.now() < this.#toldAt + 2 * settings.raftElectionTimeout)
        this.#heldUntil = this.#toldAt + HANDOVER_HOLD;
    });
  }

  get hasHandedOver(): boolean {
    return this.#server.now() < this.#heldUntil;
  }

  get alarms(): Alarm[] {
    if (!this.#isAway) return [];
    const { node, settings } = this.#server;
    const obstacles = [...this.#candidates].flatMap(([id, { obstacle }]) => {
      const member = node.replica?.member(id);
      return obstacle === null || member === undefined ? [] : `${addressText(member)} ${obstacle}`;
    });
    const why =
      obstacles.join('; ') ||
      'no voter with data is there. Join one, or correct availability-zone or raft.leader-zone';
    const text = `leads outside the preferred zone ${zoneText(settings.raftLeaderZone)}: ${why}`;
    return [{ code: 'leader-away', text }];
  }

  /** A fit voter in the preferred zone, for a leader that is told to hand over; 0: there is none. */
  successor(replica: Replica): NodeId {
    for (const [id, candidate] of this.#candidates) {
      const isFit = candidate.fitSince !== null && whyBehind(replica, id, candidate) === null;
      if (isFit && replica.peers.link(id)?.connected === true) return id;
    }
    return NO_NODE;
  }

  get #hasPreference(): boolean {
    const { node, settings } = this.#server;
    return settings.raftLeaderZone !== '' && node.replica?.isLeader === true;
  }

  get #isAway(): boolean {
    const { raftLeaderZone, availabilityZone } = this.#server.settings;
    return this.#hasPreference && raftLeaderZone !== availabilityZone;
  }

  #poll(replica: Replica): void {
    replica.idleness.stayAwake();
    const now = this.#server.now();
    if (now > this.#troubledAt + CALM_TIME) this.#attempts = 0;
    const voters = dataVoterIds(replica.raft.configuration).filter((id) => id !== replica.self);
    for (const id of this.#candidates.keys()) if (!voters.includes(id)) this.#candidates.delete(id);
    for (const id of voters) {
      const candidate = this.#candidates.get(id) ?? newCandidate(now);
      this.#candidates.set(id, candidate);
      if (candidate.isAsked || now < candidate.askAt) continue;
      candidate.isAsked = true;
      const isSettled =
        !this.#isAway && (candidate.fitSince !== null || candidate.obstacle === null);
      candidate.askAt = now + (isSettled ? HOME_POLL_INTERVAL : POLL_INTERVAL);
      // The first question has to open a link, which takes several round trips.
      const timeout = POLL_INTERVAL + this.#server.settings.raftElectionTimeout;
      this.#peers.ask(id, REPORT, timeout, (answer) => {
        candidate.isAsked = false;
        if (this.#hasPreference && this.#candidates.get(id) === candidate)
          this.#judge(replica, id, candidate, answer);
      });
    }
  }

  #judge(replica: Replica, id: NodeId, candidate: Candidate, answer: Answer): void {
    const now = this.#server.now();
    const report = answer.status === 200 ? (answer.value as NodeStatus) : null;
    const isElsewhere =
      report !== null && report.server.zone !== this.#server.settings.raftLeaderZone;
    const obstacle =
      report === null ? SILENT : (whyUnfitToLead(report) ?? whyBehind(replica, id, candidate));
    candidate.target = replica.raft.commit;
    candidate.connects = replica.peers.link(id)?.connects ?? 0;
    if (isElsewhere || obstacle !== null) {
      if (candidate.fitSince !== null && this.#isAway) this.#troubledAt = now;
      candidate.fitSince = null;
      candidate.obstacle = isElsewhere ? null : obstacle;
      return;
    }
    candidate.fitSince ??= now;
    const left = candidate.fitSince + probationAfter(this.#attempts) - now;
    candidate.obstacle = `takes over in ${Math.max(1, Math.ceil(left / 1000))} s, if it stays ready`;
    if (left <= 0 && this.#isAway) this.#handOver(replica, id);
  }

  #handOver(replica: Replica, id: NodeId): void {
    const { lifecycle, dispatcher, logger, settings } = this.#server;
    // CLIENT PAUSE may hold only on this node, and would end with its leadership.
    if (
      lifecycle.isStopping ||
      dispatcher.pause.isOn ||
      !replica.servesReads ||
      !replica.membership.isSettled
    )
      return;
    if (replica.transfer(id) !== null) return;
    logger.notice(
      `Transferring leadership to node ${id}: it is in the preferred zone ${zoneText(settings.raftLeaderZone)}`,
    );
    this.#attempts++;
    this.#troubledAt = this.#server.now();
    for (const candidate of this.#candidates.values()) candidate.fitSince = null;
  }
}

function probationAfter(attempts: number): number {
  if (attempts >= QUICK_ATTEMPTS) return LONG_PROBATION;
  return Math.min(FIRST_PROBATION * 2 ** attempts, MAX_PROBATION);
}

function newCandidate(now: number): Candidate {
  return {
    isAsked: false,
    askAt: now,
    target: NO_INDEX,
    connects: 0,
    fitSince: null,
    obstacle: SILENT,
  };
}

/** A transfer holds writes until its target has the whole log, so that must be quick. */
function whyBehind({ raft, peers }: Replica, id: NodeId, before: Candidate): string | null {
  if (peers.link(id)?.connects !== before.connects) return 'has just connected';
  const progress = raft.progressOf(id);
  const keepsUp =
    progress !== undefined &&
    progress.match >= before.target &&
    progress.window.age(raft.now) < raft.electionTimeout / 2;
  return keepsUp && !raft.isReplaying(id) ? null : 'is catching up';
}
