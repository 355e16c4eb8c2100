import { AssertionError } from '../base/assert.ts';
import { type LogIndex, type MonotonicMs, NO_INDEX, type Term } from '../base/ids.ts';
import type { Logger } from '../base/logger.ts';
import { Overspent } from '../commands/budget.ts';
import type { CommandTable } from '../commands/command-table.ts';
import { wholeTable } from '../commands/whole-table.ts';
import type { Place } from '../config/address.ts';
import type { Config } from '../config/config.ts';
import type { Settings } from '../config/settings.ts';
import type { UnblockHow } from '../replica/entry.ts';
import type { LifeOrders } from '../replica/proof-of-life.ts';
import type { ReplicaEvents, Timings } from '../replica/replica-setup.ts';
import type { Args } from '../resp/args.ts';
import { FOREIGN_COMMAND } from '../resp/foreign.ts';
import { ErrorReply, type Reply } from '../resp/reply.ts';
import { randomDigits } from '../world/random-digits.ts';
import type { World } from '../world/world.ts';
import { Access } from './access/access.ts';
import { DataPort } from './data-port.ts';
import { Demotion } from './dispatch/demotion.ts';
import { Dispatcher, type DispatchHost } from './dispatch/dispatch.ts';
import { ElectionHold } from './dispatch/election-hold.ts';
import { NodeFacts } from './dispatch/facts.ts';
import { Reads } from './dispatch/reads.ts';
import { Returns } from './dispatch/returns.ts';
import { WriteBackpressure } from './dispatch/write-backpressure.ts';
import { Groups } from './groups/groups.ts';
import { mayRestartEmpty } from './groups/leaving.ts';
import { Housekeeper } from './housekeeper.ts';
import { Listeners } from './listeners.ts';
import { Admin } from './local/admin.ts';
import { closeFiles } from './local/close-files.ts';
import { LocalServices } from './local/context.ts';
import { Saving } from './local/saving.ts';
import { type Asker, Shutdown } from './local/shutdown.ts';
import { LocalView } from './local/view.ts';
import { ServerEvents } from './node/events.ts';
import { Node } from './node/node.ts';
import { PeerDoor } from './node/peer-door.ts';
import { Announcer } from './policy/announcements.ts';
import { SaveRules } from './policy/save-rules.ts';
import { ProxyClient } from './proxy/client.ts';
import { ProxyLinks } from './proxy/links.ts';
import { ProxyObservation } from './proxy/observation.ts';
import type { ProxyServerHost } from './proxy/server.ts';
import { Exchange } from './pubsub/exchange.ts';
import { Sentinel } from './sentinel/sentinel.ts';
import { Clients } from './session/clients.ts';
import { Complaints } from './session/complaints.ts';
import type { Connection, ConnectionHost } from './session/connection.ts';
import { Output } from './session/output.ts';
import type { PortHandler } from './session/port.ts';
import { REPLY_OF_WRITE } from './session/reply-state.ts';
import { type PendingReply, Session, type SessionHost, type Transport } from './session/session.ts';
import { Statistics } from './statistics.ts';
import { Status } from './status/status.ts';
import { Voucher } from './voucher.ts';
import { Witnesses } from './witness/witnesses.ts';

const RAFT_LEVELS: readonly string[] = ['debug', 'verbose', 'notice', 'warning'];

export interface ServerSetup {
  readonly world: World;
  readonly config: Config;
  readonly logger: Logger;
  /** The server has stopped; the process may exit with this code. */
  readonly exited: (code: number) => void;
  /** In place of `exited`: another server is to start on the directory, which is empty or needs repair. */
  readonly restart?: (why: 'removed' | 'repair') => void;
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
  readonly startedAt: MonotonicMs;
  readonly statistics: Statistics;
  readonly clients: Clients;
  readonly node: Node;
  readonly facts: NodeFacts;
  readonly proxy: ProxyClient;
  readonly groups: Groups;
  readonly demotion: Demotion;
  readonly reads: Reads;
  readonly backpressure: WriteBackpressure;
  readonly held: ElectionHold;
  readonly access: Access;
  readonly pubsub: Exchange;
  readonly dispatcher: Dispatcher;
  readonly proxyLinks: ProxyLinks;
  readonly peerDoor: PeerDoor;
  readonly admin: Admin;
  readonly saving: Saving;
  readonly status: Status;
  timings: Timings | null = null;
  readonly dataPort: DataPort;
  readonly sentinel: Sentinel;
  readonly witnesses: Witnesses;
  /** Sessions of other nodes' clients. */
  readonly relayed: Set<Session> = new Set();
  readonly #local: LocalServices;
  readonly listeners: Listeners;
  readonly #shutdown: Shutdown;
  readonly #returns: Returns;
  readonly #output: Output;
  readonly #setup: Pick<ServerSetup, 'exited' | 'restart'>;
  readonly #complaints: Complaints;
  #isUnfit = false;
  #restarts = false;
  #nextSessionId = 1;

  /** Features hear of an event in the order in which they are constructed here. */
  constructor(setup: ServerSetup) {
    this.world = setup.world;
    this.config = setup.config;
    this.settings = setup.config.settings;
    this.logger = setup.logger;
    this.#setup = setup;
    const { world, logger } = this;
    this.startedAt = world.clock.monotonic();
    this.runId = randomDigits(world.random, 5);
    this.table = wholeTable(world.scripts, undefined, () => this.node.level);
    this.statistics = new Statistics(this);
    this.#complaints = new Complaints(
      () => this.now(),
      (text) => logger.notice(text),
    );
    this.clients = new Clients((text) => this.complain(text), world);
    this.#output = new Output(world, () => {
      this.proxy.flush();
      this.groups.proxy.flush();
      this.proxyLinks.flush();
    });
    this.node = this.#makeNode();
    this.listeners = new Listeners(this);
    this.facts = new NodeFacts(this);
    this.proxy = new ProxyClient(this, new ProxyObservation(this));
    this.groups = new Groups(this);
    this.demotion = new Demotion(this);
    this.admin = new Admin(this, this.table);
    this.reads = new Reads(this);
    this.backpressure = new WriteBackpressure(this);
    new Housekeeper(this);
    this.held = new ElectionHold(this);
    this.access = new Access(this);
    this.pubsub = new Exchange(this);
    this.dispatcher = new Dispatcher(this);
    this.#returns = new Returns(this);
    this.proxyLinks = new ProxyLinks(this);
    this.peerDoor = new PeerDoor(this);
    this.saving = new Saving(this);
    this.status = new Status(this);
    this.#local = new LocalServices(this, this.table, new LocalView(this, this.admin));
    this.dataPort = new DataPort(this, this.#local);
    this.sentinel = new Sentinel(this);
    this.witnesses = new Witnesses(this);
    new SaveRules(this);
    new Announcer(this);
    new Voucher(this, setup.vouch);
    this.#shutdown = new Shutdown(this);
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
    const unusable = this.access.load();
    if (unusable !== null) {
      ready(unusable);
      return;
    }
    this.table.hidden = new Set(this.config.renames.list().map(([canonical]) => canonical));
    this.listeners.open((error) => {
      if (error !== null) {
        ready(error);
        return;
      }
      const { host, port } = this.address();
      if (port > 0) this.config.supply('raft.addr', `${host}:${port}`);
      this.node.open((failed) => {
        if (failed !== null) {
          ready(failed);
          return;
        }
        this.events.started.emit();
        this.logger.notice(`Ready to accept connections on port ${this.listeners.ports}`);
        ready(null);
      });
    });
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
    const session = new Session({
      id: this.#nextSessionId++,
      host: this,
      transport,
      port,
      authenticated: this.isOpen,
    });
    if (transport.kind === 'proxy') this.relayed.add(session);
    return session;
  }

  identify(session: Session, name: string): void {
    this.access.identify(session, name);
  }

  accepted(connection: Connection): void {
    this.statistics.connections++;
    this.clients.add(connection);
    if (!this.isReading) connection.pauseReading();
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
    this.relayed.delete(session);
    if (session.blockedOn?.state === REPLY_OF_WRITE)
      this.unblock(session.blockedOn.index, 'interrupted');
    if (session.unsent !== null) this.putBack(session.unsent.pending, session.unsent.reply);
    session.unsent = null;
    this.events.sessionClosed.emit(session);
  }

  endBlocked(session: Session): void {
    const { blockedOn: blocked } = session;
    if (blocked?.state === REPLY_OF_WRITE) this.unblock(blocked.index, 'interrupted');
    else this.proxy.unblock(session, 'hung-up');
  }

  leads(term: Term): boolean {
    const { replica } = this.node;
    return replica?.isLeader === true && replica.raft.term === term;
  }

  get applied(): LogIndex {
    return this.node.replica?.applied ?? NO_INDEX;
  }

  dispatch(session: Session, args: Args): void {
    this.statistics.commands++;
    this.dispatcher.dispatch(session, args);
    if (session.isMonitor) this.statistics.observer.monitors.dispatched(session);
  }

  get isReading(): boolean {
    return !this.#shutdown.isDraining;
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

  dispatchOwn(session: Session, args: Args, receive: (reply: Reply) => void): void {
    this.dispatcher.runOwn(session, args, receive);
  }

  countError(reply: Reply): void {
    this.statistics.countError(reply);
  }

  onBug(name: string, error: unknown): ErrorReply {
    if (error instanceof Overspent) return error.reply;
    if (error instanceof AssertionError) throw error;
    const what = error instanceof Error ? (error.stack ?? error.message) : String(error);
    this.logger.warning(`A bug in the command ${name}: ${what}`);
    return new ErrorReply('ERR internal error, see the log of this node');
  }

  runRead(pending: PendingReply): Reply {
    const { observer } = this.statistics;
    observer.enter(pending, NO_INDEX, false);
    const reply = this.reads.run(pending);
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

  turnEnded(): void {
    const { replica } = this.node;
    if (replica !== null) this.events.turnEnded.emit(replica);
    this.#output.flush();
  }

  leadershipChanged(): void {
    const { replica } = this.node;
    if (replica !== null) this.events.leadershipChanged.emit(replica);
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
    this.#restarts ||= this.restartsEmpty;
    const next = this.#restarts ? 'restarting empty' : 'stopping';
    this.logger.warning(`This node was removed from the cluster: ${next}`);
    this.groups.admin.left();
    this.#shutdown.finish(true);
  }

  get restartsEmpty(): boolean {
    return !this.isStopping && mayRestartEmpty(this.config, this.access);
  }

  /** Clients' commands, here and relayed from other nodes, that may still get a reply. */
  get unanswered(): number {
    let count = this.held.count + this.backpressure.count;
    for (const { session } of this.clients.all()) {
      if (!this.#shutdown.isAskedBy(session)) count += session.unanswered;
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
    this.logger.warning(why);
    this.#isUnfit = true;
    this.#shutdown.finish(false);
  }

  reopen(why: string): void {
    this.logger.warning(why);
    this.#restarts = !this.isStopping;
    this.#shutdown.finish(false);
  }

  /** Called by the shutdown once everything that comes first is done. */
  close(archive: boolean): void {
    this.#output.flush();
    this.events.closing.emit();
    // Clients whose commands were being relayed have just been answered.
    this.#output.flush();
    for (const connection of [...this.clients.all()]) connection.socket.end();
    const { exited, restart } = this.#setup;
    closeFiles(this, archive, (isClean) => {
      if (isClean && this.#restarts && restart !== undefined)
        restart(archive ? 'removed' : 'repair');
      else exited(isClean && !this.#isUnfit ? 0 : 1);
    });
  }
}
