import type { Prng } from '../../../src/base/prng.ts';
import { isError } from '../../../src/resp/reply.ts';
import { Simulation } from '../machine/sim-world.ts';
import { DEPARTURES, type Departure, type Outcome, type SimClient } from '../sim-client.ts';
import type { SimCluster, SimNode } from '../sim-cluster.ts';
import { CheckedCluster } from './checked-cluster.ts';
import { FAULTS, type Fault } from './faults.ts';
import { QueueBooks } from './queue-books.ts';
import { QUEUE_KINDS, type QueueKind } from './queue-kinds.ts';
import { Trouble } from './trouble.ts';

const PRODUCERS = 1;
const CONSUMERS = 3;
/** Longer than consumers wait, except those that wait forever. */
const CLIENT_TIMEOUT = 8000;
const RECOVERY_LIMIT = 60_000;
/** A dead machine is noticed after one second of idleness and ten of probes. */
const KEEP_ALIVE_MS = 11_500;
/** Faults come in bursts; in between everything must work. */
const BURSTS = 2;
const CALM_MS = 3000;

export interface QueueResult {
  readonly problems: readonly string[];
  readonly delivered: number;
  /** Consumers that left, or do not know whether they were given an item. */
  readonly unanswered: number;
}

/** Producers push numbered items, consumers wait for them, and many leave while they wait. */
class Queue {
  running = 0;
  isStopped = false;
  readonly kind: QueueKind;
  readonly books: QueueBooks;
  readonly #cluster: SimCluster;
  readonly #clients: SimClient[] = [];
  #serial = 0;

  constructor(cluster: SimCluster, kind: QueueKind, trouble: Trouble) {
    this.#cluster = cluster;
    this.kind = kind;
    this.books = new QueueBooks(trouble);
  }

  get #random(): Prng {
    return this.#cluster.simulation.random;
  }

  start(): void {
    for (let i = 0; i < PRODUCERS; i++) this.#produce(this.#client());
    for (let i = 0; i < CONSUMERS; i++) this.#consume(this.#client());
  }

  #client(): SimClient {
    const { nodes } = this.#cluster;
    const first = this.#random.below(nodes.length);
    const addresses = nodes.map((_, i) => this.#cluster.node((first + i) % nodes.length).address);
    this.running++;
    const client = this.#cluster.client(addresses, CLIENT_TIMEOUT);
    this.#clients.push(client);
    return client;
  }

  /** All clients hang up, including those that wait. */
  stop(): void {
    this.isStopped = true;
    for (const client of this.#clients) client.close();
  }

  #produce(client: SimClient): void {
    if (this.#ended()) return;
    const { simulation } = this.#cluster;
    const item = `item${++this.#serial}`;
    const pushed = { item, start: simulation.now, end: null as number | null };
    this.books.pushed.set(item, pushed);
    client.send(this.kind.push(item), (outcome) => {
      if (outcome.kind === 'reply' && !isError(outcome.reply)) pushed.end = simulation.now;
      simulation.after(this.#random.below(400), () => this.#produce(client));
    });
  }

  #consume(client: SimClient): void {
    if (this.#ended()) return;
    const { simulation } = this.#cluster;
    const random = this.#random;
    const start = simulation.now;
    const seconds = random.chance(0.4) ? 0 : 0.05 + random.below(3);
    let left: Departure | null = null;
    let end = 0;
    client.send(this.kind.wait(seconds, `c${++this.#serial}`), (outcome) => {
      if (left === null) end = simulation.now;
      this.#settle(outcome, { start, end, left });
      left ??= 'close';
      simulation.after(random.below(100), () => this.#consume(client));
    });
    if (random.chance(0.3)) {
      simulation.after(random.float() * 20, () => {
        if (client.outstanding > 0) client.send(['PING'], () => {});
      });
    }
    if (random.chance(0.6)) return;
    const how = DEPARTURES[random.below(DEPARTURES.length)] ?? 'close';
    simulation.after(random.chance(0.2) ? random.float() : random.below(600), () => {
      if (left !== null || client.connection === 0) return;
      left = how;
      end = simulation.now;
      client.disconnect(how);
    });
  }

  #settle(outcome: Outcome, was: { start: number; end: number; left: Departure | null }): void {
    const { start, end, left } = was;
    if (outcome.kind === 'unsent') return;
    if (outcome.kind === 'reply') {
      if (!isError(outcome.reply)) {
        const item = this.kind.taken(outcome.reply);
        if (item !== null) this.books.delivered.push(item);
        this.books.waits.push({ start, end });
        return;
      }
      if (!outcome.reply.text.startsWith('TIMEOUT')) return;
    }
    if (outcome.kind === 'unknown' && outcome.silentSince !== null && outcome.silentSince < end) {
      // No reply could reach it any more, though it kept waiting.
      this.books.unanswered.push({ start, end: outcome.silentSince, noticed: end });
      return;
    }
    const noticed = left === 'silence' ? end + KEEP_ALIVE_MS : end;
    this.books.unanswered.push({ start, end, noticed });
  }

  #ended(): boolean {
    if (this.isStopped) this.running--;
    return this.isStopped;
  }
}

/** All nodes but the leader are paused: commands are not committed for a while. */
const stall: Fault = (cluster) => {
  const milliseconds = 100 + cluster.simulation.random.below(1500);
  for (const node of cluster.nodes) {
    if (node.machine.running && !node.leads) node.machine.pause(milliseconds);
  }
};

const KINDS: readonly Fault[] = [...FAULTS, stall, stall, stall];

function trouble(cluster: SimCluster): void {
  const { simulation } = cluster;
  const { random } = simulation;
  for (let i = 1 + random.below(3); i > 0; i--) {
    KINDS[random.below(KINDS.length)]?.(cluster);
    simulation.run(simulation.now + 100 + random.below(1500));
  }
  simulation.run(simulation.now + 3000);
  simulation.network.healAll();
  for (const node of cluster.nodes) if (!node.machine.running) node.restart();
  simulation.run(simulation.now + CALM_MS);
}

/** One run: producers and consumers under faults determined by the seed, then the books are checked. */
export function queue(seed: number, view?: SimNode['view']): QueueResult {
  const simulation = new Simulation({ seed });
  const { random } = simulation;
  const cluster = new CheckedCluster(simulation, 3, [
    ...['--raft.follower-proxy', random.chance(0.6) ? 'yes' : 'no'],
    ...['--raft.election-hold', random.chance(0.3) ? '0' : '3000'],
    ...['--tcp-keepalive', '1'],
  ]);
  if (view !== undefined) for (const node of cluster.nodes) node.view = view;
  cluster.form();
  const watch = new Trouble(cluster);
  cluster.trouble = watch;
  const queues = QUEUE_KINDS.map((kind) => new Queue(cluster, kind, watch));
  const starter = cluster.client();
  for (const { kind } of queues) for (const words of kind.prepare) cluster.ask(starter, words);
  starter.close();
  for (const one of queues) one.start();
  simulation.run(simulation.now + CALM_MS);
  for (let i = 0; i < BURSTS; i++) trouble(cluster);
  for (const one of queues) one.stop();
  cluster.until('the clients end', () => queues.every((q) => q.running === 0), RECOVERY_LIMIT);
  simulation.run(simulation.now + KEEP_ALIVE_MS + CALM_MS);
  watch.stop();
  return {
    problems: [
      ...queues.flatMap((one) => lost(cluster, one)),
      ...nodeProblems(cluster),
      ...cluster.problems,
    ],
    delivered: queues.reduce((sum, { books }) => sum + books.delivered.length, 0),
    unanswered: queues.reduce((sum, { books }) => sum + books.unanswered.length, 0),
  };
}

function lost(cluster: SimCluster, { kind, books }: Queue): string[] {
  const client = cluster.client();
  const replies = kind.left.map((words) => cluster.ask(client, words));
  return books.problems(kind.remaining(replies)).map((problem) => `${kind.name}: ${problem}`);
}

function nodeProblems(cluster: SimCluster): string[] {
  const problems: string[] = [];
  const digests = new Set(cluster.converge());
  if (digests.size !== 1) problems.push(`nodes differ: ${[...digests].join(' ')}`);
  for (const { server } of cluster.nodes) {
    const waiting = server?.node.replica?.waiters.count ?? 0;
    if (waiting > 0) problems.push(`${waiting} commands wait although their clients are gone`);
  }
  return problems;
}
