import { isOwnOfGateway } from '../../../../src/config/gateway/parameters.ts';
import { withNeighbours } from '../../gateway/gateway.ts';
import { isInCluster } from '../checks/observer.ts';
import { type Group, Node, type Settings } from '../fleet.ts';
import { pick } from '../random.ts';
import type { Run } from '../run.ts';

/** Of the nodes' own parameters, these would give a gateway a login or a port that it has no use for. */
const LEFT_OUT = /^(requirepass|masterauth|http-port)$/;

/** A gateway of a run. Its `settings` are those of the nodes, which its clients see through it. */
export class Gateway extends Node {
  readonly #run: Run;
  readonly #login: Settings;
  /** The addresses that its process was started with. */
  #seeds: readonly string[] = [];
  /** The addresses and the Raft clusters that this process has had the chance to hear of. */
  readonly #known: Set<string> = new Set();
  /** Hears of each of its processes. */
  onServer: () => void = () => {};

  constructor(run: Run, login: Settings) {
    const { simulation, fleet, scenario } = run;
    const settings = { ...scenario.settings, 'raft.standalone-port': '6379' };
    // A new one follows the nodes, which may have changed to TLS.
    if (fleet.nodes.some((node) => 'tls-cluster' in node.settings)) settings['tls-cluster'] = 'yes';
    super(simulation, `gateway${fleet.allGateways.length + 1}`, settings, {});
    this.#run = run;
    this.#login = login;
    this.view = (world) => withNeighbours(world, this.machine.address);
  }

  override get isGateway(): boolean {
    return true;
  }

  override get isServing(): boolean {
    return this.machine.running && this.server?.node.state === 'up';
  }

  override get hasJoined(): boolean {
    return this.isServing;
  }

  override get members(): [] {
    return [];
  }

  override get isStray(): boolean {
    return false;
  }

  /** The id of the group that checks its logins. */
  get home(): Group['id'] | undefined {
    return this.server?.services.gateway.infoFields()[0][1];
  }

  /** The servers that can tell it of the cluster. */
  get #members(): Node[] {
    const { fleet } = this.#run;
    return fleet.nodes.filter(
      ({ group, isEmpty, isWitness }) =>
        fleet.groups.includes(group) && !isEmpty && !isWitness && isInCluster(fleet, group),
    );
  }

  /** The first process of a run must find the cluster from one address. Later ones get all current ones. */
  override boot(): void {
    const { fleet, simulation, stirredAt } = this.#run;
    const members = this.#members;
    const some = stirredAt === 0 ? [pick(simulation.random, members)] : members;
    this.#seeds = (some.length > 0 ? some : fleet.nodes).map(({ at }) => at);
    this.#known.clear();
    super.boot();
    this.machine.call(() => this.onServer());
  }

  /** Notes what the leaders must have told it. This does not rely on what it has really kept. */
  learn(): void {
    const { fleet, availability } = this.#run;
    if (this.server === null || this.machine.isPaused) return;
    for (const { group: id, failure } of this.server.services.gateway.links()) {
      const leader = fleet.groups.find((group) => group.id === id)?.leader;
      if (failure !== null || !leader || !availability.serves(leader.group, this)) continue;
      const { clusterId, raft, keyspace } = leader.replica;
      // The link to a group that has been replaced may not have noticed that yet.
      if (this.#known.size > 0 && !this.#known.has(clusterId)) continue;
      const records = keyspace.slots?.state.groups ?? [];
      const nodes = [...raft.configuration.members, ...records.flatMap((record) => record.nodes)];
      for (const { host, port } of nodes) this.#known.add(`${host}:${port}`);
      for (const { cluster = clusterId } of [{}, ...records]) this.#known.add(cluster);
    }
  }

  /**
   * The cluster works, but no member is at an address that the gateway knows, or none can show that it
   * belongs to a Raft cluster that the gateway knows. Or it starts with another cluster's address.
   */
  get isStranded(): boolean {
    const members = this.#members;
    const knows = (id: string): boolean => this.#known.has(id) || this.#known.size === 0;
    const isFound = ({ at, group }: Node): boolean =>
      (this.#seeds.includes(at) || this.#known.has(at)) &&
      (knows(group.clusterId) || group.slots?.state.groups.some(({ cluster }) => knows(cluster)));
    const works = members.some(({ replica }) => replica?.servesReads);
    const strangers = this.isServing ? [] : this.#run.fleet.all.filter((node) => node.isForeign);
    const isMisled = strangers.some(({ at }) => this.#seeds.includes(at));
    return this.machine.running && (isMisled || (works && !members.some(isFound)));
  }

  protected override get startSettings(): Settings {
    const own = Object.entries(this.settings).filter(
      ([name]) => isOwnOfGateway(name) && !LEFT_OUT.test(name),
    );
    const gateway = this.#seeds.join(' ');
    return { ...Object.fromEntries(own), ...this.#login, gateway, bind: '127.0.0.1' };
  }
}
