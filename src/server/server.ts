import type { MonotonicMs } from '../base/ids.ts';
import type { Logger } from '../base/logger.ts';
import type { CommandTable } from '../commands/command-table.ts';
import { wholeTable } from '../commands/whole-table.ts';
import type { Place } from '../config/address.ts';
import type { Config } from '../config/config.ts';
import type { Settings } from '../config/settings.ts';
import type { LifeOrders } from '../replica/proof-of-life.ts';
import type { Replica } from '../replica/replica.ts';
import type { ErrorReply } from '../resp/reply.ts';
import { randomDigits } from '../world/random-digits.ts';
import type { World } from '../world/world.ts';
import { Access } from './access/access.ts';
import { DataPort } from './data-port.ts';
import { Demotion } from './dispatch/demotion.ts';
import { Dispatcher } from './dispatch/dispatch.ts';
import { ElectionHold } from './dispatch/election-hold.ts';
import { NodeFacts } from './dispatch/facts.ts';
import { FairTurns } from './dispatch/fair-turns.ts';
import type { Interceptor } from './dispatch/interceptor.ts';
import { Reads } from './dispatch/reads.ts';
import { Returns } from './dispatch/returns.ts';
import { WaitingList } from './dispatch/waiting.ts';
import { WriteBackpressure } from './dispatch/write-backpressure.ts';
import { replyToBug } from './errors.ts';
import { ExpiryBacklog } from './eviction/expiry.ts';
import type { Core, Feature } from './feature.ts';
import { Housekeeper } from './housekeeper.ts';
import { Lifecycle, type ServerExits } from './lifecycle.ts';
import { Listeners } from './listeners.ts';
import { Admin } from './local/admin.ts';
import { LocalServices } from './local/context.ts';
import { Saving } from './local/saving.ts';
import { LocalView } from './local/view.ts';
import { CopyGuard } from './node/copies/copy-guard.ts';
import { ServerEvents } from './node/events.ts';
import { Node } from './node/node.ts';
import { OwnCommands } from './node/own-commands.ts';
import { PeerDoor } from './node/peer-door.ts';
import type { Services } from './node/services/services.ts';
import { TimeAdvance } from './owner/time-advance.ts';
import { Announcer } from './policy/announcements.ts';
import { SaveRules } from './policy/save-rules.ts';
import { SharedSettings } from './policy/shared-settings.ts';
import { StalenessBound } from './policy/staleness.ts';
import { ProxyClient } from './proxy/client.ts';
import { ProxyLinks } from './proxy/links.ts';
import { ProxyObservation } from './proxy/observation.ts';
import { Exchange } from './pubsub/exchange.ts';
import { ReplicaListener } from './replica-listener.ts';
import { CacheWatch } from './scripts/cache-watch.ts';
import { Clients, clientIdBase } from './session/clients.ts';
import { Complaints } from './session/complaints.ts';
import { Output } from './session/output.ts';
import { Sessions } from './sessions.ts';
import { StandalonePort } from './standalone/standalone-port.ts';
import { Statistics } from './statistics.ts';
import { Status } from './status/status.ts';
import { Voucher } from './voucher.ts';
import { Witnesses } from './witness/witnesses.ts';

export interface ServerSetup extends ServerExits {
  readonly world: World;
  readonly config: Config;
  readonly logger: Logger;
  /** Gives the second thread what it needs to tell other nodes that this one is alive while it is busy. */
  readonly vouch: (orders: LifeOrders) => void;
  /** Constructs the features. Without any, the server is one Raft group that serves Redis's commands. */
  readonly features: (core: Core) => readonly Feature[];
}

/**
 * One balsa node. This class only constructs its parts. Each part declares which of the others it uses, and
 * hears an event after the parts that were constructed before it.
 */
export class Server {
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
  readonly waiting: WaitingList;
  readonly node: Node;
  readonly time: TimeAdvance;
  readonly copies: CopyGuard = new CopyGuard(this);
  readonly listeners: Listeners;
  readonly facts: NodeFacts;
  readonly proxy: ProxyClient;
  readonly own: OwnCommands;
  readonly staleness: StalenessBound = new StalenessBound(this);
  readonly scriptCache: CacheWatch = new CacheWatch();
  readonly demotion: Demotion;
  readonly admin: Admin;
  readonly reads: Reads;
  readonly backpressure: WriteBackpressure;
  readonly held: ElectionHold;
  readonly access: Access;
  readonly pubsub: Exchange;
  readonly dispatcher: Dispatcher;
  readonly sessions: Sessions;
  readonly proxyLinks: ProxyLinks;
  readonly peerDoor: PeerDoor;
  readonly saving: Saving;
  readonly status: Status;
  readonly dataPort: DataPort;
  readonly standalone: StandalonePort;
  readonly lifecycle: Lifecycle;
  readonly features: Feature[] = [];
  readonly interceptors: Interceptor[] = [];
  readonly services: Services = {};
  readonly #output: Output;
  readonly #complaints: Complaints;

  // `Shared` describes these functions. They are bound, so that they can be passed on alone.
  readonly now = (): MonotonicMs => this.world.clock.monotonic();
  readonly later = (callback: () => void): void => this.world.timers.turnEnd(callback);
  readonly touch = (): void => this.#output.schedule();
  readonly address = (): Place => this.listeners.advertised();
  readonly complain = (text: string): void => this.#complaints.add(text);
  readonly onBug = (name: string, error: unknown): ErrorReply =>
    replyToBug(this.logger, name, error);

  constructor(setup: ServerSetup) {
    const { world, config, logger } = setup;
    this.world = world;
    this.config = config;
    this.settings = config.settings;
    this.logger = logger;
    this.startedAt = this.now();
    this.runId = randomDigits(world.random, 5);
    this.table = wholeTable(world.scripts, undefined, () => this.node.level);
    this.statistics = new Statistics(this);
    this.#complaints = new Complaints(this.now, (text) => logger.notice(text));
    this.clients = new Clients(this.complain, world, clientIdBase(this.runId));
    const fairTurns = new FairTurns(this);
    this.waiting = new WaitingList(world, this.events);
    this.#output = new Output(world, this.waiting, () => this.#flushLinks());
    this.node = this.#makeNode();
    this.time = new TimeAdvance(this);
    const sharedSettings = new SharedSettings(this);
    this.listeners = new Listeners(this);
    this.facts = new NodeFacts(this);
    this.proxy = new ProxyClient(this, new ProxyObservation(this));
    const earlyEvents = this.events.reservePlace();
    this.own = new OwnCommands(this);
    this.demotion = new Demotion(this);
    this.admin = new Admin(this, this.table);
    this.reads = new Reads(this);
    this.backpressure = new WriteBackpressure(this);
    new Housekeeper(this);
    new ExpiryBacklog(this);
    this.held = new ElectionHold(this);
    this.access = new Access(this);
    this.pubsub = new Exchange(this);
    this.dispatcher = new Dispatcher(this, fairTurns);
    this.sessions = new Sessions(this, this.#output, fairTurns, new Returns(this));
    this.proxyLinks = new ProxyLinks(this.sessions, this.events);
    this.peerDoor = new PeerDoor(this);
    this.saving = new Saving(this);
    this.status = new Status(this);
    const services = new LocalServices(this, this.table, new LocalView(this, this.admin));
    this.dataPort = new DataPort(this, services);
    this.standalone = new StandalonePort(this, this.dataPort, sharedSettings);
    new Witnesses(this);
    new SaveRules(this);
    new Announcer(this);
    new Voucher(this, setup.vouch);
    this.lifecycle = new Lifecycle(this, this.#output, setup);
    for (const feature of setup.features({ ...this, earlyEvents })) this.#add(feature);
    config.onChange((name) => this.#reconfigure(name));
  }

  #add(feature: Feature): void {
    this.features.push(feature);
    Object.assign(this.services, feature.services);
    if (feature.interceptor !== undefined) this.interceptors.push(feature.interceptor);
    this.proxy.routing ??= feature.routing;
  }

  #makeNode(): Node {
    const { world, settings, logger, table, address } = this;
    const events = new ReplicaListener(this, this.#output);
    const started = (replica: Replica): void => {
      this.reads.attach(replica);
      replica.roster.setOtherPorts(replica.self, address());
    };
    return new Node({ world, settings, logger, table, address, events, started });
  }

  #flushLinks(): void {
    this.proxy.flush();
    this.proxyLinks.flush();
  }

  #reconfigure(name: string): void {
    if (name === 'loglevel') this.logger.level = this.settings.loglevel;
    if (name === 'raft.cluster-secret') this.node.checkSecret();
    this.pubsub.tracking.trim();
    this.node.replica?.reconfigure();
    for (const connection of this.clients.all()) connection.reconfigure();
  }

  /** Reads the users, listens, then opens what is on disk. `ready` gets why it cannot run, or null. */
  start(ready: (error: Error | null) => void): void {
    this.lifecycle.start(ready);
  }

  /** Stops gracefully, with a transfer of leadership and a flush, or at once. */
  shutdown(how: 'graceful' | 'now'): void {
    this.lifecycle.shutdown.begin(how, null);
  }
}
