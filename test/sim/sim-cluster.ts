import { encryptsLinks } from '../../src/replica/links/peer-link.ts';
import { isError, type PushReply, type Reply } from '../../src/resp/reply.ts';
import type { Server } from '../../src/server/server.ts';
import type { World } from '../../src/world/world.ts';
import { type Build, THIS_BUILD } from './builds.ts';
import { SimHttp } from './machine/sim-http.ts';
import type { SimMachine } from './machine/sim-machine.ts';
import type { Simulation } from './machine/sim-world.ts';
import { type Outcome, SimClient, type Words } from './sim-client.ts';

const PORT = 6379;
/** The log is watched rather than INFO, whose count is lost when the node restarts. */
const DIVERGENCE = /diverged|Checksum mismatch at entry/;

/** One complete balsa server on a simulated machine. */
export class SimNode {
  readonly machine: SimMachine;
  readonly options: readonly string[];
  server: Server | null = null;
  /** Listens with `--http-port`. */
  http: SimHttp | null = null;
  exitCode: number | null = null;
  /** What its next process runs. */
  build: Build = THIS_BUILD;
  /** Changes the world that later processes see, for tests that plant a bug. */
  view: (world: World) => World = (world) => world;
  /** Called when its process ends itself, with {@link exitCode} set. */
  onExit: () => void = () => {};
  /** Gets the log lines that report a divergence. */
  onDivergence: (report: string) => void = () => {};

  constructor(machine: SimMachine, options: readonly string[]) {
    this.machine = machine;
    this.options = options;
  }

  get address(): { readonly host: string; readonly port: number } {
    return { host: this.machine.address, port: PORT };
  }

  boot(): void {
    this.exitCode = null;
    this.machine.call((world) => {
      this.server = this.#serve(
        this.view(Object.assign(world, { scripts: this.build.sharedScripts })),
      );
    });
  }

  #serve(world: World): Server {
    const { launch, Logger, ProofOfLife, Server, allFeatures } = this.build;
    const { host } = this.address;
    const asked = launch(
      ['--port', String(PORT), '--bind', host, '--raft.addr', `${host}:${PORT}`, ...this.options],
      () => '',
    );
    if (asked.kind !== 'run') throw new Error(JSON.stringify(asked));
    const second = this.machine.secondThread();
    this.http =
      asked.config.settings.httpPort > 0 ? new SimHttp(this.machine, second.timers) : null;
    const life = new ProofOfLife({
      world: second,
      standsStillFor: () => this.machine.standsStillFor,
    });
    const exited = (code: number): void => {
      this.exitCode = code;
      this.server = null;
      this.onExit();
      this.machine.exit();
    };
    const server = new Server({
      world: this.http === null ? world : { ...world, http: this.http },
      vouch: (orders) =>
        this.machine.tellSecond(() => {
          if (encryptsLinks(orders)) second.network.useTls(orders.tls, () => {});
          life.follow(orders);
        }),
      config: asked.config,
      logger: new Logger({
        pid: world.process.pid,
        wall: () => world.clock.wall(),
        write: (line) => {
          world.process.log(line);
          if (DIVERGENCE.test(line)) this.onDivergence(`${this.machine.name} logged: ${line}`);
        },
        level: 'verbose',
        role: () => 'X',
      }),
      features: allFeatures,
      exited,
      restart: (why) => {
        if (why === 'removed') exited(0);
        this.server = null;
        this.machine.exitAnd(() => this.restart());
      },
    });
    server.start((error) => {
      if (error !== null) throw error;
    });
    return server;
  }

  crash(kind: 'kill' | 'power'): void {
    this.server = null;
    this.machine.crash({ kind });
  }

  restart(): void {
    this.machine.restart();
    this.boot();
  }

  get leads(): boolean {
    return this.machine.running && this.server?.node.replica?.isLeader === true;
  }
}

/** A node is loading; or it holds no commands and has no link to the leader yet. */
const PASSING = /^(LOADING|NOTLEADER) /;

/** Several complete servers in one simulation, and clients to drive them. */
export class SimCluster {
  readonly simulation: Simulation;
  readonly nodes: readonly SimNode[];
  readonly #prefix: string;
  #clients = 0;

  /** `options`: command line options, for all nodes or by number. `first`: number of existing nodes. */
  constructor(
    simulation: Simulation,
    size: number,
    options: readonly string[] | ((node: number) => readonly string[]) = [],
    first = 0,
  ) {
    this.simulation = simulation;
    this.#prefix = first === 0 ? '' : `${first}.`;
    this.nodes = Array.from(
      { length: size },
      (_, i) =>
        new SimNode(
          simulation.machine(`node${first + i + 1}`),
          typeof options === 'function' ? options(i) : options,
        ),
    );
    for (const node of this.nodes) node.boot();
  }

  node(i: number): SimNode {
    const node = this.nodes[i];
    if (node === undefined) throw new Error(`No node ${i}`);
    return node;
  }

  /** Creates a client on a machine of its own. */
  client(
    addresses: readonly { host: string; port: number }[] = this.nodes.map((n) => n.address),
    timeout = 0,
    followMoved = true,
    greeting: readonly Words[] = [],
    push: (message: PushReply) => void = () => {},
  ): SimClient {
    this.#clients++;
    const machine = this.simulation.machine(`${this.#prefix}client${this.#clients}`);
    const options = { addresses, timeout, followMoved, greeting, push };
    return new SimClient({ world: machine.world, ...options });
  }

  /**
   * Sends a command, retries what has not been run for a {@link PASSING} reason, and runs the simulation
   * until it has an outcome.
   */
  ask(client: SimClient, words: Words, maxTime = 60_000): Reply {
    const end = this.simulation.now + maxTime;
    for (;;) {
      const result = this.#outcome(client, words, end);
      if (result === null) throw new Error(`${words.join(' ')}: no outcome in ${maxTime} ms`);
      if (result.kind !== 'reply') throw new Error(`${words.join(' ')}: ${result.reason}`);
      const { reply } = result;
      if (!isError(reply)) return reply;
      if (!PASSING.test(reply.text) || this.simulation.now > end)
        throw new Error(`${words.join(' ')}: ${reply.text}`);
      this.simulation.run(this.simulation.now + 10);
    }
  }

  #outcome(client: SimClient, words: Words, maxTime: number): Outcome | null {
    let outcome: Outcome | null = null;
    client.send(words, (result) => {
      outcome = result;
    });
    this.simulation.run(() => outcome !== null, { maxTime });
    return outcome;
  }

  /** INIT on the first node, JOIN on the others, until all vote. */
  form(id: string = 'c'.repeat(32)): void {
    const [first, ...others] = this.nodes;
    if (first === undefined) return;
    const ask = (node: SimNode, words: Words): void => {
      const client = this.client([node.address]);
      this.ask(client, words);
      client.close();
    };
    ask(first, ['RAFT.CLUSTER', 'INIT', id]);
    for (const node of others) {
      ask(node, ['RAFT.CLUSTER', 'JOIN', `${first.address.host}:${first.address.port}`]);
    }
    this.until('all nodes vote', () => {
      const members = first.server?.node.replica?.raft.committedConfiguration.members ?? [];
      return members.length === this.nodes.length && members.every((m) => m.voting);
    });
  }

  until(what: string, predicate: () => boolean, maxTime = 60_000): void {
    const end = this.simulation.run(predicate, { maxTime: this.simulation.now + maxTime });
    if (end === 'reached') return;
    const tail = this.simulation.lastEvents(40).join('\n');
    throw new Error(
      `Seed ${this.simulation.seed}: ${what}: ${end} at ${this.simulation.now} ms\n${tail}`,
    );
  }

  leader(): SimNode | undefined {
    return this.nodes.find((node) => node.leads);
  }

  /** Runs until every node knows the leader and has applied the same entries; returns their digests. */
  converge(): string[] {
    this.until('all nodes have applied the same', () => this.isConverged);
    return this.digests;
  }

  get isConverged(): boolean {
    const leader = this.leader()?.server?.node.replica ?? null;
    if (leader === null) return false;
    const { last } = leader.raft;
    return this.nodes.every(({ server }) => {
      const r = server?.node.replica ?? null;
      if (r === null || r.snapshots.isLoading || r.leader !== leader.self) return false;
      return r.applied === last && r.raft.last === last;
    });
  }

  get digests(): string[] {
    return this.nodes.map((node) => node.server?.admin.digest().digest ?? '');
  }
}
