import { isError } from '../../../src/resp/reply.ts';
import { SLOTS } from '../../../src/slots/key-slot.ts';
import { Simulation } from '../machine/sim-world.ts';
import { plain } from '../scene.ts';
import { SimCluster } from '../sim-cluster.ts';

/** Groups of simulated servers, formed as `redis-cli --cluster create` forms them. */
export class ShardedCluster {
  readonly simulation: Simulation;
  readonly groups: SimCluster[] = [];
  readonly #options: readonly string[];
  #count: number;

  /** `first`: how many machines other clusters of the simulation may have. */
  constructor(simulation: Simulation, options: readonly string[] = [], first = 0) {
    this.#count = first;
    this.simulation = simulation;
    this.#options = ['--cluster-enabled', 'yes', ...options];
  }

  get nodes() {
    return this.groups.flatMap(({ nodes }) => nodes);
  }

  /** Starts empty servers. */
  start(size: number, options: readonly string[] = []): SimCluster {
    const group = new SimCluster(
      this.simulation,
      size,
      [...this.#options, ...options],
      this.#count,
    );
    this.#count += size;
    this.groups.push(group);
    return group;
  }

  /** Starts the groups that are not started yet, and gives all equally many slots. */
  form(sizes: readonly number[]): this {
    for (const [i, size] of sizes.entries()) {
      const bound = (n) => Math.round((n * SLOTS) / sizes.length);
      this.must(
        (this.groups[i] ?? this.start(size)).node(0),
        'CLUSTER',
        'ADDSLOTSRANGE',
        bound(i),
        bound(i + 1) - 1,
      );
    }
    for (const group of this.groups) this.link(group);
    this.settle();
    return this;
  }

  /** Makes the first server of a group meet the cluster, and the others join it. */
  link(group: SimCluster): void {
    const { host, port } = this.groups[0].node(0).address;
    for (const node of group.nodes) this.must(node, 'CLUSTER', 'MEET', host, port);
    const name = this.must(group.node(0), 'CLUSTER', 'MYID');
    for (const node of group.nodes.slice(1)) {
      group.until(
        'it knows the node',
        () => this.view(node).group(name.slice(0, 32)) !== undefined,
      );
      this.must(node, 'CLUSTER', 'REPLICATE', name);
    }
  }

  view(node) {
    return node.server?.services.sharding.store.view ?? null;
  }

  id(i: number): string {
    return this.groups[i].nodes.map((node) => this.view(node)?.state.self).find(Boolean);
  }

  leader(i: number) {
    this.groups[i].until(
      'the group has a leader',
      () => this.groups[i].leader()?.server.services.sharding.store.decides === true,
    );
    return this.groups[i].leader();
  }

  /** A connection to one node, which follows no redirect. */
  client(node, timeout = 0) {
    return this.groups[0].client([node.address], timeout, false);
  }

  /** The reply over a new connection; an error as its text. */
  call(node, ...words) {
    const client = this.client(node);
    let outcome = null;
    client.send(words.map(String), (result) => {
      outcome = result;
    });
    this.groups[0].until(words.join(' '), () => outcome !== null, 300_000);
    client.close();
    if (outcome.kind !== 'reply') return outcome.kind;
    return isError(outcome.reply) ? `-${outcome.reply.text}` : plain(outcome.reply);
  }

  must(node, ...words) {
    const reply = this.call(node, ...words);
    if (typeof reply === 'string' && /^-[A-Z]/.test(reply))
      throw new Error(`${words.join(' ')}: ${reply}`);
    return reply;
  }

  move(from: number, to: number, ...slots) {
    return this.call(this.leader(from), 'RAFT.SLOTS', 'MOVE', this.id(to), ...slots);
  }

  /** No move is under way, old keys are gone, and all running nodes have the same map. */
  get isSettled(): boolean {
    const views = this.nodes
      .filter(({ machine }) => machine.running)
      .map((node) => this.view(node));
    if (views.some((view) => view === null || view.isMoving || view.state.stale.length > 0))
      return false;
    return (
      new Set(views.map(({ state }) => JSON.stringify([state.ranges, state.groups]))).size === 1
    );
  }

  settle(maxTime = 120_000): void {
    const end = this.simulation.now + maxTime;
    do this.pass(200);
    while (!this.isSettled && this.simulation.now < end);
    if (this.isSettled) return;
    const states = this.nodes.map(
      (node) => `${node.machine.name}: ${JSON.stringify(this.view(node)?.state)}`,
    );
    throw new Error(
      `Seed ${this.simulation.seed}: H10: the groups do not settle\n${states.join('\n')}`,
    );
  }

  pass(milliseconds: number): void {
    this.simulation.run(this.simulation.now + milliseconds);
  }
}

export function sharded(
  seed: number,
  sizes: readonly number[],
  options: readonly string[] = [],
): ShardedCluster {
  return new ShardedCluster(new Simulation({ seed }), options).form(sizes);
}

export function addressOf({ address }): string {
  return `${address.host}:${address.port}`;
}
