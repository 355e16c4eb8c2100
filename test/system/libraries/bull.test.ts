import { setTimeout as sleep } from 'node:timers/promises';
import Bull from 'bull';
import t from 'tap';
import { eventually } from '../../support/real-cluster.ts';
import { killLeader, startCluster } from './clients.ts';

t.setTimeout(120_000);

const JOBS = 200;
const DELAY_MS = 500;
const LOCK_MS = 3000;

t.test('Bull does all jobs, the delayed ones later, though the leader dies', async (t) => {
  const cluster = await startCluster(t);
  const queues = cluster.nodes.map(({ port }) => {
    const redis = { host: '127.0.0.1', port, maxRetriesPerRequest: null, enableReadyCheck: false };
    const settings = { lockDuration: LOCK_MS, stalledInterval: 1000, maxStalledCount: 10 };
    const retryStrategy = (): number => 50;
    const queue = new Bull('jobs', { redis: { ...redis, retryStrategy }, settings });
    queue.on('error', () => {});
    return queue;
  });
  t.teardown(() => Promise.all(queues.map((queue) => queue.close(true))));

  const done = new Set<number>();
  for (const queue of queues) {
    void queue.process(5, async ({ data }: { data: { i: number } }) => {
      done.add(data.i);
    });
  }
  const add = async (i: number): Promise<void> => {
    const options = { jobId: `job${i}`, attempts: 10, delay: i % 5 === 0 ? DELAY_MS : 0 };
    const queue = queues[i % queues.length];
    await eventually(`job ${i} to be added`, () => queue?.add({ i }, options));
  };
  const postponed = await queues[0].add({ i: JOBS }, { delay: 3_600_000 });
  const killing = sleep(500).then(() => killLeader(cluster));
  const adding: Promise<void>[] = [];
  for (let i = 0; i < JOBS; i++) {
    adding.push(add(i));
    await sleep(5);
  }
  await Promise.all([...adding, killing]);
  await eventually('all jobs to be completed', async () => {
    const counts = await queues[0]?.getJobCounts();
    return counts?.completed === JOBS || undefined;
  });
  t.equal(done.size, JOBS);
  t.equal(await postponed.getState(), 'delayed', 'a job does not run before its delay is over');
});
