import { isOwnOfGateway } from '../../../../src/config/gateway/parameters.ts';
import { withNeighbours } from '../../gateway/gateway.ts';
import { isInCluster } from '../checks/observer.ts';
import { type Group, Node, type Settings } from '../fleet.ts';
import type { Run } from '../run.ts';

/** Of the nodes' own parameters, these would give a gateway a login or a port that it has no use for. */
const LEFT_OUT = /^(requirepass|masterauth|http-port)$/;

/** A gateway of a run. Its `settings` are those of the nodes, which its clients see through it. */
export class Gateway extends Node {
  readonly #run: Run;
  readonly #login: Settings;
  /** The nodes whose addresses its process was started with. */
  seeds: readonly Node[] = [];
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

  /** Its first process must find the cluster from one address. Later ones get all that are current. */
  override boot(): void {
    const { fleet, simulation } = this.#run;
    const members = fleet.nodes.filter(
      ({ group, isWitness }) => group !== null && !isWitness && isInCluster(fleet, group),
    );
    const isFirst = this.seeds.length === 0 && this.#run.stirredAt === 0;
    this.seeds = isFirst ? [members[simulation.random.below(members.length)]] : members;
    if (this.seeds.length === 0) this.seeds = fleet.nodes;
    super.boot();
    this.machine.call(() => this.onServer());
  }

  protected override get startSettings(): Settings {
    const own = Object.entries(this.settings).filter(
      ([name]) => isOwnOfGateway(name) && !LEFT_OUT.test(name),
    );
    const gateway = this.seeds.map(({ at }) => at).join(' ');
    return { ...Object.fromEntries(own), ...this.#login, gateway, bind: '127.0.0.1' };
  }
}

/** docs/gateway.md: the operator restarts gateways that cannot follow their cluster. */
export function restartGateways(run: Run): void {
  for (const gateway of run.fleet.gateways) {
    if (!gateway.machine.running) continue;
    run.say(`${gateway.name} is restarted with the current addresses`);
    gateway.crash('kill');
    gateway.restart();
  }
  run.observer.look();
}
