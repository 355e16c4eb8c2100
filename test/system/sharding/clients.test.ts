/** Cluster clients with their default settings, through a rebalance in which leaders are killed. */
import { spawnSync } from 'node:child_process';
import path from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { Queue, Worker } from 'bullmq';
import { Cluster, Redis } from 'ioredis';
import { createCluster } from 'redis';
import t from 'tap';
import { launch } from '../../support/launch.ts';
import { pace } from '../../support/load.ts';
import { eventually, ROOT } from '../../support/real-cluster.ts';
import { RealGroups } from './real-groups.ts';

const LISTS = 40;
const KILLS = Number(process.env['FAILOVERS'] ?? 2);
const PYTHON = '/usr/bin/python3';
const hasRedisPy = spawnSync(PYTHON, ['-c', 'import redis.cluster']).status === 0;
const ignore = () => {};

/** Calls `act` with rising numbers, one call at a time. */
function repeat(act) {
  const calls = [];
  let isOver = false;
  const done = (async () => {
    for (let number = 1; !isOver; number++) {
      const start = Date.now();
      const error = await act(number).then(() => null, String);
      calls.push({ number, start, end: Date.now(), error });
      await pace(10);
    }
  })();
  const stop = () => {
    isOver = true;
    return done;
  };
  return { calls, stop };
}

function appender(name, push) {
  return { name, ...repeat((number) => push(`${name}:${number % LISTS}`, String(number))) };
}

function redisPy(ports) {
  const script = path.join(ROOT, 'test/system/sharding/append.py');
  const { process: child, ended } = launch([PYTHON, script, `${LISTS}`, ...ports.map(String)], {
    hasInput: true,
  });
  const calls = [];
  createInterface({ input: child.stdout }).on('line', (line) => calls.push(JSON.parse(line)));
  const stop = () => {
    child.stdin.end();
    return ended;
  };
  return { name: 'redis-py', calls, stop };
}

/** Moves half of all slots across and the other half back, in steps, and kills a leader now and then. */
async function rebalance(cluster, spared) {
  const kills = [];
  const steps = 4 * KILLS;
  for (let step = 0; step < steps; step++) {
    const first = Math.floor((step * 8192) / steps);
    const last = Math.floor(((step + 1) * 8192) / steps) - 1;
    const moving = cluster
      .move(0, 1, first, last)
      .then(() => cluster.move(1, 0, first + 8192, last + 8192));
    if (step % 4 === 1) {
      const group = cluster.groups[kills.length % 2];
      if ((await group.leader()) === spared) await spared.call('RAFT.TRANSFER_LEADER');
      const leader = await group.leader();
      const start = Date.now();
      await leader.stop('SIGKILL');
      kills.push({ start, end: Date.now() });
      await group.leader();
      await leader.start();
    }
    await moving;
    await sleep(200);
  }
  return kills;
}

/** Waits until every client has reached all lists. A failure names those that have not. */
function goOn(clients) {
  const since = Date.now();
  const isGood = ({ start, error }) => start > since && error === null;
  const check = () => {
    const stuck = clients
      .filter(({ calls }) => calls.slice(-LISTS).filter(isGood).length < LISTS)
      .map(({ name, calls }) => ({
        name,
        idleMs: Date.now() - calls.at(-1)?.end,
        lastError: calls.findLast(({ error }) => error !== null)?.error,
      }));
    if (stuck.length > 0) throw new Error(JSON.stringify(stuck));
    return true;
  };
  return eventually('every client to reach all lists', check, 60_000);
}

async function checkLists(t, appenders, plain, kills) {
  for (const { name, calls } of appenders) {
    const lists = Array.from({ length: LISTS }, (_, i) => plain.lrange(`${name}:${i}`, 0, -1));
    const times = new Map();
    for (const value of (await Promise.all(lists)).flat())
      times.set(Number(value), (times.get(Number(value)) ?? 0) + 1);
    const errors = calls.filter(({ error }) => error !== null);
    t.comment(
      `${name}: ${calls.length} calls, ${errors.length} errors: ${[...new Set(errors.map(({ error }) => error))]}`,
    );
    t.same(
      calls.filter(({ number, error }) => error === null && !times.has(number)),
      [],
      `${name}: none is lost`,
    );
    // A library sends a command again if its connection dies before the reply.
    const metKill = ({ start, end }) =>
      name !== 'plain' && kills.some((kill) => start <= kill.end && end >= kill.start);
    t.same(
      calls.filter((call) => times.get(call.number) > 1 && !metKill(call)),
      [],
      `${name}: none is applied twice`,
    );
    if (name === 'plain') t.same(errors, [], 'the plain client sees no error');
  }
}

t.test(
  'ioredis, node-redis, redis-py, BullMQ and a plain client lose nothing',
  { timeout: 600_000 },
  async (t) => {
    const cluster = await RealGroups.start(2, 3);
    t.teardown(() => cluster.stop());
    const seeds = cluster.ports.map((port) => ({ host: '127.0.0.1', port }));
    const connect = () => new Cluster(seeds).on('error', ignore);
    const [ioredis, producer, consumer] = [connect(), connect(), connect()];
    const nodeRedis = createCluster({ rootNodes: seeds.map((socket) => ({ socket })) });
    await nodeRedis.on('error', ignore).connect();
    const home = cluster.groups[0].nodes[2];
    await home.call('CONFIG', 'SET', 'raft.follower-proxy', 'yes');
    const plain = new Redis(home.port, '127.0.0.1', { retryStrategy: () => null });
    const worked = new Set();
    const queue = new Queue('{jobs}', { connection: producer }).on('error', ignore);
    const options = {
      connection: consumer,
      stalledInterval: 2000,
      lockDuration: 4000,
      maxStalledCount: 99,
    };
    const worker = new Worker('{jobs}', async ({ data }) => void worked.add(data), options).on(
      'error',
      ignore,
    );
    t.teardown(async () => {
      await Promise.all([worker.close(true), queue.close()]);
      for (const client of [ioredis, producer, consumer, plain]) client.disconnect();
      nodeRedis.destroy();
    });
    const appenders = [
      appender('ioredis', (key, value) => ioredis.rpush(key, value)),
      appender('node-redis', (key, value) => nodeRedis.rPush(key, value)),
      appender('plain', (key, value) => plain.rpush(key, value)),
      ...(hasRedisPy ? [redisPy(cluster.ports)] : []),
    ];
    const jobs = repeat((number) => queue.add('job', number).then(() => sleep(30)));
    const all = [...appenders, { name: 'BullMQ', ...jobs }];
    // After a failure, a call may never end.
    t.teardown(() => {
      for (const { stop } of all) stop();
    });

    await goOn(all);
    const kills = await rebalance(cluster, home);
    await goOn(all);
    await Promise.all(all.map(({ stop }) => stop()));

    await checkLists(t, appenders, plain, kills);
    const missing = () =>
      jobs.calls.filter(({ number, error }) => error === null && !worked.has(number));
    await eventually(
      'all jobs to be done',
      async () => missing().length === 0 || undefined,
      60_000,
    ).catch(ignore);
    t.same(missing(), [], `BullMQ has run all ${worked.size} jobs`);
    t.ok(hasRedisPy, 'redis-py took part', {
      skip: !hasRedisPy && 'python3-redis is not installed',
    });
  },
);
