import { addressText } from '../../base/address.ts';
import { NO_NODE, type NodeId } from '../../base/ids.ts';
import type { Command } from '../../commands/command.ts';
import type { CommandTable } from '../../commands/command-table.ts';
import { sentinelTable } from '../../commands/sentinel/sentinel-table.ts';
import type { LocalSentinel } from '../../commands/sentinel/watch.ts';
import type { HostPort } from '../../config/formats.ts';
import { dataMembers } from '../../raft/configuration.ts';
import type { Replica } from '../../replica/replica.ts';
import { OK, type Reply } from '../../resp/reply.ts';
import { LocalServices, ServerContext } from '../../server/local/context.ts';
import type { ViewHost } from '../../server/local/view.ts';
import { announced } from '../../server/policy/announcements.ts';
import { Subscriptions } from '../../server/pubsub/subscriptions.ts';
import type { PortHandler } from '../../server/session/port.ts';
import type { Session } from '../../server/session/session.ts';
import type { Timer } from '../../world/world.ts';
import { masterChanged, replicaChanged, type SentinelEvent, switched } from './events.ts';
import { SentinelView } from './view.ts';

/** Milliseconds that questions about the leader wait while there is none. */
const ELECTION_PATIENCE = 2000;
/** Names that programs have asked for last, besides those of `raft.sentinel-names`. */
const MAX_ASKED_NAMES = 64;

/** Where a node is for clients without and with TLS. */
type Places = Readonly<Record<'plain' | 'tls', HostPort>>;

/**
 * Plays Redis Sentinel on a port of its own, for programs that look for their leader there. What it
 * tells is what this node knows of its cluster; it decides nothing.
 */
export class Sentinel implements LocalSentinel, PortHandler {
  readonly role = 'sentinel-client';
  readonly renames = null;
  readonly table: CommandTable;
  /** For the commands in it. */
  readonly #services: LocalServices;
  readonly subscriptions: Subscriptions = new Subscriptions({
    changed: () => {},
    isThere: () => false,
    areAskedToo: () => false,
  });
  readonly #host: ViewHost;
  /** Names that subscribers hear of besides {@link names}. */
  readonly asked: Set<string> = new Set();
  readonly #waiting: Set<{ readonly done: () => void; readonly timer: Timer }> = new Set();
  /** The last leader that subscribers were told, and where it was. */
  lastLeader: NodeId = NO_NODE;
  #lastPlace: Places | null = null;
  /** Another node that a reply has named as the master since then, such as a guess after a restart. */
  #otherPlace: Places | null = null;
  #isLed = true;
  #reachable: ReadonlySet<NodeId> = new Set();

  constructor(host: ViewHost) {
    this.#host = host;
    this.table = sentinelTable(this);
    this.#services = new LocalServices(host, this.table, new SentinelView(host, host.admin, this));
    host.events.turnEnded.add((replica) => this.#turnEnded(replica));
    host.events.memberTick.add((replica) => this.#look(replica));
  }

  /** Any user may ask where the leader is. */
  isPublic({ flags }: Command): boolean {
    return !flags.includes('admin');
  }

  localContext(session: Session): ServerContext {
    return new ServerContext(this.#services, session, false);
  }

  subscribersElsewhere(): null {
    return null;
  }

  unsubscribe(session: Session): void {
    this.subscriptions.forget(session);
  }

  get answersStrangers(): boolean {
    return !this.#host.settings.raftSentinelAuth;
  }

  get names(): readonly string[] {
    return this.#host.settings.raftSentinelNames;
  }

  knows(name: string): boolean {
    return !this.#host.config.isChosen('raft.sentinel-names') || this.names.includes(name);
  }

  note(name: string): void {
    if (this.#host.settings.raftSentinelNames.includes(name)) return;
    this.asked.delete(name);
    this.asked.add(name);
    const [oldest] = this.asked;
    if (oldest !== undefined && this.asked.size > MAX_ASKED_NAMES) this.asked.delete(oldest);
  }

  noteMaster(id: NodeId): void {
    const { replica } = this.#host.node;
    if (replica !== null && id !== this.lastLeader)
      this.#otherPlace ??= placesOf(this.#host, replica, id);
  }

  get patienceMs(): number {
    return this.#host.settings.raftElectionTimeout;
  }

  whenLed(done: () => void): void {
    const end = (): void => {
      this.#waiting.delete(waiting);
      done();
    };
    const timer = this.#host.world.timers.after(ELECTION_PATIENCE, end);
    const waiting = { done: end, timer };
    this.#waiting.add(waiting);
  }

  failover(done: (reply: Reply) => void): void {
    const { admin, node } = this.#host;
    if (node.replica?.isLeader === true) {
      admin.transferLeader(0, done);
      return;
    }
    done(node.replica === null ? OK : admin.timeoutNow());
  }

  /** Called at the end of each turn, and so as soon as a leader is known. */
  #turnEnded(replica: Replica): void {
    if (replica.leader === NO_NODE) return;
    const isNew = replica.leader !== this.lastLeader;
    if ((!isNew && this.#waiting.size === 0) || !canServe(replica)) return;
    if (isNew) this.#led(replica);
    for (const { done, timer } of [...this.#waiting]) {
      timer.cancel();
      done();
    }
  }

  #led(replica: Replica): void {
    const before = this.#lastPlace;
    this.lastLeader = replica.leader;
    this.#lastPlace = placesOf(this.#host, replica, replica.leader);
    const to = this.#lastPlace;
    if (before !== null && to !== null) {
      this.#tell((name, via) => switched({ name, from: before[via], to: to[via] }));
      this.#otherPlace = null;
    }
  }

  /** Tells subscribers if a guess was wrong, or if the same leader has a new address. */
  #correct(replica: Replica, master: Places): void {
    const to = placesOf(this.#host, replica, replica.leader);
    if (to === null) return;
    const told = [master, this.#otherPlace ?? master];
    this.#lastPlace = to;
    this.#otherPlace = null;
    this.#tell((name, via) => {
      const from = told.find((places) => addressText(places[via]) !== addressText(to[via]));
      return from === undefined ? [] : switched({ name, from: from[via], to: to[via] });
    });
  }

  /** Called periodically: tells which followers have come and gone. */
  #look(replica: Replica): void {
    const master = this.#lastPlace;
    if (master === null || this.#host.settings.raftSentinelPort === 0) return;
    const isLed = replica.leader !== NO_NODE;
    // A new one is told as such.
    const isOther = isLed && replica.leader !== this.lastLeader;
    if (isLed !== this.#isLed && !isOther) {
      this.#tell((name, via) => masterChanged(name, isLed, master[via]));
    }
    this.#isLed = isLed;
    if (isLed && !isOther) this.#correct(replica, master);
    const before = this.#reachable;
    const now = new Set<NodeId>();
    for (const { id, connected } of replica.peers.all()) if (connected) now.add(id);
    this.#reachable = now;
    for (const { id } of dataMembers(replica.raft.configuration)) {
      if (id === replica.leader || before.has(id) === now.has(id)) continue;
      const places = placesOf(this.#host, replica, id);
      if (places === null) continue;
      this.#tell((name, via) => [
        replicaChanged(name, now.has(id), { replica: places[via], master: master[via] }),
      ]);
    }
  }

  #tell(events: (name: string, via: keyof Places) => readonly SentinelEvent[]): void {
    for (const name of new Set([...this.names, ...this.asked])) {
      if (!this.knows(name)) continue;
      for (const via of ['plain', 'tls'] as const) {
        const hears = ({ isSecure }: Session): boolean => isSecure === (via === 'tls');
        for (const [channel, text] of events(name, via)) {
          this.subscriptions.deliver({ kind: 'channel', channel, text }, hears);
        }
      }
    }
  }
}

function placesOf(server: ViewHost, replica: Replica, id: NodeId): Places | null {
  const member = replica.member(id);
  if (member === undefined) return null;
  const place = (isSecure: boolean): HostPort =>
    announced(server, { id, host: member.host, port: replica.roster.portOf(member, isSecure) });
  return { plain: place(false), tls: place(true) };
}

/** Whether the leader has committed an entry of its term, before which it answers nothing. */
function canServe(replica: Replica): boolean {
  const { raft } = replica;
  return replica.isLeader ? replica.servesReads : raft.termAt(raft.commit) === raft.term;
}
