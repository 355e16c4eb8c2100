import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { slotOfKey } from '../src/slots/key-slot.ts';
import { launchRedis } from '../test/support/launch.ts';
import {
  eventually,
  freePort,
  OWN_STANDALONE_PORT,
  RealCluster,
  temporaryFolder,
} from '../test/support/real-cluster.ts';
import { RespClient } from '../test/support/resp-client.ts';
import { RealGroups } from '../test/system/sharding/real-groups.ts';
import { across } from './compare/cross-group.ts';
import { percentile } from './kit/statistics.ts';
import { cpuClock, cpuSeconds } from './kit/usage.ts';

/**
 * Real processes, groups of three with fsync. PARTS='cpu scripts keys queue across', KEYS=1000000, ROUNDS=4.
 * - cpu: the leader's CPU per request in one of three groups, beside a lone group at the same time.
 * - scripts: one group's CPU per script on one slot, through the standalone port beside the main port.
 * - keys: moving small keys, beside a Redis Cluster of two masters with `appendfsync always`.
 * - queue: the longest wait of a busy 100 MB list's clients while it moves.
 * - across: commands on several groups, beside the same on one.
 */
const run = promisify(execFile);
const KEYS = Number(process.env['KEYS'] ?? 1_000_000);
const ROUNDS = Number(process.env['ROUNDS'] ?? 4);
/** In a slot of the first group. */
const TAG = '{b}';
const HALF = 8192;
const LOADS = [
  ['SET', 1, 25_000],
  ['SET', 16, 160_000],
  ['GET', 1, 40_000],
  ['GET', 16, 400_000],
] as const;

async function seconds(act: () => Promise<unknown>): Promise<number> {
  const start = performance.now();
  await act();
  return (performance.now() - start) / 1000;
}

async function cpu(): Promise<void> {
  const options = ['--raft.election-timeout', '5000'];
  const [lone, three] = [
    await RealCluster.start(3, options),
    await RealGroups.start(3, 3, options),
  ];
  const leaders = [await lone.leader(), await three.groups[0].leader()];
  console.log('µs of CPU per request  one group  of three  ratio');
  for (const [name, pipeline, requests] of LOADS) {
    const command = `${name} ${TAG}__rand_int__${name === 'SET' ? ` ${'v'.repeat(64)}` : ''}`;
    const measure = async ({ port, pid }): Promise<number> => {
      const before = cpuSeconds(pid);
      await run(
        'redis-benchmark',
        `-p ${port} -c 50 -P ${pipeline} -n ${requests} -r 100000 -q ${command}`.split(' '),
      );
      return ((cpuSeconds(pid) - before) * 1e6) / requests / ROUNDS;
    };
    // The first round compiles the code.
    await Promise.all(leaders.map(measure));
    const sums = [0, 0];
    for (let round = 0; round < ROUNDS; round++) {
      for (const [i, cost] of (await Promise.all(leaders.map(measure))).entries()) sums[i] += cost;
    }
    const cells = [...sums, sums[1] / sums[0]].map((value) => value.toFixed(2).padStart(9));
    console.log(`${name} x ${pipeline}`.padEnd(23) + cells.join(''));
  }
  await Promise.all([lone.stop(), three.stop()]);
}

/** The source of the second does not show which keys it uses, so it goes through the coordinator. */
const SCRIPTS = {
  declared: "return redis.call('incr', KEYS[1])",
  computed: "return redis.call('incr', KEYS[1] .. ARGV[1])",
};

async function scripts(): Promise<void> {
  const options = [OWN_STANDALONE_PORT, '--raft.election-timeout', '5000'];
  const cluster = await RealGroups.start(2, 3, options);
  const [group] = cluster.groups;
  const leader = await group.leader();
  const ports = [leader.port, group.standalonePorts[group.nodes.indexOf(leader)]];
  console.log('µs of CPU per script   main port standalone  ratio');
  for (const [name, source] of Object.entries(SCRIPTS)) {
    const hash = await callAt(leader.port, 'SCRIPT', 'LOAD', source);
    for (const pipeline of [1, 16]) {
      const requests = 16_000;
      const load = `-c 50 -P ${pipeline} -n ${requests} -r 1000 -q EVALSHA ${hash} 1 ${TAG} __rand_int__`;
      const sums = [0, 0];
      // The first round compiles the code.
      for (let round = 0; round <= ROUNDS; round++) {
        for (const [i, port] of ports.entries()) {
          const spent = cpuClock(...group.nodes.map(({ pid }) => pid));
          await run('redis-benchmark', `-p ${port} ${load}`.split(' '));
          if (round > 0) sums[i] += (spent() * 1e6) / requests / ROUNDS;
        }
      }
      const cells = [...sums, sums[1] / sums[0]].map((value) => value.toFixed(2).padStart(9));
      console.log(`${name} x ${pipeline}`.padEnd(23) + cells.join(''));
    }
  }
  await cluster.stop();
}

/** Small keys, all in the lower half of the slots. */
async function fill(port: number): Promise<void> {
  const client = await RespClient.connect(port);
  let batch: string[][] = [];
  for (let i = 0, count = 0; count < KEYS; i++) {
    if (slotOfKey(`key:${i}`) >= HALF) continue;
    batch.push(['SET', `key:${i}`, 'v'.repeat(64)]);
    if (++count % 5000 !== 0 && count < KEYS) continue;
    await client.pipeline(batch);
    batch = [];
  }
  client.close();
}

async function callAt(port: number, ...words: string[]) {
  const client = await RespClient.connect(port);
  return client.ok(...words).finally(() => client.close());
}

async function reshard(from: number, to: number): Promise<number> {
  const [source, target] = [
    await callAt(from, 'CLUSTER', 'MYID'),
    await callAt(to, 'CLUSTER', 'MYID'),
  ];
  const words = `--cluster reshard 127.0.0.1:${from} --cluster-from ${source} --cluster-to ${target} --cluster-slots ${HALF} --cluster-yes`;
  const time = await seconds(() => run('redis-cli', words.split(' '), { maxBuffer: 2 ** 28 }));
  const arrived = await callAt(to, 'DBSIZE');
  if (arrived !== KEYS) throw new Error(`${arrived} of ${KEYS} keys have arrived`);
  return time;
}

async function reshardRedis(): Promise<number> {
  const ports = [await freePort(), await freePort()];
  const buses = [await freePort(), await freePort()];
  const children = await Promise.all(
    ports.map((port, i) => {
      const options = `--cluster-enabled yes --cluster-port ${buses[i]} --appendonly yes --appendfsync always`;
      return launchRedis({ port, dir: temporaryFolder('redis'), options: options.split(' ') });
    }),
  );
  try {
    for (const [i, port] of ports.entries()) {
      const slots = [`${i * HALF}`, `${(i + 1) * HALF - 1}`];
      await eventually('Redis to start', () =>
        callAt(port, 'CLUSTER', 'ADDSLOTSRANGE', ...slots).catch(() => undefined),
      );
    }
    await callAt(ports[0], 'CLUSTER', 'MEET', '127.0.0.1', `${ports[1]}`, `${buses[1]}`);
    for (const port of ports) {
      await eventually(
        'Redis to link',
        async () => /state:ok/.test(`${await callAt(port, 'CLUSTER', 'INFO')}`) || undefined,
      );
    }
    await fill(ports[0]);
    return await reshard(ports[0], ports[1]);
  } finally {
    for (const child of children) await child.stop();
  }
}

async function keys(): Promise<void> {
  const redis = await reshardRedis();
  const cluster = await RealGroups.start(2, 3, ['--raft.election-timeout', '5000']);
  const [a, b] = await Promise.all(cluster.groups.map((group) => group.leader()));
  await fill(a.port);
  const batched = await seconds(() => cluster.move(0, 1, 0, HALF - 1));
  if ((await b.call('DBSIZE')) !== KEYS) throw new Error('not all keys have arrived');
  const row = (what: string, time: number): void =>
    console.log(
      `${what.padEnd(36)}${time.toFixed(1).padStart(7)} s${(time / redis).toFixed(2).padStart(7)}`,
    );
  console.log(`${KEYS} keys in ${HALF} slots`);
  row('Redis, redis-cli --cluster reshard', redis);
  row('balsa, RAFT.SLOTS MOVE', batched);
  row('balsa, redis-cli --cluster reshard', await reshard(b.port, a.port));
  await cluster.stop();
}

async function queue(): Promise<void> {
  const cluster = await RealGroups.start(2, 3, [
    '--raft.follower-proxy',
    'yes',
    '--raft.election-timeout',
    '5000',
  ]);
  const client = await (await cluster.groups[0].leader()).client();
  const [key, job] = [`${TAG}queue`, 'j'.repeat(1000)];
  for (let i = 0; i < 100; i++)
    await client.ok('RPUSH', key, ...Array.from({ length: 1000 }, () => job));
  let waits: number[] = [];
  let isOver = false;
  const load = (async () => {
    for (let i = 0; !isOver; i++) {
      waits.push(
        1000 *
          (await seconds(() =>
            i % 2 === 0 ? client.ok('RPUSH', key, job) : client.ok('LPOP', key),
          )),
      );
    }
  })();
  const report = (what: string, time: number): void => {
    const sorted = waits.sort((x, y) => x - y);
    const [median, p99, most] = [0.5, 0.99, 1].map((at) => percentile(sorted, at).toFixed(1));
    console.log(
      `${what.padEnd(8)} ${time.toFixed(1)} s, ${sorted.length} commands, ms: median ${median}, p99 ${p99}, longest ${most}`,
    );
    waits = [];
  };
  const rest = () => seconds(() => new Promise((resolve) => setTimeout(resolve, 4000)));
  await rest();
  waits = [];
  console.log('a list of 100 MB with one client that pushes and pops');
  for (const from of [0, 1]) {
    report('at rest', await rest());
    report(
      'moving',
      await seconds(() => cluster.move(from, 1 - from, slotOfKey(key), slotOfKey(key))),
    );
  }
  isOver = true;
  await load;
  console.log(`${await client.ok('LLEN', key)} elements at the end`);
  client.close();
  await cluster.stop();
}

const PARTS = { cpu, scripts, keys, queue, across };
for (const part of (process.env['PARTS'] || 'cpu scripts keys queue across').split(' '))
  await PARTS[part]();
