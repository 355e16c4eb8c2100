import { setTimeout as sleep } from 'node:timers/promises';
import { FlowProducer, type Job, Queue, Worker } from 'bullmq';
import type { Redis } from 'ioredis';
import t from 'tap';
import { eventually, type RealCluster, type RealNode } from '../../support/real-cluster.ts';
import { ioredis, killLeader, nodeRedis, startCluster } from './clients.ts';

t.setTimeout(120_000);

const JOBS = 1000;
/** Between two of them, so that workers wait now and then. */
const INTERVAL = 6;
const REPEATS = 10;
const LEADER_DEATHS = 3;
const CONCURRENCY = 10;
/** If nobody knows whether a job's end was recorded, it is done again. */
const attempts = 10;
const PATIENCE = 15_000;
const QUEUE = 'jobs';

/** How often each job was done, by its id. */
const done = new Map<string, number>();
/** When the end of a job was acknowledged to its worker. */
const acknowledged = new Map<string, number>();
/** Jobs that somebody asked for after that, and got. */
const again: string[] = [];

/** A worker with a connection of its own. */
class Hand {
  readonly #worker: Worker;
  readonly #disconnect: () => void;

  constructor(connection: object, disconnect: () => void) {
    this.#disconnect = disconnect;
    this.#worker = new Worker(QUEUE, work, {
      connection,
      concurrency: CONCURRENCY,
      lockDuration: 3000,
      stalledInterval: 1000,
      maxStalledCount: 10,
    });
    this.#worker.on('error', () => {});
    this.#worker.on('completed', (job) => acknowledged.set(job.id ?? '', Date.now()));
  }

  /** Drops what it has in hand, or the command in which it waits for more. */
  async die(): Promise<void> {
    await this.#worker.close(true).catch(() => {});
    this.#disconnect();
  }
}

/** How many jobs are in which state, once all are completed, or nothing changes that any more. */
async function settled(queue: Queue, jobs: number): Promise<Record<string, number>> {
  let counts: Record<string, number> = {};
  const completed = (): number => counts['completed'] ?? 0;
  while (Object.keys(counts).join() !== 'completed' || completed() < jobs) {
    const before = completed();
    const hasMoved = await eventually(
      'another job to be completed',
      async () => {
        const all = Object.entries(await queue.getJobCounts());
        counts = Object.fromEntries(all.filter(([, count]) => count > 0));
        return completed() > before || undefined;
      },
      PATIENCE,
    ).catch(() => false);
    if (!hasMoved) break;
  }
  return counts;
}

/** BullMQ forgets a copy that was connecting when its worker died; that would try for ever. */
function noteCopies(client: Redis): readonly Redis[] {
  const copies: Redis[] = [];
  const duplicate = client.duplicate.bind(client);
  client.duplicate = (options) => {
    const copy = duplicate(options);
    copy.on('error', () => {});
    copies.push(copy);
    return copy;
  };
  return copies;
}

async function hire(node: RealNode | undefined, n: number): Promise<Hand> {
  if (n % 2 === 0) {
    const client = ioredis(node);
    const copies = noteCopies(client);
    return new Hand(client, () => {
      for (const one of [client, ...copies]) one.disconnect();
    });
  }
  const client = await nodeRedis(node);
  return new Hand(client, () => client.destroy());
}

async function work(job: Job): Promise<void> {
  const id = job.id ?? '';
  // A worker that gets its job late may find that another has done it: its lock had expired.
  if ((job.processedOn ?? 0) > (acknowledged.get(id) ?? Infinity)) again.push(id);
  await sleep(2);
  done.set(id, (done.get(id) ?? 0) + 1);
}

/** Adds jobs of all kinds, each again until that is acknowledged: equal ids make one job. */
class Producer {
  readonly #queue: Queue;
  readonly #flows: FlowProducer;
  errors = 0;

  constructor(queue: Queue, flows: FlowProducer) {
    this.#queue = queue;
    this.#flows = flows;
  }

  async add(i: number): Promise<void> {
    for (;;) {
      try {
        await this.#try(i);
        return;
      } catch {
        this.errors++;
        await sleep(50);
      }
    }
  }

  #try(i: number): Promise<unknown> {
    const jobId = `job${i}`;
    switch (i % 10) {
      case 3:
        return this.#queue.add('delayed', {}, { jobId, attempts, delay: 500 });
      case 4:
        return this.#queue.add('prioritised', {}, { jobId, attempts, priority: 1 + (i % 7) });
      case 5: {
        const child = {
          name: 'child',
          queueName: QUEUE,
          opts: { jobId: `${jobId}child`, attempts },
        };
        const parent = {
          name: 'parent',
          queueName: QUEUE,
          opts: { jobId, attempts },
          children: [child],
        };
        return this.#flows.add(parent);
      }
      default:
        return this.#queue.add('plain', {}, { jobId, attempts });
    }
  }
}

function expected(): string[] {
  const jobs = Array.from({ length: JOBS }, (_, i) => `job${i}`);
  return [...jobs, ...jobs.filter((_, i) => i % 10 === 5).map((job) => `${job}child`)];
}

/** Each second a leader dies, and so does a worker; another one takes its place. */
async function kill(cluster: RealCluster, hands: Hand[]): Promise<void> {
  for (let n = 0; n < LEADER_DEATHS; n++) {
    await sleep(1000);
    await hands.shift()?.die();
    await killLeader(cluster);
    hands.push(await hire(cluster.nodes[n], n));
  }
}

t.test('BullMQ does all jobs while leaders and workers die', async (t) => {
  const cluster = await startCluster(t);
  const clients = [0, 1].map((n) => ioredis(cluster.nodes[n]));
  const queue = new Queue(QUEUE, { connection: clients[0] as object });
  const flows = new FlowProducer({ connection: clients[1] as object });
  queue.on('error', () => {});
  flows.on('error', () => {});
  const hands = await Promise.all(cluster.nodes.map(hire));
  const killing = kill(cluster, hands);
  t.teardown(async () => {
    await killing.catch(() => {});
    await Promise.all(hands.map((hand) => hand.die()));
    for (const client of clients) client.disconnect();
  });

  const every = { every: 200, limit: REPEATS };
  await queue.upsertJobScheduler('beat', every, { name: 'repeated', opts: { attempts } });
  const producer = new Producer(queue, flows);
  const adding: Promise<void>[] = [];
  for (let i = 0; i < JOBS; i++) {
    adding.push(producer.add(i));
    await sleep(INTERVAL);
  }
  await Promise.all(adding);
  await killing;

  const jobs = expected();
  const counts = await settled(queue, jobs.length + REPEATS);
  t.same(Object.keys(counts), ['completed'], 'none is stuck');
  t.same(
    jobs.filter((id) => !done.has(id)),
    [],
    'none is lost',
  );
  t.same(again, [], 'none is done again once its end is acknowledged');
  const twice = [...done.values()].filter((times) => times > 1).length;
  // At each death, what all of them have in hand may end without an acknowledgement.
  t.ok(twice <= LEADER_DEATHS * hands.length * CONCURRENCY, `${twice} done twice`);
  t.comment(`${twice} done twice, ${producer.errors} errors when adding`);
});
