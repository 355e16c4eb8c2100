import { type LogIndex, NO_INDEX } from '../../../base/ids.ts';
import { fanOut } from '../../../client/fan-out.ts';
import { setPolicy } from '../../../commands/policy/stored.ts';
import { FRAME_SUBSCRIBERS, type Frame } from '../../../replica/links/frame.ts';
import { readNumbers } from '../../../replica/links/packed-numbers.ts';
import { readSubscribers } from '../../../replica/links/published.ts';
import { MAX_FOREIGN_ORIGINS } from '../../../replica/outcomes/outcomes.ts';
import type { Replica } from '../../../replica/replica.ts';
import { Args } from '../../../resp/args.ts';
import { encodeCommand } from '../../../resp/command-encoder.ts';
import { ErrorReply, isError, type Reply } from '../../../resp/reply.ts';
import type { Core } from '../../../server/feature.ts';
import type { ProxyServer } from '../../../server/proxy/server.ts';
import type { Session } from '../../../server/session/session.ts';
import type { GatewayStatus } from '../../../status/types.ts';
import type { Groups } from '../../sharding/groups.ts';
import { wordsIn } from '../../sharding/keyspace/change-sender.ts';
import type { LinkRequest } from '../../sharding/proxy/inbound-links.ts';
import {
  FRAME_ANSWER,
  FRAME_REPORT,
  FRAME_SCRIPT_KEYS,
  FRAME_STATE,
  FRAME_USERS,
  readReport,
} from '../protocol.ts';
import { changedUsers, type PublicUsers, publicUsers, stateOf } from './group-state.ts';
import { LinkedGateway } from './linked-gateway.ts';
import { mayLink } from './permissions.ts';

/** Each needs a history of outcomes, and dead ones keep theirs for a while. */
const MAX_GATEWAYS: number = MAX_FOREIGN_ORIGINS / 2;
const TOO_MANY = new ErrorReply(
  `ERR this cluster has ${MAX_GATEWAYS} gateways, which is the limit. Stop some`,
);
/** Milliseconds without any gateway after which the members stop keeping messages for them. */
const UNUSED_AFTER = 600_000;

/** On a leader: the gateways that have a link to it. It keeps them informed of the group and its users. */
export class GatewayLinks {
  readonly #host: Core;
  readonly #groups: Groups;
  readonly #gateways: Map<number, LinkedGateway> = new Map();
  /** What all of them were last told, and what that was made from. */
  #state = '';
  #stateSources: readonly unknown[] = [];
  #users: PublicUsers | null = null;
  #usersSources: readonly unknown[] = [];
  #usedAt: number;
  /** The entry that last changed the policy `gateways`. */
  #policyEntry: LogIndex = NO_INDEX;

  constructor(host: Core, groups: Groups) {
    this.#host = host;
    this.#groups = groups;
    this.#usedAt = host.now();
    host.events.turnEnded.add(() => this.tellChanges());
    host.events.memberTick.add((replica) => this.#tick(replica));
    host.events.leadershipChanged.add(() => {
      this.#usedAt = host.now();
      this.#policyEntry = NO_INDEX;
    });
    host.config.onChange(() => {
      this.#stateSources = [];
      this.#usersSources = [];
      this.tellChanges();
    });
  }

  /** Turns the connection into the link of a gateway. Returns why it cannot, or null. */
  accept(leader: Replica, session: Session, request: LinkRequest): ErrorReply | null {
    const { user } = session;
    const isKnown = this.#gateways.has(Number(request.origin));
    if (!isKnown && this.#gateways.size >= MAX_GATEWAYS) return TOO_MANY;
    // The fence of the link follows this entry, so the gateway begins after it.
    this.#setPolicy(leader, true);
    const link = this.#groups.inbound.accept(session, {
      ...request,
      isAllowed: () => mayLink(this.#host.access.find(user)) && request.isAllowed(),
      opened: (opened) => {
        const gateway = this.#add(leader, opened, user);
        return (frame) => this.#receive(gateway, frame);
      },
    });
    return isError(link) ? link : null;
  }

  /** From here on the link's commands are filtered, so this must precede the first of them. */
  #add(leader: Replica, link: ProxyServer, user: string): LinkedGateway {
    const gateway = new LinkedGateway(this.#host, link, user);
    link.gateway = gateway;
    this.#gateways.get(link.from)?.subscribers.clear();
    this.#stateSources = [];
    this.#refresh(leader);
    this.#gateways.set(link.from, gateway);
    gateway.send(FRAME_STATE, [], Buffer.from(this.#state, 'latin1'));
    return gateway;
  }

  /** Called at the end of each turn, ahead of its replies. So a gateway hears of a change before them. */
  tellChanges(): void {
    const { replica } = this.#host.node;
    if (this.#gateways.size > 0 && replica?.isLeader === true) this.#refresh(replica);
  }

  #refresh(replica: Replica): void {
    const { keyspace, raft } = replica;
    const users = this.#host.access.keyspace;
    const [slots, members, level] = this.#stateSources;
    if (slots !== keyspace.slots || members !== raft.configuration || level !== keyspace.level) {
      this.#stateSources = [keyspace.slots, raft.configuration, keyspace.level];
      this.#tellState(replica);
    }
    if (this.#usersSources[0] === users && this.#usersSources[1] === users.usersVersion) return;
    this.#usersSources = [users, users.usersVersion];
    this.#tellUsers();
  }

  #tellState(replica: Replica): void {
    const state = JSON.stringify(stateOf(this.#host, replica, this.#groups));
    if (state === this.#state) return;
    this.#state = state;
    const body = Buffer.from(state, 'latin1');
    for (const gateway of this.#gateways.values()) gateway.send(FRAME_STATE, [], body);
  }

  #tellUsers(): void {
    const before = this.#users;
    const users = publicUsers(this.#host.access);
    this.#users = users;
    if (users.digest === before?.digest) return;
    const body = encodeCommand([users.digest, ...changedUsers(before, users)]);
    for (const gateway of this.#atHome()) gateway.send(FRAME_USERS, [0], body);
  }

  #receive(gateway: LinkedGateway, frame: Frame): void {
    const { type, header, body } = frame;
    if (type === FRAME_REPORT) this.#reported(gateway, body);
    else if (type === FRAME_ANSWER) gateway.answered(readNumbers(header)?.[0] ?? 0, body);
    else if (type === FRAME_SCRIPT_KEYS) this.#noteScript(wordsIn(body));
    else if (type === FRAME_SUBSCRIBERS) {
      const report = readSubscribers(frame);
      if (report === null || !gateway.subscribers.heard(report)) gateway.link.close();
    }
    this.#host.touch();
  }

  #reported(gateway: LinkedGateway, body: Buffer): void {
    const report = readReport(body.latin1Slice());
    const users = this.#users;
    if (isError(report) || users === null) {
      gateway.link.close();
      return;
    }
    const isNew = report.isHome && !gateway.isHome;
    gateway.report = report;
    if (!isNew) return;
    const isWhole = report.users !== users.digest;
    const words = [users.digest, ...(isWhole ? changedUsers(null, users) : [])];
    gateway.send(FRAME_USERS, [Number(isWhole)], encodeCommand(words));
  }

  /** A gateway makes no placement rules. This node does, as if the script were of its own client. */
  #noteScript(words: readonly string[]): void {
    const keys = [];
    for (let i = 0; i + 1 < words.length; i += 2)
      keys.push({ db: Number(words[i]), key: words[i + 1] ?? '' });
    const count = this.#host.node.replica?.keyspace.count ?? 0;
    if (keys.every(({ db }) => db >>> 0 === db && db < count))
      this.#groups.suggestions.note(keys, true);
  }

  #tick(replica: Replica): void {
    const now = this.#host.now();
    for (const [origin, gateway] of this.#gateways) {
      if (!gateway.link.isClosed) continue;
      this.#gateways.delete(origin);
      gateway.subscribers.clear();
    }
    const { leader } = this.#groups.store;
    if (leader === null) return;
    if (this.#gateways.size > 0) {
      this.#usedAt = now;
      // Members' addresses, the other groups' levels and free memory change without a new map.
      this.#tellState(replica);
      this.#setPolicy(leader, true);
    } else if (now - this.#usedAt > UNUSED_AFTER) this.#setPolicy(leader, false);
  }

  /** While the log says that the group has gateways, all members keep the latest messages for them. */
  #setPolicy(leader: Replica, isOn: boolean): void {
    if (this.#host.pubsub.hasGateways === isOn || leader.applied < this.#policyEntry) return;
    if (leader.space.isStuck) return;
    this.#policyEntry = leader.appender.own(
      Args.of([setPolicy.name, 'gateways', isOn ? 'yes' : '']),
    );
    leader.turns.request();
  }

  #atHome(): LinkedGateway[] {
    return [...this.#gateways.values()].filter(({ isHome }) => isHome);
  }

  list(): GatewayStatus[] {
    return this.#atHome().map((gateway) => gateway.status());
  }

  ask(words: readonly string[], asker: Session | null, done: (replies: Reply[]) => void): void {
    fanOut<LinkedGateway, Reply | undefined>(
      this.#atHome().filter(({ port }) => port !== asker?.port),
      (gateway, answer) => gateway.ask(words, answer),
      (answers) => done([...answers.values()].filter((reply) => reply !== undefined)),
    );
  }
}
