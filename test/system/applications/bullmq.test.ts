import { type Job, Queue, Worker } from 'bullmq';
import t, { type Test } from 'tap';
import { skipWithoutRedis } from '../../commands/redis-server.ts';
import { eventually } from '../../support/real-cluster.ts';
import { type Backend, sameAsOnRedis } from './backends.ts';

const JOBS = 10;
const TOKEN = 'worker';

/** A queue, and a worker that takes and completes jobs only when the test says so. */
function open(t: Test, { port }: Backend): { queue: Queue; worker: Worker } {
  const connection = {
    host: '127.0.0.1',
    port,
    maxRetriesPerRequest: null,
    retryStrategy: () => 50,
  };
  const queue = new Queue('jobs', { connection });
  const worker = new Worker('jobs', null, { connection, lockDuration: 300_000 });
  queue.on('error', () => {});
  worker.on('error', () => {});
  t.teardown(() => Promise.all([worker.close(true), queue.close()]));
  return { queue, worker };
}

function take(worker: Worker): Promise<Job> {
  return eventually('a job', () => worker.getNextJob(TOKEN, { block: false }));
}

/** `done`, or the code of the error. */
function outcome(action: Promise<unknown>): Promise<string> {
  return action.then(
    () => 'done',
    ({ message }: Error) => message.split(' ', 1).join(),
  );
}

async function atMaxmemory(t: Test, backend: Backend): Promise<unknown> {
  const { queue, worker } = open(t, backend);
  const jobs = await queue.addBulk(
    Array.from({ length: JOBS }, (_, i) => ({ name: 'job', data: { i } })),
  );
  const seen: unknown[] = [];
  for (const [i, job] of [await take(worker), await take(worker)].entries()) {
    if (i === 1) await backend.failOver();
    await backend.configure('maxmemory', '1');
    const isFull = async () =>
      JSON.stringify(await backend.batch([['SET', 'probe', '1']])).includes('OOM');
    await eventually('writes to be refused', async () => (await isFull()) || undefined);
    t.equal(await outcome(queue.add('refused', {})), 'OOM');
    t.equal(await outcome(job.moveToCompleted('result', TOKEN, false)), 'done');
    t.equal(await job.getState(), 'completed');
    seen.push(
      await outcome(worker.getNextJob(TOKEN, { block: false })),
      await queue.getJobCounts(),
    );
  }
  const states = await Promise.all(jobs.map((job) => job.getState()));
  t.notOk(states.includes('unknown'), 'every job is in a list');
  return [seen, states];
}

async function keepLastIfActive(t: Test, backend: Backend): Promise<unknown> {
  const { queue, worker } = open(t, backend);
  const add = (version: number): Promise<Job> =>
    queue.add(
      'sync',
      { version },
      { attempts: 3, deduplication: { id: 'one', keepLastIfActive: true } },
    );
  await add(1);
  const first = await take(worker);
  await add(2);
  await add(3);
  await backend.failOver();
  await first.moveToCompleted('result', TOKEN, false);
  const next = await take(worker);
  t.same(next.data, { version: 3 }, 'the last job that was added runs next');
  await next.moveToCompleted('result', TOKEN, false);
  return [next.id, next.opts, await queue.getJobCounts()];
}

const skip = skipWithoutRedis();
t.test('BullMQ loses no job at maxmemory through a failover', { skip }, (t) =>
  sameAsOnRedis(t, atMaxmemory),
);
t.test('BullMQ keeps the last duplicate of an active job through a failover', { skip }, (t) =>
  sameAsOnRedis(t, keepLastIfActive),
);
