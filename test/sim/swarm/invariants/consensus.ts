/** The rules of src/raft/SPEC.md for one group, checked against the simulated disks. */
import type { Configuration } from '../../../../src/raft/configuration.ts';
import type { Heartbeat, Message, VoteResponse } from '../../../../src/raft/message.ts';
import type { Replica } from '../../../../src/replica/replica.ts';
import type { Node } from '../fleet.ts';
import type { Run } from '../run.ts';
import { DurableLog, type Entry, type Position } from './durable-log.ts';

/** What one member has promised, in all its processes. */
interface Member {
  node: Node;
  replica: Replica;
  log: DurableLog;
  /** For whom it has voted, by term. */
  readonly votes: Map<number, number>;
  /** The last index that it has acknowledged, and the term in which it did. */
  acknowledged: Position;
  /** When it was first seen in each of its terms. */
  readonly terms: { readonly term: number; readonly since: number }[];
  /** Its state at the end of its last turn, if it led then. */
  led: { readonly term: number; readonly commit: number; readonly voters: number[] } | null;
  /** The last entry with which it has changed the voters. */
  changedVotersAt: number;
  /** The last term in which it has told another node to campaign. */
  handedOverIn: number;
  /** When it has last confirmed its term to another. */
  answeredAt: number;
  /** By how many ms its monotonic clock was behind the simulation at the end of its last turn. */
  clockLag: number;
  /** For each term, when its leader has last got this member's request for a read index. */
  readonly askedAt: Map<number, number>;
}

/** Milliseconds that a clock loses between two turns only if its machine was suspended. */
const STOPPED_CLOCK = 200;

const votersOf = ({ members }: Configuration): number[] =>
  members.filter(({ voting }) => voting).map(({ id }) => id);

const isBehind = (a: Position, b: Position): boolean =>
  a.term < b.term || (a.term === b.term && a.index < b.index);

export class Consensus {
  readonly #run: Run;
  readonly #members: Map<number, Member> = new Map();
  /** The process that has led each term. */
  readonly #leaders: Map<number, Replica> = new Map();
  #newestTerm = 0;
  /** Where the log of each candidate ended, by `${id} ${term}`. */
  readonly #candidates: Map<string, Position> = new Map();
  /** The entries that some node has applied, in order, with the time at which the first one did. */
  readonly #committed: (Entry & { readonly at: number })[] = [];
  readonly #votersAt: Map<number, string> = new Map();

  constructor(run: Run) {
    this.#run = run;
  }

  /** The last entry that any node had applied before this time, and so may have answered. */
  committedBefore(time: number): number {
    return this.#committed.findLast(({ at }) => at < time)?.index ?? 0;
  }

  /** Undefined: the entry is from before the group was watched. */
  isCommitted({ index, term }: Position): boolean | undefined {
    const offset = index - (this.#committed[0]?.index ?? index);
    return offset < 0 ? undefined : this.#committed[offset]?.term === term;
  }

  /** Whether an entry is committed, or still could be. */
  mayCommit(entry: Position): boolean {
    const last = this.#committed.at(-1);
    if (last !== undefined && entry.index > last.index) return entry.term >= last.term;
    return this.isCommitted(entry) === true;
  }

  /** When a member went on to a term after this one. Infinity: it has not. */
  leftTermAt(id: number, term: number): number {
    const later = this.#members.get(id)?.terms.find((one) => one.term > term);
    return later?.since ?? Number.POSITIVE_INFINITY;
  }

  /** Whether these voters, the leaders, and the followers that have answered since then are a majority. */
  hasQuorumSince(time: number, { raft }: Replica, also: readonly number[]): boolean {
    const confirms = ({ replica, answeredAt }: Member): boolean =>
      answeredAt >= time || replica.isLeader || also.includes(replica.self);
    const leader = this.#leaders.get(this.#newestTerm)?.raft ?? raft;
    return [raft.configuration, raft.committedConfiguration, leader.configuration].some(
      (configuration) => this.#isMajority(configuration, confirms),
    );
  }

  /** The leader counts for the follower's read, even if it has stepped down when its answer arrives. */
  askedForIndex({ self, isLeader, raft }: Replica, follower: number): void {
    if (!isLeader) return;
    this.#members.get(self).answeredAt = this.#run.now;
    this.#members.get(follower)?.askedAt.set(raft.term, this.#run.now);
  }

  /** The earliest term whose leader this follower has asked for a read index since then; Infinity: none. */
  termAskedSince(time: number, follower: number): number {
    const asked = [...this.#members.get(follower).askedAt].filter(([, at]) => at >= time);
    return Math.min(...asked.map(([term]) => term));
  }

  /** A new process must know what the member's earlier ones have promised. */
  started(node: Node, replica: Replica): void {
    const { self, clusterId, store, raft } = replica;
    const log = new DurableLog(node.machine.disk, store.log.path, clusterId, self);
    const member = this.#members.get(self) ?? {
      votes: new Map(),
      acknowledged: { index: 0, term: 0 },
      terms: [],
      changedVotersAt: 0,
      handedOverIn: 0,
      answeredAt: -1,
      clockLag: 0,
      askedAt: new Map(),
    };
    this.#members.set(self, Object.assign(member, { node, replica, log, led: null }));
    // A witness is found only by a poll, and may have answered since its start.
    if (replica.isWitness) member.answeredAt = this.#run.now;
    if (!this.#isIntact(member)) return;
    const { votes, acknowledged } = member;
    const term = Math.max(acknowledged.term, ...votes.keys());
    if (raft.term < term) this.#fail(member, `starts in term ${raft.term}, after term ${term}`);
    if (raft.vote !== (votes.get(raft.term) ?? raft.vote))
      this.#fail(member, `starts without its vote of term ${raft.term}`);
    if (raft.term === acknowledged.term && raft.last < acknowledged.index)
      this.#fail(member, `starts without entry ${acknowledged.index}, which it has acknowledged`);
  }

  /** A message leaves only when the sender's disk has what it says (SPEC, section 6). */
  sends({ self, raft }: Replica, message: Message): void {
    const member = this.#members.get(self);
    const { kind, term } = message;
    if (kind === 'commit-request' || kind === 'replay-notice' || message.preVote) return;
    if (kind === 'heartbeat-response' || kind === 'append-response')
      member.answeredAt = this.#run.now;
    else if (kind === 'timeout-now') member.handedOverIn = term;
    else if (kind === 'heartbeat') this.#checkHeartbeat(member, message);
    if (!this.#isIntact(member)) return;
    const { log } = member;
    if (kind === 'vote-request' || (kind === 'vote-response' && message.granted))
      this.#checkPromise(member, term);
    if (log.hardState.term < term)
      this.#fail(member, `sends ${kind} before term ${term} is durable`);
    if (kind === 'vote-request') {
      this.#candidates.set(`${self} ${term}`, log.last);
      this.#votes(member, term, self);
    } else if (kind === 'vote-response' && message.granted) this.#grants(member, message);
    else if (kind === 'append-response' && message.success && raft.term === term) {
      const index = message.match;
      if (index > 0 && !log.keeps({ index, term: raft.termAt(index) }))
        this.#fail(member, `acknowledges entry ${index} before it is durable`);
      const leader = this.#leaders.get(term)?.raft;
      if (
        leader?.term === term &&
        index >= leader.firstIndex &&
        !log.keeps({ index, term: leader.termAt(index) })
      )
        this.#fail(member, `acknowledges entry ${index}, where its log differs from the leader's`);
      member.acknowledged = { index, term };
    }
  }

  /** Called before the effects of a turn are performed. */
  turned({ self, raft }: Replica): void {
    const member = this.#members.get(self);
    const { term, commit } = raft;
    if (term !== member.terms.at(-1)?.term) member.terms.push({ term, since: this.#run.now });
    member.clockLag = this.#run.now - member.node.machine.localTime;
    const before = member.led;
    member.led =
      raft.role === 'leader' ? { term, commit, voters: votersOf(raft.configuration) } : null;
    if (member.led === null) return;
    if (before?.term !== term) this.#elected(member);
    else {
      if (commit > before.commit && raft.termAt(commit) < term)
        this.#fail(member, `commits entry ${commit} of an earlier term by counting its copies`);
      this.#checkVoters(member, before.voters);
    }
    this.#checkLease(member);
  }

  /**
   * The first node to apply an entry may answer its client, so a majority must keep it by then. Returns
   * whether this node is the first.
   */
  applies(replica: Replica, entry: Entry): boolean {
    const member = this.#members.get(replica.self);
    const committed = this.#committed;
    const first = committed[0]?.index ?? entry.index;
    const known = committed[entry.index - first];
    if (known !== undefined && known.chain !== entry.chain)
      this.#fail(member, `applies another entry ${entry.index} than the committed one`);
    this.#checkVotersAt(member, entry.index);
    if (entry.index < first + committed.length) return false;
    // A group that was restored or recovered has applied entries before it was watched.
    if (entry.index > first + committed.length) committed.length = 0;
    committed.push({ ...entry, at: this.#run.now });
    // The voters may have changed since the commit, and a follower may not know yet that they have.
    const leader = this.#leaders.get(this.#newestTerm) ?? replica;
    const { raft } = replica;
    const keeps = (voter: Member): boolean => voter.log.keeps(entry);
    const isKept = [
      raft.committedConfiguration,
      raft.configuration,
      leader.raft.configuration,
    ].some((configuration) => this.#isMajority(configuration, keeps));
    if (!isKept) this.#fail(member, `applies entry ${entry.index}, which no majority has on disk`);
    return true;
  }

  /** Members that have committed up to the same entry must know the same voters. */
  #checkVotersAt(member: Member, index: number): void {
    const { raft } = member.replica;
    if (raft.commit !== index) return;
    const voters = `${votersOf(raft.committedConfiguration).sort()}`;
    const known = this.#votersAt.get(index) ?? voters;
    this.#votersAt.set(index, known);
    if (voters !== known)
      this.#fail(member, `has the voters ${voters} at entry ${index}, and another had ${known}`);
  }

  /** The receiver commits up to that index without a look at the entry there (SPEC, R2). */
  #checkHeartbeat(leader: Member, { to, term, commit }: Heartbeat): void {
    const { raft } = leader.replica;
    const follower = this.#members.get(to);
    if (commit < raft.firstIndex || raft.term !== term || follower === undefined) return;
    if (!this.#isIntact(follower) || follower.log.hardState.term > term) return;
    if (!follower.log.keeps({ index: commit, term: raft.termAt(commit) }))
      this.#fail(leader, `tells ${follower.node.name} to commit entry ${commit}, which it lacks`);
  }

  #votes(member: Member, term: number, candidate: number): void {
    const earlier = member.votes.get(term) ?? candidate;
    if (earlier !== candidate)
      this.#fail(member, `votes for ${candidate} in term ${term}, after it has for ${earlier}`);
    member.votes.set(term, candidate);
    if (!hasVoted(member, term, candidate))
      this.#fail(member, `votes in term ${term} before that is durable`);
  }

  #grants(member: Member, { term, to }: VoteResponse): void {
    this.#votes(member, term, to);
    const [own, other] = [member.log.last, this.#candidates.get(`${to} ${term}`)];
    // Entries of this term or a later one have arrived after the vote.
    if (other !== undefined && own.term < term && isBehind(other, own))
      this.#fail(member, `votes for ${to}, whose log lacks entry ${own.index} of term ${own.term}`);
  }

  #elected(member: Member): void {
    const { replica } = member;
    const { raft, self } = replica;
    const { term } = raft;
    const earlier = this.#leaders.get(term);
    // A founder that died before its first entries were durable begins again (server/node/SPEC.md).
    const foundsAgain = term === 1 && earlier?.self === self && this.#committed.length === 0;
    if (earlier !== undefined && !foundsAgain)
      this.#fail(member, `leads term ${term}, which has had a leader`);
    this.#leaders.set(term, replica);
    this.#newestTerm = Math.max(this.#newestTerm, term);
    member.changedVotersAt = 0;
    // The founder of a group leads its first term without an election.
    if (term > 1 && !this.#isMajority(raft.configuration, (voter) => hasVoted(voter, term, self)))
      this.#fail(member, `leads term ${term} without the votes of a majority`);
    const entry = this.#committed.at(-1);
    const isMissing = entry?.index >= raft.firstIndex && raft.termAt(entry.index) !== entry.term;
    if (isMissing && term === this.#newestTerm)
      this.#fail(member, `leads term ${term} without the committed entry ${entry.index}`);
    for (const other of this.#members.values()) this.#checkLease(other);
  }

  /** Voters change one at a time, each change after the commit of the last one (SPEC, C1, C3 and C4). */
  #checkVoters(member: Member, before: readonly number[]): void {
    const { raft } = member.replica;
    const { voters } = member.led;
    const changed = [...before, ...voters].filter(
      (id) => before.includes(id) !== voters.includes(id),
    );
    if (changed.length === 0 || before.length === 0) return;
    if (changed.length > 1) this.#fail(member, `changes the voters ${changed} at once`);
    if (raft.commit < member.changedVotersAt || raft.termAt(raft.commit) < raft.term)
      this.#fail(
        member,
        `changes voter ${changed} before an earlier change is known to be committed`,
      );
    member.changedVotersAt = raft.configurationIndex;
  }

  #holdsLease({ node, replica, clockLag }: Member): boolean {
    const { localTime, isPaused } = node.machine;
    if (node.replica !== replica || !replica.raft.holdsLease(localTime)) return false;
    // A machine that was suspended gives up its lease in its next turn, before it reads anything.
    const hasJustWoken = this.#run.now - localTime - clockLag > STOPPED_CLOCK;
    return !((isPaused || hasJustWoken) && this.#run.conditions.held(['wrong-clock'], 0));
  }

  /** A member elects nobody while a lease rests on its promise, even if it has restarted (SPEC, R11). */
  #checkPromise(voter: Member, term: number): void {
    for (const leader of this.#members.values()) {
      const { raft } = leader.replica;
      if (raft.term >= term || !this.#holdsLease(leader)) continue;
      if (raft.progressOf(voter.replica.self)?.leaseEnd > leader.node.machine.localTime)
        this.#fail(voter, `votes in term ${term} during its promise to ${leader.node.name}`);
    }
  }

  /** A lease must end before another node can lead (SPEC, R11). */
  #checkLease(member: Member): void {
    if (!this.#holdsLease(member)) return;
    const { node, replica, handedOverIn } = member;
    const { raft } = replica;
    const { localTime } = node.machine;
    // The only voter needs no promises.
    if (
      votersOf(raft.configuration).length > 1 &&
      raft.holdsLease(localTime + raft.electionTimeout / 2)
    )
      this.#fail(member, 'holds a lease for longer than any follower promises');
    if (handedOverIn === raft.term)
      this.#fail(member, 'holds a lease after it has named a successor');
    if (raft.term < this.#newestTerm)
      this.#fail(member, `holds a lease while term ${this.#newestTerm} has a leader`);
  }

  /** A voter whose files a fault has taken or damaged may have had anything. */
  #isMajority(configuration: Configuration, holds: (voter: Member) => boolean): boolean {
    const voters = votersOf(configuration).map((id) => this.#members.get(id));
    const agreeing = voters.filter((voter) => !voter || !this.#isIntact(voter) || holds(voter));
    return voters.length === 0 || 2 * agreeing.length > voters.length;
  }

  /** This also brings its {@link DurableLog} up to date. */
  #isIntact({ node, replica, log }: Member): boolean {
    return !this.#run.harmed.has(node) && replica.raft.floor === null && log.update().exists;
  }

  #fail({ node, replica }: Member, text: string): void {
    this.#run.fail('invariant', `${node.name} ${text}, as member ${replica.self}`);
  }
}

/** A disk that is in a later term cannot tell any more. */
function hasVoted({ log: { hardState } }: Member, term: number, candidate: number): boolean {
  return hardState.term > term || (hardState.term === term && hardState.vote === candidate);
}
