import { Queue, Worker } from 'bullmq';
import { eventually } from '../support/real-cluster.ts';
import { PATIENCE } from '../system/failover/faults.ts';

const MAX_OUTSTANDING = 1000;
/** The jobs of a worker whose node has died run again soon, however often that happens. */
const WORKER_OPTIONS = {
  concurrency: 4,
  lockDuration: 10_000,
  stalledInterval: 5000,
  maxStalledCount: 1000,
};

function connectionTo(port: number) {
  return { connection: { url: `redis://127.0.0.1:${port}` } };
}

/** A BullMQ producer and a worker at each port. Every job that was accepted must run at least once. */
export class Jobs {
  completed = 0;
  readonly #queues: readonly Queue[];
  readonly #workers: readonly Worker[];
  readonly #outstanding: Set<number> = new Set();
  #added = 0;

  constructor(ports: readonly number[]) {
    const run = async ({ data }): Promise<void> => {
      if (this.#outstanding.delete(data.number)) this.completed++;
    };
    this.#queues = ports.map((port) => new Queue('soak', connectionTo(port)));
    this.#workers = ports.map(
      (port) => new Worker('soak', run, { ...connectionTo(port), ...WORKER_OPTIONS }),
    );
    // They report each lost connection, and reconnect.
    for (const client of [...this.#queues, ...this.#workers]) client.on('error', () => {});
  }

  /** Adds a job unless too many wait. Every tenth is delayed. */
  async add(): Promise<void> {
    if (this.#outstanding.size >= MAX_OUTSTANDING) return;
    const number = this.#added++;
    // A worker may run it before the producer has its reply.
    this.#outstanding.add(number);
    await this.#queues[number % this.#queues.length]
      .add('job', { number }, { removeOnComplete: 100, delay: number % 10 === 0 ? 1000 : 0 })
      .catch(() => this.#outstanding.delete(number));
  }

  /** Waits for the accepted jobs, and returns the problems. */
  async finish(): Promise<string[]> {
    const left = this.#outstanding;
    const problems = await eventually(
      'all jobs',
      () => (left.size === 0 ? [] : undefined),
      3 * PATIENCE,
    ).catch(() => [
      `${left.size} accepted jobs never ran, such as ${[...left].slice(0, 5).join(', ')}`,
    ]);
    await Promise.all([...this.#workers, ...this.#queues].map((client) => client.close()));
    return problems;
  }
}
