import { AssertionError } from '../base/assert.ts';
import { type LogIndex, type MonotonicMs, NO_INDEX, type Term } from '../base/ids.ts';
import type { Logger } from '../base/logger.ts';
import { Overspent } from '../budget/budget.ts';
import type { CommandTable } from '../commands/command-table.ts';
import { wholeTable } from '../commands/whole-table.ts';
import type { Place } from '../config/address.ts';
import type { Config } from '../config/config.ts';
import type { Settings } from '../config/settings.ts';
import type { UnblockHow } from '../replica/entry.ts';
import type { LifeOrders } from '../replica/proof-of-life.ts';
import type { ReplicaEvents, Timings, TurnProgress } from '../replica/replica-setup.ts';
import type { Args } from '../resp/args.ts';
import { FOREIGN_COMMAND } from '../resp/foreign.ts';
import { ErrorReply, type Reply } from '../resp/reply.ts';
import { randomDigits } from '../world/random-digits.ts';
import type { World } from '../world/world.ts';
import { Access } from './access/access.ts';
import { DataPort } from './data-port.ts';
import { CatchUp } from './dispatch/catch-up.ts';
import { Demotion } from './dispatch/demotion.ts';
import { Dispatcher, type DispatchHost } from './dispatch/dispatch.ts';
import { ElectionHold } from './dispatch/election-hold.ts';
import { NodeFacts } from './dispatch/facts.ts';
import { FairTurns } from './dispatch/fair-turns.ts';
import { Reads } from './dispatch/reads.ts';
import { Returns } from './dispatch/returns.ts';
import { WaitingList } from './dispatch/waiting.ts';
import { WriteBackpressure } from './dispatch/write-backpressure.ts';
import { ExpiryBacklog } from './eviction/expiry.ts';
import { Groups } from './groups/groups.ts';
import { Housekeeper } from './housekeeper.ts';
import { Lifecycle, type ServerExits } from './lifecycle.ts';
import { Listeners } from './listeners.ts';
import { Admin } from './local/admin.ts';
import { LocalServices } from './local/context.ts';
import { Saving } from './local/saving.ts';
import { type Asker, Shutdown } from './local/shutdown.ts';
import { LocalView } from './local/view.ts';
import { CopyGuard } from './node/copies/copy-guard.ts';
import { ServerEvents } from './node/events.ts';
import { Node } from './node/node.ts';
import { OwnCommands } from './node/own-commands.ts';
import { PeerDoor } from './node/peer-door.ts';
import { TimeAdvance } from './owner/time-advance.ts';
import { Announcer } from './policy/announcements.ts';
import { SaveRules } from './policy/save-rules.ts';
import { SharedSettings } from './policy/shared-settings.ts';
import { StalenessBound } from './policy/staleness.ts';
import { ProxyClient } from './proxy/client.ts';
import { ProxyLinks } from './proxy/links.ts';
import { ProxyObservation } from './proxy/observation.ts';
import type { ProxyServerHost } from './proxy/server.ts';
import { Exchange } from './pubsub/exchange.ts';
import { Replication } from './replication/replication.ts';
import { Cursors } from './search/cursors.ts';
import { Lifetimes } from './search/lifetimes.ts';
import { Sentinel } from './sentinel/sentinel.ts';
import { Clients, clientIdBase } from './session/clients.ts';
import { Complaints } from './session/complaints.ts';
import type { Connection, ConnectionHost } from './session/connection.ts';
import { Output } from './session/output.ts';
import type { PortHandler } from './session/port.ts';
import type { Receiver } from './session/receiver.ts';
import type { PendingReply, Session, SessionHost, Transport } from './session/session.ts';
import { lastWait } from './session/wait.ts';
import { Sessions } from './sessions.ts';
import { StandalonePort } from './standalone/standalone-port.ts';
import { Statistics } from './statistics.ts';
import { Status } from './status/status.ts';
import { Voucher } from './voucher.ts';
import { Witnesses } from './witness/witnesses.ts';

const RAFT_LEVELS: readonly string[] = ['debug', 'verbose', 'notice', 'warning'];

export interface ServerSetup extends ServerExits {
  readonly world: World;
  readonly config: Config;
  readonly logger: Logger;
  /** Gives the second thread what it needs to tell other nodes that this one is alive while it is busy. */
  readonly vouch: (orders: LifeOrders) => void;
}

/** One balsa node: wires its parts together. */
export class Server
  implements SessionHost, ConnectionHost, DispatchHost, ProxyServerHost, ReplicaEvents
{
  readonly world: World;
  readonly config: Config;
  readonly settings: Settings;
  readonly logger: Logger;
  readonly table: CommandTable;
  readonly events: ServerEvents = new ServerEvents();
  readonly runId: string;
  readonly clientIdBase: number;
  readonly startedAt: MonotonicMs;
  readonly statistics: Statistics;
  readonly clients: Clients;
  readonly node: Node;
  readonly time: TimeAdvance;
  readonly copies: CopyGuard = new CopyGuard(this);
  readonly facts: NodeFacts;
  readonly proxy: ProxyClient;
  readonly groups: Groups;
  readonly own: OwnCommands;
  readonly cursors: Cursors = new Cursors(this);
  readonly demotion: Demotion;
  readonly reads: Reads;
  readonly backpressure: WriteBackpressure;
  readonly fairTurns: FairTurns;
  readonly waiting: WaitingList;
  readonly held: ElectionHold;
  readonly access: Access;
  readonly pubsub: Exchange;
  readonly catchUp: CatchUp;
  readonly sharedSettings: SharedSettings;
  readonly dispatcher: Dispatcher;
  readonly proxyLinks: ProxyLinks;
  readonly peerDoor: PeerDoor;
  readonly admin: Admin;
  readonly replication: Replication;
  readonly saving: Saving;
  readonly status: Status;
  readonly staleness: StalenessBound = new StalenessBound(this);
  timings: Timings | null = null;
  replyHook: SessionHost['replyHook'] = null;
  readonly dataPort: DataPort;
  readonly standalone: StandalonePort;
  readonly sentinel: Sentinel;
  readonly witnesses: Witnesses;
  /** Sessions of other nodes' clients. */
  readonly relayed: Set<Session> = new Set();
  readonly #local: LocalServices;
  readonly listeners: Listeners;
  readonly #shutdown: Shutdown;
  readonly #returns: Returns;
  readonly #output: Output;
  readonly #lifecycle: Lifecycle;
  readonly #complaints: Complaints;
  readonly #sessions: Sessions = new Sessions(this);

  /** Features hear of an event in the order in which they are constructed here. */
  constructor(setup: ServerSetup) {
    this.world = setup.world;
    this.config = setup.config;
    this.settings = setup.config.settings;
    this.logger = setup.logger;
    const { world, logger } = this;
    this.startedAt = world.clock.monotonic();
    this.runId = randomDigits(world.random, 5);
    this.clientIdBase = clientIdBase(this.runId);
    this.table = wholeTable(world.scripts, undefined, () => this.node.level);
    this.statistics = new Statistics(this);
    this.#complaints = new Complaints(
      () => this.now(),
      (text) => logger.notice(text),
    );
    this.clients = new Clients((text) => this.complain(text), world, this.clientIdBase);
    this.fairTurns = new FairTurns(this);
    this.waiting = new WaitingList(world, this.events);
    this.#output = new Output(world, this.waiting, () => {
      this.proxy.flush();
      this.proxyLinks.flush();
    });
    this.node = this.#makeNode();
    this.time = new TimeAdvance(this);
    this.sharedSettings = new SharedSettings(this);
    this.listeners = new Listeners(this);
    this.facts = new NodeFacts(this);
    this.proxy = new ProxyClient(this, new ProxyObservation(this));
    this.groups = new Groups(this);
    this.own = new OwnCommands(this);
    new Lifetimes(this);
    this.demotion = new Demotion(this);
    this.admin = new Admin(this, this.table);
    this.reads = new Reads(this);
    this.backpressure = new WriteBackpressure(this);
    new Housekeeper(this);
    new ExpiryBacklog(this);
    this.held = new ElectionHold(this);
    this.access = new Access(this);
    this.pubsub = new Exchange(this);
    this.catchUp = new CatchUp(this);
    this.dispatcher = new Dispatcher(this);
    this.#returns = new Returns(this);
    this.proxyLinks = new ProxyLinks(this);
    this.peerDoor = new PeerDoor(this);
    this.replication = new Replication(this);
    this.saving = new Saving(this);
    this.status = new Status(this);
    this.#local = new LocalServices(this, this.table, new LocalView(this, this.admin));
    this.dataPort = new DataPort(this, this.#local);
    this.standalone = new StandalonePort(this, this.dataPort);
    this.sentinel = new Sentinel(this);
    this.witnesses = new Witnesses(this);
    new SaveRules(this);
    new Announcer(this);
    new Voucher(this, setup.vouch);
    this.#shutdown = new Shutdown(this);
    this.#lifecycle = new Lifecycle(this, this.#shutdown, this.#output, setup);
    this.config.onChange((name) => this.#configured(name));
  }

  #makeNode(): Node {
    const { world, settings, logger, table } = this;
    return new Node({
      world,
      settings,
      logger,
      table,
      address: () => this.address(),
      events: this,
      started: (replica) => {
        this.reads.attach(replica);
        replica.roster.setOtherPorts(replica.self, this.address());
      },
    });
  }

  /** Reads the users, listens, then opens what is on disk. `ready` gets why it cannot run, or null. */
  start(ready: (error: Error | null) => void): void {
    this.#lifecycle.start(ready);
  }

  loading(): void {
    this.logger.notice('loading the dataset from the snapshot');
  }

  loaded(): void {
    const keys = this.node.replica?.keyspace.size ?? 0;
    this.logger.notice(`the dataset is loaded: ${keys} keys`);
    this.events.loaded.emit();
    this.touch();
  }

  warning(text: string): void {
    this.logger.warning(text);
  }

  /** The address at which this node says it can be reached. */
  address(): Place {
    return this.listeners.advertised();
  }

  later(callback: () => void): void {
    this.world.timers.turnEnd(callback);
  }

  now(): MonotonicMs {
    return this.world.clock.monotonic();
  }

  newSession(transport: Transport, port: PortHandler = this.dataPort): Session {
    return this.#sessions.open(transport, port);
  }

  identify(session: Session, name: string): void {
    this.access.identify(session, name);
  }

  accepted(connection: Connection): void {
    this.statistics.connections++;
    this.world.meter?.addConnection('accepted');
    this.clients.add(connection);
  }

  connectionOf(session: Session): Connection | undefined {
    return this.clients.get(session.id);
  }

  /** The connection belongs to a peer from now on. */
  forgetClient(connection: Connection): void {
    this.clients.remove(connection);
  }

  closed(connection: Connection): void {
    this.clients.remove(connection);
    this.sessionClosed(connection.session);
  }

  sessionClosed(session: Session): void {
    this.#sessions.closed(session);
  }

  endBlocked(session: Session): void {
    this.#sessions.endBlocked(session);
  }

  leads(term: Term): boolean {
    const { replica } = this.node;
    return replica?.isLeader === true && replica.raft.term === term;
  }

  get applied(): LogIndex {
    return this.node.replica?.applied ?? NO_INDEX;
  }

  dispatch(session: Session, args: Args): void {
    if (lastWait(session) === undefined) this.statistics.commands++;
    const { replica } = this.node;
    const isDelayed = replica !== null && replica.slowStart.delayedUntil !== NO_INDEX;
    if (isDelayed && this.catchUp.holdsForSlowStart(session, args, replica)) return;
    this.dispatcher.dispatch(session, args);
    if (session.isMonitor) this.statistics.observer.monitors.dispatched(session);
  }

  noteInput(session: Session): ReturnType<ConnectionHost['noteInput']> {
    const turns = this.node.replica?.turns;
    turns?.noteInput(session.id, session.pending);
    return turns?.hasLoneClient === true ? turns : null;
  }

  get isOpen(): boolean {
    return this.access.isOpen;
  }

  /** About clients, which could otherwise fill the log. */
  complain(text: string): void {
    this.#complaints.add(text);
  }

  notice(text: string): void {
    if (RAFT_LEVELS.indexOf(this.settings.raftLoglevel) <= 2) this.logger.notice(text);
  }

  notClient(session: Session): void {
    this.connectionOf(session)?.fail(FOREIGN_COMMAND);
  }

  verbose(text: string): void {
    if (RAFT_LEVELS.indexOf(this.settings.raftLoglevel) <= 1) this.logger.verbose(text);
  }

  putBack(pending: PendingReply, reply: Reply): void {
    this.#returns.put(pending, reply);
  }

  dispatchOwn(session: Session, args: Args, receiver: Receiver): void {
    this.dispatcher.runOwn(session, args, receiver);
  }

  replied(pending: PendingReply, bytes: number): void {
    this.statistics.observer.large.replied(pending, bytes);
  }

  countError(reply: Reply): void {
    this.statistics.countError(reply);
  }

  onBug(name: string, error: unknown): ErrorReply {
    if (error instanceof Overspent) return error.reply;
    if (error instanceof AssertionError) throw error;
    this.logger.bug(`the command ${name}`, error);
    return new ErrorReply('ERR internal error, see the log of this node');
  }

  runRead(pending: PendingReply, asView = false): Reply {
    const { observer } = this.statistics;
    observer.enter(pending, NO_INDEX, false);
    const reply = this.reads.run(pending, asView);
    observer.leave();
    return reply;
  }

  readIsReady(pending: PendingReply): boolean {
    return this.reads.isReady(pending);
  }

  runForced({ command, request, session }: PendingReply): Reply {
    return this.#local.run(session, { command, args: request as Args });
  }

  unblock(id: LogIndex, how: UnblockHow): void {
    this.node.replica?.blocked.end(id, how);
  }

  dirty(session: Session): void {
    this.#output.add(session);
  }

  /** Sends written replies at the end of this turn. */
  touch(): void {
    this.#output.schedule();
  }

  turnBegins(): void {
    this.#output.expectFlush();
  }

  collectReads(): void {
    this.reads.endTurn();
  }

  turnEnded(progress: TurnProgress): void {
    const mark = this.world.meter?.begin();
    const { replica } = this.node;
    if (replica !== null) {
      if (progress === 'any') this.events.turnEnded.emit(replica);
      else if (progress === 'reads') this.events.readsConfirmed.emit();
      this.timings?.turnEnded(replica.raft);
    }
    this.#output.flush();
    this.world.meter?.end('clients', mark);
  }

  leadershipChanged(): void {
    const { replica } = this.node;
    if (replica !== null) this.events.leadershipChanged.emit(replica);
  }

  beforeTransfer(): void {
    if (this.node.replica !== null) this.events.beforeTransfer.emit(this.node.replica);
  }

  transferFailed(): void {
    this.events.transferFailed.emit();
  }

  #configured(name: string): void {
    if (name === 'loglevel') this.logger.level = this.settings.loglevel;
    if (name === 'raft.cluster-secret') this.node.checkSecret();
    this.pubsub.tracking.trim();
    this.node.replica?.reconfigure();
    for (const connection of this.clients.all()) connection.reconfigure();
  }

  /** Stops: gracefully, with a handover and a flush, or at once. */
  shutdown(how: 'graceful' | 'now', asker: Asker | null = null): void {
    this.#shutdown.begin(how, asker);
  }

  abortShutdown(): ErrorReply | null {
    return this.#shutdown.abort();
  }

  /** This node is no longer a member: sends finished replies, archives its files, stops or restarts. */
  removed(): void {
    this.#lifecycle.removed();
  }

  get restartsEmpty(): boolean {
    return this.#lifecycle.restartsEmpty;
  }

  /** Clients' commands, here and relayed from other nodes, that may still get a reply. */
  get unanswered(): number {
    let count = this.waiting.count('leader', 'slot-map', 'backpressure');
    for (const { session } of this.clients.all()) {
      if (!this.#shutdown.isAskedBy(session)) count += session.unanswered;
      // The rest of its pipeline runs in the next turn.
      if (session.hasHungUp && session.share.isSpent) count++;
    }
    for (const session of this.relayed) count += session.unanswered;
    return count;
  }

  get returning(): number {
    return this.#returns.count;
  }

  /** The server is about to stop: nothing is relayed any more. */
  get isStopping(): boolean {
    return this.#shutdown.isUnderWay;
  }

  /** This node must not go on: it stops, with an exit code that says so. */
  unfit(why: string): void {
    this.#lifecycle.unfit(why);
  }

  reopen(why: string): void {
    this.#lifecycle.reopen(why);
  }

  /** Called by the shutdown once everything that comes first is done. */
  close(archive: boolean): void {
    this.#lifecycle.close(archive);
  }
}
