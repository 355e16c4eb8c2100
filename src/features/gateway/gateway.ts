import { fail } from '../../base/assert.ts';
import type { DataCommand } from '../../commands/command.ts';
import { slotOfCommand } from '../../commands/slots/slot-of.ts';
import { ConfigError } from '../../config/directives.ts';
import type { Frame } from '../../replica/links/frame.ts';
import { readNumbers } from '../../replica/links/packed-numbers.ts';
import type { Args } from '../../resp/args.ts';
import { encodeCommand } from '../../resp/command-encoder.ts';
import { ReplyWriter } from '../../resp/encoder.ts';
import { isError } from '../../resp/reply.ts';
import type { Core } from '../../server/feature.ts';
import { listensBeyondLoopback } from '../../server/listeners.ts';
import type { Fields } from '../../server/local/info-sections.ts';
import { callTimeout } from '../../server/node/hold-time.ts';
import type { GatewayService } from '../../server/node/services/gateway.ts';
import type { ExternalLogins } from '../../server/node/services/services.ts';
import { decodeCommand } from '../../server/observe/carried.ts';
import type { GroupRouting } from '../../server/proxy/client.ts';
import type { Session } from '../../server/session/session.ts';
import { NO_SLOT } from '../../slots/key-slot.ts';
import { Coordinator } from '../sharding/cross-group/coordinator.ts';
import { allGroupsDestination } from '../sharding/keyspace/all-groups.ts';
import { ChangeWatch } from '../sharding/keyspace/change-watch.ts';
import { GroupSessions } from '../sharding/keyspace/group-session.ts';
import { Suggestions } from '../sharding/placement/suggestions.ts';
import { ForwardingPolicy } from '../sharding/proxy/policy.ts';
import { ClusterMap } from './cluster-map.ts';
import { Discovery } from './discovery.ts';
import { releaseMemoryWhenIdle } from './idle-memory.ts';
import { Leaders } from './leaders.ts';
import { GatewayInfo } from './local/info.ts';
import { GatewayPort } from './local/port.ts';
import { Relay } from './local/relay.ts';
import { RelayedWaits } from './local/waits.ts';
import { Mirror } from './mirror.ts';
import { FRAME_ANSWER, FRAME_ASK, FRAME_SCRIPT_KEYS } from './protocol.ts';
import { GatewayRouting } from './routing.ts';
import { Start } from './start.ts';

/** A gateway is told of each new map, so it need not ask for one. */
const NO_HINTS = { refresh: (): void => {} };
/** Only a leader has locks. */
const NO_LOCKS = { concerns: (): boolean => false, mayUseAnySlot: (): boolean => false };

/** Puts a gateway together, mostly from the parts with which a node reaches other groups. */
export class Gateway implements GatewayService {
  readonly #host: Core;
  readonly #map: ClusterMap = new ClusterMap();
  readonly #discovery: Discovery;
  readonly #leaders: Leaders;
  readonly #coordinator: Coordinator;
  readonly #relay: Relay;
  readonly routing: GroupRouting;
  readonly port: GatewayPort;
  #start: Start | null = null;

  constructor(host: Core) {
    const map = this.#map;
    const mirror = new Mirror(host, host.node.mirror ?? fail('a gateway has a mirror'));
    this.#host = host;
    this.#discovery = new Discovery(host, map, (group) => this.#leaders.isLinked(group));
    const usersCame = (): void => this.#start?.finish();
    this.#leaders = new Leaders(host, { map, mirror, discovery: this.#discovery, usersCame });
    const { links } = this.#leaders;
    const sessions = new GroupSessions(host, links);
    const suggestions = this.#sampleScripts();
    const coordinator = new Coordinator(
      host,
      { store: map, hints: NO_HINTS, suggestions },
      sessions,
    );
    const timeouts = {
      get timeout(): number {
        return callTimeout(host.settings);
      },
    };
    const allGroups = allGroupsDestination({ host, store: map, sessions }, timeouts);
    const bySlot = new ForwardingPolicy(host, {
      store: map,
      links,
      hints: NO_HINTS,
      locks: NO_LOCKS,
      allGroups,
      coordinator,
    });
    this.#coordinator = coordinator;
    this.routing = {
      policy: new GatewayRouting(map, links, bySlot),
      links,
      batches: coordinator.batches,
    };
    this.#relay = new Relay(sessions, map);
    this.port = this.#makePort();
    links.watchers.push({ frame: (group, frame) => this.#answer(group, frame) });
    releaseMemoryWhenIdle(host, this);
    // No turn of a replica ends here, at which a node sends the invalidations that had to wait.
    host.events.pulse.add(() => host.pubsub.tracking.turnEnded());
  }

  /** The home's leader places the keys that scripts keep using together. */
  #sampleScripts(): Suggestions {
    const suggestions = new Suggestions();
    suggestions.onScript = (keys) => {
      const body = encodeCommand(keys.flatMap(({ db, key }) => [`${db}`, key]));
      this.#leaders.links.linkTo(this.#map.home).tell(FRAME_SCRIPT_KEYS, [], body);
    };
    this.#host.events.tick.add(() => suggestions.refill());
    return suggestions;
  }

  #makePort(): GatewayPort {
    const [host, map, leaders, relay] = [this.#host, this.#map, this.#leaders, this.#relay];
    const { links, subscribers } = leaders;
    const changes = new ChangeWatch(host, map, links, {
      ports: () => 'all',
      groups: () => (subscribers.isWatching ? map.groups : []),
    });
    const applied = (): Map<string, number> =>
      new Map(
        map.groups
          .filter((group) => map.hasSlots(group))
          .map((group) => [group, links.linkTo(group).applied]),
      );
    return new GatewayPort(host, {
      relay,
      info: new GatewayInfo(host, { map, relay, isLinked: (group) => leaders.isLinked(group) }),
      waits: new RelayedWaits(host, { relay, applied, copies: () => leaders.copies }),
      memoryRefusal: () => leaders.memoryRefusal,
      confirmSubscriptions: (done) => {
        subscribers.flush();
        changes.confirm(done);
      },
    });
  }

  #answer(group: string, { type, header, body }: Frame): void {
    if (type !== FRAME_ASK) return;
    const numbers = readNumbers(header) ?? [];
    this.port.answer(decodeCommand(body).copy(), (reply) => {
      const writer = new ReplyWriter();
      writer.write(reply, 2);
      this.#leaders.links.linkTo(group).tell(FRAME_ANSWER, numbers, Buffer.from(writer.view()));
    });
    this.#host.touch();
  }

  /** The home's leader checks passwords. Only a user who needs none is decided here. */
  readonly logins: ExternalLogins = {
    decides: (name) => this.#host.access.find(name)?.needsNoPassword !== true,
    logIn: ({ name, password, address, session, done }) =>
      this.#relay.request(this.#map.home, ['AUTH', name, password, address], session, (reply) =>
        done(isError(reply) ? reply : reply === 1 ? 'accepted' : 'refused'),
      ),
    usersChanged: () => {},
  };

  open(ready: (error: Error | null) => void): void {
    const keepLinks = (): string[] => {
      if (this.#map.routes === null) return [];
      this.#leaders.keep();
      this.#leaders.links.tick();
      return this.#leaders.failures();
    };
    this.#start = new Start(this.#host, { discovery: this.#discovery, keepLinks }, (error) =>
      ready(error ?? this.#bindProblem()),
    );
  }

  /** This needs the users. If the cluster loses its password later, protected mode keeps strangers out. */
  #bindProblem(): ConfigError | null {
    const { access, settings } = this.#host;
    const needsLogin = !access.isOpen || settings.requirepass !== '';
    if (needsLogin || !listensBeyondLoopback(settings)) return null;
    return new ConfigError(
      `bind ${settings.bind.join(' ')} would let other machines in, and the cluster's default user has no ` +
        'password. Use bind 127.0.0.1, or set a password',
    );
  }

  slotOf(session: Session, command: DataCommand, args: Args, db: number): number {
    const { view } = this.#map;
    if (view === null) return NO_SLOT;
    const slot = slotOfCommand(this.#host.table, command, args, view, db);
    return this.#coordinator.slotFor(session, command, args, slot);
  }

  get isIdle(): boolean {
    return this.#map.groups.every((group) => this.#leaders.links.linkTo(group).isIdle);
  }

  links(): ReturnType<GatewayService['links']> {
    return this.#map.groups.map((group) => ({
      group,
      failure: this.#leaders.links.failureOf(group) ?? null,
    }));
  }

  whyNotReady(): string | null {
    const { lifecycle, node } = this.#host;
    if (lifecycle.isStopping) return 'shutting down';
    if (node.state === 'up') return this.#leaders.outage();
    return `starting: ${this.#start?.reasons || 'waiting for the cluster'}`;
  }

  infoFields(): Fields {
    const links = this.links();
    const { requests, resent, recovered } = this.#host.proxy.stats;
    return [
      ['gateway_home_group', this.#map.home],
      ['gateway_groups', links.length],
      ['gateway_groups_linked', links.filter(({ failure }) => failure === null).length],
      ['gateway_proxied_commands', requests],
      ['gateway_resent_commands', resent],
      ['gateway_recovered_replies', recovered],
    ];
  }
}
