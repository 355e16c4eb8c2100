import { setTimeout as sleep } from 'node:timers/promises';
import { Prng } from '../../src/base/prng.ts';
import { Client } from './client.ts';
import type { Operation } from './history.ts';
import type { LeaderChange } from './record.ts';
import type { Done, Task, Workload } from './workload.ts';

/** Ms between two looks at who leads. */
const LOOKS = 250;
const PREPARATIONS = 50;

interface Setup {
  readonly workload: Workload<unknown>;
  readonly addresses: readonly {
    readonly name: string;
    readonly address: string;
    readonly port: number;
  }[];
  readonly workers: number;
  /** Ms that a worker rests between two operations. */
  readonly pace: number;
  readonly seed: number;
}

/** The clients of a run, and what they saw. */
export class Load {
  readonly operations: Operation[] = [];
  readonly leaders: LeaderChange[] = [];
  readonly #setup: Setup;
  readonly #clients: readonly Client[];
  readonly #began: number = performance.now();
  #isOver = false;
  #done: Promise<unknown> = Promise.resolve();
  /** Of the next process: those with an unknown outcome never go on. */
  #nextProcess: number;

  constructor(setup: Setup) {
    this.#setup = setup;
    const { workload, addresses, workers } = setup;
    this.#nextProcess = workers;
    this.#clients = Array.from(
      { length: workers },
      (_, i) => new Client(addresses, i, workload.readsLocally?.(i) === true),
    );
  }

  now(): number {
    return performance.now() - this.#began;
  }

  async start(): Promise<void> {
    const { workload } = this.#setup;
    const [client] = this.#clients;
    for (let i = 0; workload.prepare !== undefined && client !== undefined; i++) {
      const answer = await workload.prepare(client);
      if (answer.kind === 'ok') break;
      if (i === PREPARATIONS) throw new Error(`the servers do not answer: ${answer.error}`);
      await sleep(100);
    }
    this.#done = Promise.all(this.#clients.map((_, worker) => this.#work(worker)));
  }

  /** Notes changes of the leader until the run is over. */
  async watch(ask: () => Promise<Omit<LeaderChange, 'at'>>): Promise<void> {
    while (!this.#isOver) {
      const found = await ask();
      const last = this.leaders.at(-1);
      if (last?.node !== found.node || last.term !== found.term) {
        this.leaders.push({ at: this.now(), ...found });
      }
      await sleep(LOOKS);
    }
  }

  async #work(worker: number): Promise<void> {
    const { workload, pace, seed } = this.#setup;
    const task = this.#task(worker, new Prng(seed, worker + 1));
    let process = worker;
    while (!this.#isOver) {
      const rest = workload.rest?.(task) ?? 0;
      if (rest > 0) await this.#sleep(rest);
      if (this.#isOver) break;
      const start = this.now();
      const { node } = task.client;
      const done = await workload.operate(task);
      this.#note(done, { process, node, start });
      if (done.outcome === 'unknown') process = this.#nextProcess++;
      // What cannot be served now is not asked for a thousand times a second.
      await sleep(done.outcome === 'ok' ? pace : Math.max(pace, 20));
    }
  }

  /** Less if the run ends. */
  async #sleep(milliseconds: number): Promise<void> {
    const end = this.now() + milliseconds;
    while (!this.#isOver && this.now() < end) await sleep(Math.min(100, end - this.now()));
  }

  #task(worker: number, random: Prng): Task {
    const client = this.#clients[worker];
    if (client === undefined) throw new Error('a worker has a client');
    return { client, random, worker, now: () => this.now() };
  }

  #note(
    { outcome, action, error }: Done<unknown>,
    begun: { readonly process: number; readonly node: string; readonly start: number },
  ): void {
    const end = outcome === 'unknown' ? Number.POSITIVE_INFINITY : this.now();
    this.operations.push({
      ...begun,
      end,
      outcome,
      action,
      ...(error === undefined ? {} : { error, failedAt: this.now() }),
    });
  }

  hasClientAt(node: string): boolean {
    return this.#clients.some((client) => client.node === node);
  }

  /** About half of the clients lose their connections. */
  loseClients(random: Prng): number {
    const lost = this.#clients.filter(() => random.below(2) === 0);
    for (const client of lost) client.close();
    return lost.length;
  }

  async stop(): Promise<void> {
    this.#isOver = true;
    await this.#done;
  }

  /** What the workload reads when everything is mended. Returns the errors, if there are any. */
  async finish(): Promise<readonly string[]> {
    const { workload, seed } = this.#setup;
    const task = {
      ...this.#task(0, new Prng(seed, 0)),
      client: new Client(this.#setup.addresses, 0),
    };
    const start = this.now();
    const process = this.#nextProcess++;
    const all = (await workload.finish?.(task)) ?? [];
    for (const done of all) this.#note(done, { process, node: task.client.node, start });
    task.client.close();
    workload.close?.();
    for (const client of this.#clients) client.close();
    return all.flatMap(({ outcome, error = '' }) => (outcome === 'ok' ? [] : [error]));
  }
}
