import { FIRST_LEVEL, SECOND_LEVEL } from '../../../base/feature-level.ts';
import { Malformed, readPeerJson } from '../../../base/peer-json/read.ts';
import { NO_TIMEOUT, type Words } from '../../../client/connection.ts';
import { ConnectionError } from '../../../client/errors.ts';
import { GroupClient, type IdentityCheck } from '../../../client/group-client.ts';
import type { HostPort } from '../../../commands/local.ts';
import { dataMembers } from '../../../raft/configuration.ts';
import { isError, type Reply } from '../../../resp/reply.ts';
import { textIn } from '../../../resp/reply-parts.ts';
import { callTimeout } from '../../../server/node/hold-time.ts';
import { peerSetup } from '../../../server/node/peer-setup.ts';
import { isAbsorbed } from '../../../slots/directory.ts';
import type { Introductions } from '../discovery/introductions.ts';
import type { Sightings } from '../discovery/sightings.ts';
import type { Done, GroupsHost } from '../host.ts';
import type { LinkTargets } from '../proxy/link-targets.ts';
import type { SlotStore } from '../slot-store.ts';

/** Election timeouts that a node gets to answer. */
const ANSWER_ELECTIONS = 3;

export interface CallOptions {
  /** Milliseconds after which it is no longer repeated. */
  readonly timeout: number;
  /** A connected node may take as long as it likes. */
  readonly isSlow?: boolean;
  /** It is not idempotent: it is repeated only if it is sure not to have run. */
  readonly isOnce?: boolean;
  /** For a command that does not name its receiver: only a node that says it is in this group gets it. */
  readonly group?: string | undefined;
  /** For a command that does: this node first introduces itself to that group. */
  readonly callee?: string;
}

/**
 * Each lane is a connection. A group without room refuses definitions, which are then repeated, but it still
 * takes the slot maps and released slots that would wait behind them.
 */
type Lane = 'slots' | 'definitions';

/** This node's connections to the leaders of groups. */
export class Calls implements LinkTargets {
  readonly #host: GroupsHost;
  readonly #store: SlotStore;
  readonly #sightings: Sightings;
  readonly introductions: Introductions;
  readonly #byGroup: Record<Lane, Map<string, GroupClient>> = {
    slots: new Map(),
    definitions: new Map(),
  };
  readonly #single: Set<GroupClient> = new Set();

  constructor(
    host: GroupsHost,
    store: SlotStore,
    sightings: Sightings,
    introductions: Introductions,
  ) {
    this.introductions = introductions;
    this.#sightings = sightings;
    this.#host = host;
    this.#store = store;
    host.events.tick.add(() => {
      this.#closeForgotten(this.#byGroup.slots);
      this.#closeForgotten(this.#byGroup.definitions);
    });
    host.events.closing.add(() => {
      const { slots, definitions } = this.#byGroup;
      for (const client of [...slots.values(), ...definitions.values(), ...this.#single])
        client.close();
    });
  }

  #closeForgotten(clients: Map<string, GroupClient>): void {
    for (const [id, client] of clients) {
      const view = this.#store.lastView;
      if (view?.group(id)?.status !== 'forgotten') continue;
      if (!client.isIdle && !isAbsorbed(view.state, id)) continue;
      clients.delete(id);
      client.close();
    }
  }

  get timeout(): number {
    return callTimeout(this.#host.settings);
  }

  /** The nodes of a group, its leader first. */
  addresses(group: string): readonly HostPort[] {
    const view = this.#store.routes;
    if (group === view?.state.self) return this.ownAddresses();
    // Just after a restore, the map still has the addresses of the original cluster.
    const cluster = this.#host.node.replica?.clusterId;
    const isRestored = cluster !== undefined && view?.state.cluster !== cluster;
    return isRestored ? [] : this.#sightings.locate(view?.group(group)?.nodes ?? []);
  }

  ownAddresses(): readonly HostPort[] {
    const { replica } = this.#host.node;
    if (replica === null) return [this.#host.address()];
    const members = dataMembers(replica.raft.configuration).map(
      (one) => replica.member(one.id) ?? one,
    );
    return members.sort(
      (a, b) => Number(b.id === replica.leader) - Number(a.id === replica.leader),
    );
  }

  /** The id by which members are told from other servers at their addresses. Nodes of 0.1 cannot be asked. */
  get ownGroup(): string | undefined {
    const { replica } = this.#host.node;
    if (replica === null || replica.keyspace.level === FIRST_LEVEL) return undefined;
    return replica.keyspace.slots?.state.self ?? replica.clusterId;
  }

  /**
   * The id that a proxy link to this group asks for. A restored group shares its id with its original, so
   * members use their Raft cluster id, which is new. A leader of 0.2 accepts only the group's id.
   */
  #linkName(group: string): string {
    const { replica } = this.#host.node;
    if (replica === null || group !== this.#store.lastView?.state.self) return group;
    return replica.peers.link(replica.leader)?.level === SECOND_LEVEL ? group : replica.clusterId;
  }

  introduction(group: string): IdentityCheck | undefined {
    return this.introductions.checkFor(group);
  }

  linkCommand(group: string, origin: readonly string[]): Words {
    return ['RAFT.SLOTS', 'PROXY', this.#linkName(group), ...origin];
  }

  isConnected(group: string): boolean {
    return this.#byGroup.slots.get(group)?.isConnected === true;
  }

  /** A client of a group's leader, which the caller keeps, and closes. */
  client(group: string): GroupClient {
    return this.#client(() => this.addresses(group), { callee: group });
  }

  /** The same for this node's group, which need not be sharded. */
  ownClient(): GroupClient {
    return this.#client(() => this.ownAddresses(), { group: this.ownGroup });
  }

  #client(
    addresses: () => readonly HostPort[],
    { group, callee }: Pick<CallOptions, 'group' | 'callee'>,
  ): GroupClient {
    const host = this.#host;
    return new GroupClient({
      world: host.world,
      connection: () => peerSetup(host, ANSWER_ELECTIONS * host.settings.raftElectionTimeout),
      addresses,
      identity: () => {
        if (callee !== undefined) return this.introductions.checkFor(callee);
        return group === undefined ? undefined : memberOf(group);
      },
    });
  }

  /** Sends an idempotent command to the leader of a group, after all earlier ones of its lane. */
  toGroup(group: string, words: Words, done: Done, lane: Lane = 'slots'): void {
    let client = this.#byGroup[lane].get(group);
    if (client === undefined) {
      client = this.client(group);
      this.#byGroup[lane].set(group, client);
    }
    client.call(words, { timeout: this.timeout, isIdempotent: true }, done);
  }

  /** The same over a connection of its own. */
  once(addresses: () => readonly HostPort[], words: Words, options: CallOptions, done: Done): void {
    const { timeout, isSlow, isOnce = false } = options;
    const client = this.#client(addresses, options);
    this.#single.add(client);
    const answerTimeout = isSlow === true ? NO_TIMEOUT : undefined;
    client.call(words, { timeout, answerTimeout, isIdempotent: !isOnce }, (reply) => {
      this.#single.delete(client);
      client.close();
      done(reply);
    });
  }
}

function memberOf(group: string): IdentityCheck {
  const other = new ConnectionError(`it is not in group ${group}`, false);
  return {
    question: ['RAFT.SLOTS', 'STATE'],
    judge: (reply) => (isError(reply) ? reply : groupIn(reply) === group ? null : other),
  };
}

function groupIn(state: Reply): string | null {
  const facts = readPeerJson<{ status: { raft: { groupId: string } } }>(
    'groupIdentity',
    textIn(state),
  );
  return facts instanceof Malformed ? null : facts.status.raft.groupId;
}
