import type { Prng } from '../../../src/base/prng.ts';
import { isError, NullArrayReply, type Reply } from '../../../src/resp/reply.ts';
import { Simulation } from '../machine/sim-world.ts';
import type { Outcome, SimClient, Words } from '../sim-client.ts';
import type { SimCluster } from '../sim-cluster.ts';
import { CheckedCluster, type ExpectedErrors } from './checked-cluster.ts';
import { FAULTS, type Fault } from './faults.ts';
import { type Operation, violations } from './history.ts';

const CLIENTS = 5;
const CLIENT_TIMEOUT = 8000;
/** Milliseconds of virtual time after the last fault until there is a leader and all nodes are equal. */
const RECOVERY_LIMIT = 60_000;

export interface ChaosResult {
  readonly seed: number;
  readonly problems: readonly string[];
  readonly operations: number;
  readonly acknowledged: number;
  readonly events: number;
  readonly virtualMs: number;
  readonly hash: string;
  /** Counted by the processes that ran at the end. */
  readonly snapshots: { readonly created: number; readonly received: number };
}

/** Errors after which an operation may still happen, or may have happened. */
function isUnknown(text: string): boolean {
  return text.startsWith('TIMEOUT');
}

interface User {
  readonly id: number;
  readonly client: SimClient;
  /** The client has sent READONLY. */
  readonly readsOld: boolean;
}

class Workload {
  readonly history: Operation[] = [];
  readonly #cluster: SimCluster;
  #serial = 0;
  #stopped = false;
  running = 0;

  constructor(cluster: SimCluster) {
    this.#cluster = cluster;
  }

  start(id: number): void {
    const user = this.#user(id, true);
    this.running++;
    this.#next(user);
  }

  /** A client that starts at any node, and in some of the runs reads that node's own data. */
  #user(id: number, followMoved: boolean): User {
    const { nodes, simulation } = this.#cluster;
    const first = simulation.random.below(nodes.length);
    const addresses = nodes.map((_, i) => this.#cluster.node((first + i) % nodes.length).address);
    const readsOld = simulation.random.chance(0.3);
    const greeting = readsOld ? [['READONLY']] : [];
    // Some never give up: a client left without an answer keeps the workload from ending.
    const timeout = simulation.random.chance(0.4) ? 0 : CLIENT_TIMEOUT;
    const client = this.#cluster.client(addresses, timeout, followMoved, greeting);
    return { id, client, readsOld };
  }

  stop(): void {
    this.#stopped = true;
  }

  #next(user: User): void {
    const { client } = user;
    const { simulation } = this.#cluster;
    if (this.#stopped) {
      this.running--;
      client.close();
      return;
    }
    const burst = simulation.random.chance(0.4) ? 2 + simulation.random.below(8) : 1;
    let open = burst;
    for (let i = 0; i < burst; i++) {
      this.#issue(user, () => {
        open--;
        if (open > 0) return;
        simulation.after(simulation.random.below(60), () => this.#next(user));
      });
    }
  }

  /** Repeatedly increments a counter by WATCH, GET and a transaction. */
  startTransactions(id: number): void {
    const user = this.#user(id, false);
    this.running++;
    this.#nextTransaction(user);
  }

  #nextTransaction(user: User): void {
    const { client } = user;
    const { simulation } = this.#cluster;
    if (this.#stopped) {
      this.running--;
      client.close();
      return;
    }
    const key = `c${simulation.random.below(3)}`;
    const again = (ok: boolean): void => {
      if (!ok) client.disconnect();
      simulation.after(simulation.random.below(80), () => this.#nextTransaction(user));
    };
    let connection = 0;
    const read = (): void => {
      client.send(['GET', key], (got) => {
        // A new connection watches nothing.
        if (!succeeded(got) || connection === 0 || client.connection !== connection) again(false);
        else this.#add(user, { key, value: Number(replyText(got)) + 1, done: again });
      });
    };
    const isPipelined = simulation.random.chance(0.5);
    client.send(['WATCH', key], (watched) => {
      connection = succeeded(watched) ? client.connection : 0;
      if (isPipelined) return;
      if (connection === 0) again(false);
      else read();
    });
    if (isPipelined) read();
  }

  #add(
    { id, client }: User,
    { key, value, done }: { key: string; value: number; done: (ok: boolean) => void },
  ): void {
    const { simulation } = this.#cluster;
    const operation = this.#begin(id, { kind: 'incr', key });
    client.send(['MULTI'], () => {});
    client.send(['SET', key, String(value)], () => {});
    operation.place = client.send(['EXEC'], (outcome) => {
      if (outcome.kind === 'reply' && outcome.reply instanceof NullArrayReply) {
        operation.outcome = 'failed';
      } else {
        settle(operation, outcome, simulation.now);
        operation.value = operation.outcome === 'ok' ? String(value) : null;
      }
      done(operation.outcome === 'ok' || succeeded(outcome));
    });
  }

  #begin(client: number, what: Pick<Operation, 'kind' | 'key'> & Partial<Operation>): Operation {
    const operation: Operation = {
      client,
      start: this.#cluster.simulation.now,
      end: Number.POSITIVE_INFINITY,
      outcome: 'unknown',
      value: null,
      place: { connection: 0, order: 0 },
      mayBeOld: false,
      ...what,
    };
    this.history.push(operation);
    return operation;
  }

  #issue({ id, client, readsOld }: User, done: () => void): void {
    const { simulation } = this.#cluster;
    const { random } = simulation;
    const draw = random.below(10);
    const kind = draw < 4 ? 'incr' : draw < 6 ? 'get-counter' : draw < 8 ? 'set' : 'get';
    const counter = kind === 'incr' || kind === 'get-counter';
    const key = `${counter ? 'c' : 'r'}${random.below(3)}`;
    this.#serial++;
    const written = kind === 'set' ? `v${this.#serial}` : null;
    const words: Words =
      kind === 'incr' ? ['INCR', key] : kind === 'set' ? ['SET', key, written ?? ''] : ['GET', key];
    const mayBeOld = readsOld && words[0] === 'GET';
    const operation = this.#begin(id, { kind, key, value: written, mayBeOld });
    operation.place = client.send(words, (outcome) => {
      settle(operation, outcome, simulation.now);
      done();
    });
  }
}

function succeeded(outcome: Outcome): boolean {
  return outcome.kind === 'reply' && !isError(outcome.reply);
}

function replyText(outcome: Outcome): string {
  return outcome.kind === 'reply' ? textOf(outcome.reply) : '';
}

function settle(operation: Operation, outcome: Outcome, now: number): void {
  if (outcome.kind === 'unknown') return;
  if (outcome.kind === 'unsent' || isError(outcome.reply)) {
    const text = outcome.kind === 'unsent' ? '' : textOf(outcome.reply);
    if (isUnknown(text)) operation.end = now;
    else operation.outcome = 'failed';
    return;
  }
  operation.outcome = 'ok';
  operation.end = now;
  if (operation.kind === 'get')
    operation.value = outcome.reply === null ? null : textOf(outcome.reply);
  else if (operation.kind !== 'set') operation.value = textOf(outcome.reply);
}

function textOf(reply: Reply): string {
  if (isError(reply)) return reply.text;
  return reply === null ? '0' : String(reply);
}

/** What a run does besides the usual. */
export interface ChaosVariant {
  readonly options?: (random: Prng) => readonly string[];
  /** Instead of three or five equal nodes. */
  readonly cluster?: (simulation: Simulation, options: readonly string[]) => CheckedCluster;
  readonly faults?: readonly Fault[];
  /** Errors besides those that every fault causes. */
  readonly expects?: ExpectedErrors;
  /** Called once the cluster is formed. */
  readonly begin?: (cluster: SimCluster) => void;
  /** What must become true after the faults, besides all nodes being equal. */
  readonly isSettled?: (cluster: SimCluster) => boolean;
}

/** One run: faults and load determined by the seed, then recovery, then the history is checked. */
export function chaos(seed: number, faults = 12, variant: ChaosVariant = {}): ChaosResult {
  const simulation = new Simulation({ seed });
  const { random } = simulation;
  const options = [
    ...['--raft.follower-proxy', random.chance(0.6) ? 'yes' : 'no'],
    ...['--raft.append-req-max-count', String(1 + random.below(4))],
    ...['--raft.append-req-max-size', random.chance(0.3) ? '300' : '2mb'],
    ...['--raft.log-max-cache-size', random.chance(0.3) ? '2000' : '64mb'],
    ...['--raft.election-hold', random.chance(0.3) ? '0' : '3000'],
    ...['--raft.follower-reads', random.chance(0.4) ? 'yes' : 'no'],
    ...(variant.options?.(random) ?? []),
  ];
  const kinds = [...FAULTS, ...(variant.faults ?? [])];
  const cluster =
    variant.cluster?.(simulation, options) ??
    new CheckedCluster(simulation, random.chance(0.7) ? 3 : 5, options);
  if (variant.expects !== undefined) cluster.expects = variant.expects;
  const problems: string[] = [];
  const workload = new Workload(cluster);
  try {
    cluster.form();
    variant.begin?.(cluster);
    for (let i = 0; i < CLIENTS; i++) workload.start(i);
    for (let i = 0; i < 2; i++) workload.startTransactions(CLIENTS + i);
    for (let i = 0; i < faults; i++) {
      simulation.run(simulation.now + 100 + random.below(1500));
      const fault = kinds[random.below(kinds.length)];
      fault?.(cluster);
    }
    simulation.run(simulation.now + 5000);
    simulation.network.healAll();
    for (const node of cluster.nodes) if (!node.machine.running) node.restart();
    workload.stop();
    cluster.until('the workload ends', () => workload.running === 0, RECOVERY_LIMIT);
    const { isSettled } = variant;
    if (isSettled !== undefined) cluster.until('all is settled', () => isSettled(cluster));
    const digests = cluster.converge();
    if (new Set(digests).size !== 1) problems.push(`nodes differ: ${digests.join(' ')}`);
    finalReads(cluster, workload.history);
  } catch (error) {
    problems.push(error instanceof Error ? (error.stack ?? error.message) : String(error));
  }
  problems.push(...violations(workload.history), ...cluster.problems);
  return {
    seed,
    problems,
    operations: workload.history.length,
    acknowledged: workload.history.filter((op) => op.outcome === 'ok').length,
    events: simulation.events,
    virtualMs: simulation.now,
    hash: simulation.traceHash(),
    snapshots: snapshotsOf(cluster),
  };
}

function snapshotsOf({ nodes }: SimCluster): ChaosResult['snapshots'] {
  let created = 0;
  let received = 0;
  for (const { server } of nodes) {
    const snapshots = server?.node.replica?.snapshots;
    created += snapshots?.checkpoints.history.created ?? 0;
    received += snapshots?.received ?? 0;
  }
  return { created, received };
}

/** The final value of every key belongs to the history too. */
function finalReads(cluster: SimCluster, history: Operation[]): void {
  const client = cluster.client();
  for (const key of [...new Set(history.map((op) => op.key))].sort()) {
    const start = cluster.simulation.now;
    const reply = cluster.ask(client, ['GET', key]);
    history.push({
      client: -1,
      kind: key.startsWith('c') ? 'get-counter' : 'get',
      key,
      start,
      end: cluster.simulation.now,
      outcome: 'ok',
      value: reply === null && key.startsWith('r') ? null : textOf(reply),
      place: { connection: 0, order: 0 },
      mayBeOld: false,
    });
  }
}
