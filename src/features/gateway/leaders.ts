import { VERSION } from '../../base/version.ts';
import type { Words } from '../../client/connection.ts';
import type { HostPort } from '../../commands/local.ts';
import type { Frame } from '../../replica/links/frame.ts';
import { readNumbers } from '../../replica/links/packed-numbers.ts';
import { ErrorReply, isError } from '../../resp/reply.ts';
import type { Core } from '../../server/feature.ts';
import { groupHoldTime } from '../../server/node/hold-time.ts';
import { shortId } from '../../status/problems.ts';
import { wordsIn } from '../sharding/keyspace/change-sender.ts';
import type { GroupLink } from '../sharding/proxy/group-link.ts';
import { GroupLinks, type LinkWatcher } from '../sharding/proxy/group-links.ts';
import type { LinkTargets } from '../sharding/proxy/link-targets.ts';
import type { ClusterMap } from './cluster-map.ts';
import type { Discovery } from './discovery.ts';
import type { Mirror } from './mirror.ts';
import {
  FRAME_REPORT,
  FRAME_STATE,
  FRAME_USERS,
  type GatewayReport,
  type GroupState,
  readState,
} from './protocol.ts';
import { SubscriberReports } from './subscriptions.ts';

/** Election timeouts without a link after which the gateway looks for other addresses and another home. */
const DOWN_ELECTIONS = 3;
/** Milliseconds between two searches, two reports of the number of clients, and two warnings. */
const SEARCH_INTERVAL = 1000;
const REPORT_INTERVAL = 1000;
const WARNING_INTERVAL = 30_000;

interface Parts {
  readonly map: ClusterMap;
  readonly mirror: Mirror;
  readonly discovery: Discovery;
  /** The home has told the users. */
  readonly usersCame: () => void;
}

/** Keeps a gateway's links to the leaders of all groups open, and takes in what those tell. */
export class Leaders implements LinkTargets, LinkWatcher {
  readonly #host: Core;
  readonly #parts: Parts;
  readonly links: GroupLinks;
  readonly subscribers: SubscriberReports;
  /** By group: what its leader has last told. */
  readonly #states: Map<string, GroupState> = new Map();
  /** The last report to the home. */
  #reported = { home: '', clients: 0, at: 0 };
  #searchAt = 0;
  /** When the log last said that a group is out of reach. It is null while all can be reached. */
  #warnedAt: number | null = null;

  constructor(host: Core, parts: Parts) {
    this.#host = host;
    this.#parts = parts;
    this.links = new GroupLinks(host, parts.map, this);
    // The leader must have the subscribers before it is asked for the messages that they have missed.
    this.links.watchers.push(this);
    this.subscribers = new SubscriberReports(host, () =>
      parts.map.groups.map((group) => this.links.linkTo(group)),
    );
    host.events.tick.add(() => {
      this.keep();
      this.#searchIfDown();
    });
  }

  addresses(group: string): readonly HostPort[] {
    return this.#parts.map.addresses(group);
  }

  linkCommand(group: string, origin: readonly string[], isInDoubt: boolean): Words {
    return [
      'RAFT.GATEWAY',
      'LINK',
      this.#parts.map.clusterOf(group),
      ...origin,
      isInDoubt ? '1' : '0',
    ];
  }

  mayIdle(): boolean {
    return !this.subscribers.isWatching && this.#host.pubsub.tracking.counts().clients === 0;
  }

  /** A group that has just joined refuses the gateway's login until it has the cluster's users. */
  mayPass(group: string): boolean {
    const age = this.#host.now() - this.links.linkTo(group).readyAt;
    const hasJoined = this.#states.size > 0 && !this.#states.has(group);
    return hasJoined && age < this.#host.settings.raftElectionTimeout;
  }

  expectsAllKeys(): boolean {
    return this.#parts.map.view === null;
  }

  isLinked(group: string): boolean {
    return this.links.linkTo(group).isReady;
  }

  /** Every committed write is on so many nodes besides its leader, in whichever group. */
  get copies(): number {
    return Math.min(...this.#parts.map.groups.map((group) => this.#states.get(group)?.copies ?? 0));
  }

  get memoryRefusal(): ErrorReply | null {
    const { map } = this.#parts;
    const text = this.#states.get(map.home)?.memoryRefusal;
    const isFull = (group: string): boolean => Boolean(this.#states.get(group)?.memoryRefusal);
    return text && map.groups.every(isFull) ? new ErrorReply(text) : null;
  }

  /** Opens the links that are missing, and keeps the home informed. */
  keep(): void {
    const { map } = this.#parts;
    const { groups } = map;
    for (const group of this.#states.keys())
      if (!groups.includes(group)) this.#states.delete(group);
    const usable = groups.filter((group) => this.isLinked(group) && map.hasSlots(group));
    const isFit = usable.includes(map.home) || (map.hasSlots(map.home) && !this.#isDown(map.home));
    if (!isFit && usable[0] !== undefined) map.moveHome(usable[0]);
    const { home, clients, at } = this.#reported;
    if (home !== map.home) this.#homeMoved(home);
    else if (clients !== this.#host.clients.count && this.#host.now() - at >= REPORT_INTERVAL)
      this.#report(home);
  }

  #homeMoved(former: string): void {
    const { map, mirror } = this.#parts;
    if (map.groups.includes(former)) this.#report(former);
    this.#report(map.home);
    const state = this.#states.get(map.home);
    if (state !== undefined) mirror.takeState(state);
  }

  #report(group: string): void {
    const { settings, clients } = this.#host;
    const { map, mirror } = this.#parts;
    const report: GatewayReport = {
      version: VERSION,
      port: settings.port || settings.tlsPort,
      clients: clients.count,
      isHome: group === map.home,
      users: mirror.digest,
    };
    this.links.linkTo(group).tell(FRAME_REPORT, [], Buffer.from(JSON.stringify(report), 'latin1'));
    if (report.isHome)
      this.#reported = { home: group, clients: report.clients, at: this.#host.now() };
  }

  ready(group: string, link: GroupLink): void {
    this.#report(group);
    this.subscribers.tellAll(link);
  }

  frame(group: string, { type, header, body }: Frame): void {
    const { map, mirror, usersCame } = this.#parts;
    if (type === FRAME_STATE) this.#takeState(group, body.latin1Slice());
    else if (type === FRAME_USERS && group === map.home) {
      mirror.takeUsers(wordsIn(body), readNumbers(header)?.[0] === 1);
      usersCame();
    }
  }

  #takeState(group: string, text: string): void {
    const { map, mirror } = this.#parts;
    // The link to a group that has left stays open for its last replies, and its map is out of date.
    if (!map.groups.includes(group)) return;
    const state = readState(text);
    if (isError(state)) {
      this.links.linkTo(group).renew(state.text, this.#host.settings.raftElectionTimeout);
      return;
    }
    this.links.rename(group, state.directory.group);
    this.#states.set(state.directory.group, state);
    map.told(state.directory);
    if (state.directory.group === map.home) mirror.takeState(state);
    this.keep();
    this.#host.proxy.advanceAll();
  }

  #isDown(group: string): boolean {
    const { isReady, readyAt } = this.links.linkTo(group);
    return (
      !isReady &&
      this.#host.now() - readyAt > DOWN_ELECTIONS * this.#host.settings.raftElectionTimeout
    );
  }

  /** Returns why no key can be served, or null. A group counts as lost only after an election's time. */
  outage(): string | null {
    const { map } = this.#parts;
    const since = this.#host.now() - groupHoldTime(this.#host.settings);
    const links = map.groups
      .filter((group) => map.hasSlots(group))
      .map((group) => this.links.linkTo(group));
    if (links.some(({ isReady, readyAt }) => isReady || readyAt >= since)) return null;
    return this.failures().join('; ') || 'no group has slots';
  }

  /** Describes each link that is down. */
  failures(): string[] {
    return this.#parts.map.groups.flatMap((group) => {
      const failure = this.links.failureOf(group);
      return failure === undefined
        ? []
        : `group ${shortId(group)} has no leader in reach (${failure})`;
    });
  }

  #searchIfDown(): void {
    const { logger } = this.#host;
    if (!this.#parts.map.groups.some((group) => this.#isDown(group))) {
      if (this.#warnedAt !== null) logger.notice('The leaders of all groups can be reached again');
      this.#warnedAt = null;
      return;
    }
    if (this.#host.now() < this.#searchAt) return;
    this.#searchAt = Number.POSITIVE_INFINITY;
    this.#parts.discovery.search((failures) => {
      const now = this.#host.now();
      this.#searchAt = now + SEARCH_INTERVAL;
      const ofLinks = this.failures();
      if (
        ofLinks.length === 0 ||
        (this.#warnedAt !== null && now < this.#warnedAt + WARNING_INTERVAL)
      )
        return;
      this.#warnedAt = now;
      logger.warning(
        `Commands wait: ${[...ofLinks, ...failures.map(({ text }) => text)].join('; ')}`,
      );
    });
  }
}
