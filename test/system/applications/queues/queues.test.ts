import { setTimeout as sleep } from 'node:timers/promises';
import t, { type Test } from 'tap';
import { admin } from '../../../support/admin-fixture.ts';
import { eventually, RealCluster } from '../../../support/real-cluster.ts';
import { FAILOVERS, Faults, PATIENCE, threeNodes } from '../../failover/faults.ts';
import { exampleText, startHaproxy, WITHOUT_HAPROXY } from '../../failover/haproxy.ts';
import type { JobQueue } from './job-queue.ts';
import { DJANGO_CACHE, MQTT_BROKER, QUEUES } from './programs.ts';
import { drain, noticedNothing, reporting, startQueues, working } from './steps.ts';

const timeout = 300_000 + FAILOVERS * 120_000;
/** On a reconnect Celery reads results, then subscribes. It misses one in between, also on Redis. */
const MISSED_RESULT = /missed a stored result while reconnecting/;

const OUTAGE_MS = 20_000;
/** Whose node stays, and what happens to the other two. A short run has both faults in one outage. */
const OUTAGES: readonly (readonly ['leader' | 'follower', ...('killed' | 'frozen')[]])[] =
  process.env['FULL'] === 'yes'
    ? [
        ['follower', 'killed', 'killed'],
        ['follower', 'frozen', 'frozen'],
        ['leader', 'killed', 'killed'],
        ['leader', 'frozen', 'frozen'],
      ]
    : [['follower', 'frozen', 'killed']];
/** Sidekiq's client gives up after five seconds and one retry, also if a Redis is frozen. */
const OWN_TIMEOUT = /Redis::TimeoutError/;

t.setTimeout((4 + OUTAGES.length) * timeout);

/** Workers record a job's result after it has completed. RQ, alone in using BLPOP, takes longest. */
async function idle(cluster: RealCluster, queues: readonly JobQueue[]): Promise<void> {
  if (queues.some(({ name }) => name === 'RQ')) {
    await eventually('RQ to wait for a job', async () => {
      const lists = await Promise.all(cluster.running.map((node) => node.call('CLIENT', 'LIST')));
      return /flags=\w*b.* cmd=blpop /.test(lists.join('\n')) || undefined;
    });
  }
  await cluster.converged();
}

t.test('the URL names a node that survives', { timeout }, async (t) => {
  const cluster = await threeNodes(t, 'yes');
  const node = await cluster.follower();
  const faults = new Faults(cluster, [node]);
  const queues = startQueues(t, node.port);
  await reporting(t, faults, queues, async () => {
    await working(queues);
    for (let round = 0; round < FAILOVERS; round++) {
      await faults.kill();
      await working(queues);
      await faults.transfer();
      await working(queues);
    }
    await drain(queues);
  });
  for (const queue of queues) noticedNothing(t, queue);
});

t.test('the cluster grows from one group to three, and leaders die', { timeout }, async (t) => {
  const cluster = await threeNodes(t, 'no');
  const node = await cluster.follower();
  const faults = [new Faults(cluster, [node])];
  const queues = startQueues(t, cluster.standalonePorts[cluster.nodes.indexOf(node)], [
    ...QUEUES,
    DJANGO_CACHE,
  ]);
  await reporting(t, faults[0], queues, async () => {
    await working(queues);
    for (const killsMeanwhile of [false, true]) {
      const group = await RealCluster.unformed(3, ['--cluster-enabled', 'yes']);
      t.teardown(() => group.stop());
      const addresses = [node.port, ...group.ports].map((port) => `127.0.0.1:${port}`);
      const growing = admin(['cluster', 'balance', ...addresses]);
      if (killsMeanwhile) {
        await eventually(
          'the first slots',
          async () => (await node.call('CLUSTER', 'SLOTS')).length > 2 || undefined,
          PATIENCE,
        );
        await faults[1].kill();
      }
      t.match((await growing).out, /moved [\d,]+ slots/);
      faults.push(new Faults(group));
      await working(queues);
    }
    for (let round = 0; round < FAILOVERS; round += 2) {
      for (const each of faults) {
        await each.kill();
        await working(queues);
      }
    }
    await drain(queues);
  });
  for (const queue of queues) {
    noticedNothing(t, queue);
    t.same(queue.workerErrors, [], `${queue.name}: no error in the worker`);
    t.equal(queue.completed().length, queue.enqueued.length, `${queue.name}: no job runs twice`);
  }
});

for (const [role, ...fates] of OUTAGES) {
  t.test(
    `a ${role} loses its majority: one node is ${fates.join(', and one ')}`,
    { timeout },
    async (t) => {
      const cluster = await threeNodes(t, 'yes');
      const leader = await cluster.leader();
      const node = role === 'leader' ? leader : await cluster.follower();
      const others = [...new Set([leader, ...cluster.nodes])].filter((other) => other !== node);
      const faults = new Faults(cluster);
      const port = cluster.standalonePorts[cluster.nodes.indexOf(node)];
      const queues = startQueues(t, port, [...QUEUES, MQTT_BROKER]);
      await reporting(t, faults, queues, async () => {
        await working(queues);
        await Promise.all(
          others.map(async (other, i) => {
            if (fates[i] === 'frozen') other.pause();
            else await other.stop('SIGKILL');
            await sleep(OUTAGE_MS);
            if (fates[i] === 'frozen') other.proceed();
            else await other.start();
          }),
        );
        await faults.whole();
        await working(queues);
        await drain(queues);
      });
      for (const queue of queues) noticedNothing(t, queue, OWN_TIMEOUT);
    },
  );
}

async function betweenJobs(t: Test, cluster: RealCluster, queues: JobQueue[]): Promise<void> {
  const faults = new Faults(cluster);
  await reporting(t, faults, queues, async () => {
    await working(queues);
    for (let round = 0; round < FAILOVERS; round++) {
      await faults.transfer();
      await working(queues);
      await drain(queues);
      await idle(cluster, queues);
      await faults.kill();
      await working(queues);
    }
    await drain(queues);
  });
  for (const queue of queues) noticedNothing(t, queue, MISSED_RESULT);
}

async function underLoad(t: Test, cluster: RealCluster, queues: JobQueue[]): Promise<void> {
  const faults = new Faults(cluster);
  const inFlight = new Map(queues.map((queue) => [queue, [] as number[]]));
  // The others take a job with a plain BRPOP or BLPOP, so it is gone if the node dies before it replies.
  const due = (queue: JobQueue): number[] =>
    queue.missing().filter((job) => queue.name === 'BullMQ' || !inFlight.get(queue)?.includes(job));
  await reporting(t, faults, queues, async () => {
    await working(queues);
    for (let round = 0; round < FAILOVERS; round++) {
      await faults.kill(() => {
        for (const [queue, jobs] of inFlight) jobs.push(...queue.outstanding());
      });
      await working(queues);
      await faults.transfer();
      await working(queues);
    }
    await drain(queues, due);
  });
  for (const queue of queues) {
    if (queue.name === 'BullMQ') noticedNothing(t, queue);
    else t.same(due(queue), [], `${queue.name}: only a job in flight at a kill can be lost`);
  }
}

t.test('behind HAProxy', { timeout: 2 * timeout, skip: WITHOUT_HAPROXY }, async (t) => {
  const cluster = await threeNodes(t, 'yes');
  const { port } = await startHaproxy(t, exampleText('any-node'), cluster.standalonePorts);
  const queues = startQueues(t, port);
  await t.test('leaders die between jobs', { timeout }, (t) => betweenJobs(t, cluster, queues));
  await t.test('leaders die under load', { timeout }, (t) => underLoad(t, cluster, queues));
});
