import type { Copies, CopiesWanted } from '../../commands/local.ts';
import type { Config } from '../../config/config.ts';
import { isUnsyncedByDefault } from '../../config/owned.ts';
import { isReader } from '../../raft/configuration.ts';
import type { Replica } from '../../replica/replica.ts';
import { ErrorReply, type Reply } from '../../resp/reply.ts';
import type { RemoteReplicas, ReplicationService } from '../node/services/replication.ts';
import type { Shared } from '../node/shared.ts';
import { decoded } from '../session/decoded.ts';
import type { Session } from '../session/session.ts';

/** Milliseconds between two looks, which become rarer while nothing is reached. */
const MIN_PAUSE = 2;
const MAX_PAUSE = 50;
/**
 * After a new wait, progress is noticed without a pause: for this many ms, and on a follower for this many
 * questions. A wait that lasts longer is for a node that is down or lags.
 */
const EAGER_TIME = 1000;
const EAGER_QUESTIONS = 64;

export const UNBLOCKED: ErrorReply = new ErrorReply(
  'UNBLOCKED client unblocked via CLIENT UNBLOCK',
);

type Parts = Pick<Shared, 'world' | 'config' | 'events' | 'node' | 'own' | 'services'>;

/** A client that waits; there is at most one wait for each connection. */
interface Wait {
  readonly session: Session;
  readonly wanted: CopiesWanted;
  /** By the monotonic clock; Infinity: no time limit. */
  readonly deadline: number;
  readonly done: (copies: Copies | ErrorReply) => void;
  /**
   * The copies at any node of the cluster. They are asked for only if what is known here does not suffice.
   */
  consumers?: RemoteReplicas;
}

/**
 * WAIT and WAITAOF. Only the leader knows what the others have; a follower asks it, once for all clients
 * that wait.
 */
export class CopyWaits {
  readonly #host: Parts;
  #waits: Wait[] = [];
  /** Up to which entry each node has the log, the leader first, as far as this node knows. */
  #stored: readonly number[] = [];
  #isAsking = false;
  #isTimed = false;
  #pause = MIN_PAUSE;
  #eagerUntil = 0;
  #eagerQuestions = 0;

  constructor(host: Parts) {
    this.#host = host;
    host.events.turnEnded.add(this.#progressed);
  }

  /** Everything that a client was told is on a majority, and so on this many nodes besides one. */
  get #ofMajority(): number {
    const nodes = this.#host.node.replica?.raft.configuration.members ?? [];
    return Math.floor(nodes.filter(({ voting }) => voting).length / 2);
  }

  /**
   * Returns the copies that the commits of the client's writes prove, if it wants no more. Its pipeline then
   * need not stop, because the reply follows those of the writes. With none under way, a leader knows more.
   */
  proved({ pending }: Session, wanted: CopiesWanted): Copies | null {
    const others = this.#ofMajority;
    const knowsMore = pending === 0 && this.#host.node.replica?.isLeader === true;
    if (knowsMore || wanted.leader > 0 || wanted.others > others) return null;
    return { leader: 0, others, replicas: 0 };
  }

  /** A wait will begin when the writes before it are answered. The leader is to spare no node meanwhile. */
  expect(wanted: CopiesWanted): void {
    const { replica } = this.#host.node;
    if (wanted.others <= this.#ofMajority) return;
    if (replica?.isLeader === true) replica.expedite();
    else this.#ask();
  }

  /** What is known without asking. */
  known(session: Session): Copies {
    const { lastWrite } = session;
    const [leader = 0, ...others] = this.#stored;
    // A client may have written nothing in this group, but a node that has no entry is still no copy.
    const count = others.filter((stored) => stored > 0 && stored >= lastWrite).length;
    return {
      leader: this.#stored.length > 0 && leader >= lastWrite ? 1 : 0,
      others: Math.max(count, this.#ofMajority),
      replicas: hasUsedOtherGroups(session)
        ? 0
        : (this.#replicas?.countWith(lastWrite, false) ?? 0),
    };
  }

  #found({ session, consumers }: Wait): Copies {
    const copies = this.known(session);
    if (consumers === undefined) return copies;
    const { own, fewest } = consumers.replicas;
    const replicas = hasUsedOtherGroups(session) ? fewest : Math.max(own, copies.replicas);
    return { ...copies, replicas: replicas + consumers.count };
  }

  wait(session: Session, wanted: CopiesWanted, done: Wait['done']): void {
    const { timeout } = wanted;
    const deadline = timeout === 0 ? Number.POSITIVE_INFINITY : this.#now + timeout;
    this.#waits.push({ session, wanted, deadline, done });
    this.#pause = MIN_PAUSE;
    this.#eagerUntil = this.#now + EAGER_TIME;
    this.#eagerQuestions = EAGER_QUESTIONS;
    this.#look();
  }

  /** CLIENT UNBLOCK; false: the client waits for something else. */
  end(session: Session, how: 'timeout' | 'error'): boolean {
    const wait = this.#waits.find((each) => each.session === session);
    if (wait === undefined) return false;
    this.#waits = this.#waits.filter((each) => each !== wait);
    wait.done(how === 'error' ? UNBLOCKED : this.#found(wait));
    return true;
  }

  get #replicas(): ReplicationService['replicas'] | undefined {
    return this.#host.services.replication?.replicas;
  }

  get #now(): number {
    return this.#host.world.clock.monotonic();
  }

  readonly #progressed = (): void => {
    if (this.#waits.length === 0 || this.#now >= this.#eagerUntil) return;
    if (this.#host.node.replica?.isLeader === true) this.#look();
  };

  #look(): void {
    const { replica } = this.#host.node;
    if (replica?.isLeader === true) {
      this.#stored = storedBy(replica, this.#host.config);
      this.#settle(true);
      if (this.#waits.length === 0) return;
      // A majority has a write as soon as it is answered, and spared nodes add nothing to that.
      if (this.#waits.some(({ wanted }) => wanted.others > this.#ofMajority)) replica.expedite();
      replica.turns.afterAcknowledgement(this.#progressed);
    } else {
      this.#settle(false);
      if (this.#waits.length > 0) this.#ask();
    }
    this.#rest();
  }

  #ask(): void {
    if (this.#isAsking) return;
    this.#isAsking = true;
    this.#host.own.run(['raft.stored'], (reply) => this.#answered(reply));
  }

  #answered(raw: Reply): void {
    this.#isAsking = false;
    const reply = decoded(raw);
    if (!Array.isArray(reply)) return;
    this.#stored = reply.map(Number);
    this.#settle(true);
    if (this.#waits.length > 0 && this.#eagerQuestions-- > 0) this.#look();
  }

  /** Answers those who have what they want, if this is news, and those whose time is over. */
  #settle(isNew: boolean): void {
    const now = this.#now;
    const waits = this.#waits;
    this.#waits = [];
    for (const wait of waits) {
      const { session, wanted, deadline, done } = wait;
      const copies = this.#found(wait);
      const others = copies.others + (wanted.countsReplicas ? copies.replicas : 0);
      const enough = copies.leader >= wanted.leader && others >= wanted.others;
      // Unasked, replicas acknowledge once a second.
      if (isNew && !enough && wanted.countsReplicas && this.#replicas !== undefined) {
        this.#replicas.countWith(session.lastWrite, true);
        wait.consumers ??= this.#replicas.acknowledgements.begin();
      }
      if (session.gone || (isNew && enough) || now >= deadline) done(copies);
      else this.#waits.push(wait);
    }
  }

  #rest(): void {
    if (this.#isTimed || this.#waits.length === 0) return;
    this.#isTimed = true;
    const first = Math.min(...this.#waits.map(({ deadline }) => deadline));
    const pause = Math.max(1, Math.min(this.#pause, first - this.#now));
    this.#pause = Math.min(2 * this.#pause, MAX_PAUSE);
    this.#host.world.timers.after(pause, () => {
      this.#isTimed = false;
      this.#look();
      const counts = this.#waits.flatMap(({ consumers }) => consumers ?? []);
      this.#replicas?.acknowledgements.refresh(counts);
    });
  }
}

/** Then a replica of this group alone may lack the client's writes. */
function hasUsedOtherGroups({ proxied }: Session): boolean {
  return proxied?.hasGoneBySlot === true;
}

/** Up to which entry the log is on the disk of each node but the readers, the leader first. */
export function storedBy({ raft, settings }: Replica, config: Config): readonly number[] {
  const others = [...raft.progress()]
    .filter(({ id }) => !isReader(raft.configuration, id))
    .map(({ match }) => match);
  // Without fsync, nobody knows what is on the leader's disk. Temporary data outlasts no power cut anyway.
  return [settings.raftLogFsync || isUnsyncedByDefault(config) ? raft.durable : 0, ...others];
}
