import { execFile } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { eventually, RealCluster } from '../test/support/real-cluster.ts';
import { caughtUp, STANDALONE, startArchive } from '../test/system/replicas/drill.ts';
import { RealGroups } from '../test/system/sharding/real-groups.ts';
import { countFrom } from './compare/sides.ts';
import { median } from './kit/statistics.ts';
import { cpuClock } from './kit/usage.ts';

/**
 * What the feed of a whole cluster costs its source, and how old the last cut gets.
 *
 * Two clusters of three groups take the writes of 50 clients in turns. One has a CONSUMER=standby or an
 * archive, and after half of the ROUNDS=8 the other has it. The consumer shares the machine, which lowers the
 * rate; the CPU time is the source's alone. The p99 is that of the first round. COPIES=3 members per group.
 */
const run = promisify(execFile);
const ROUNDS = countFrom('ROUNDS', 8);
const COPIES = countFrom('COPIES', 3);
const CONSUMER = process.env['CONSUMER'] ?? 'standby';
const LOADS = {
  SET: '-n 30000 -d 64 -t set',
  'MSET of two keys': '-n 6000 MSET a:__rand_int__ 1 b:__rand_int__ 2',
};

interface Round {
  readonly rate: number;
  readonly microseconds: number;
  readonly p99: number;
}

async function round({ nodes }: RealGroups, load: string): Promise<Round> {
  const cpu = cpuClock(...nodes.map(({ pid }) => pid));
  const words = `-p ${nodes[0].standalonePort} -c 50 -r 10000 --csv ${load}`.split(' ');
  const { stdout } = await run('redis-benchmark', words);
  const row = stdout.trim().split('\n').at(-1).replaceAll('"', '').split(',').map(Number);
  return { rate: row[1], microseconds: (cpu() * 1e6) / Number(load.split(' ')[1]), p99: row[6] };
}

/** As the source knows it, from the consumer's acknowledgements. */
async function cutAge({ nodes }: RealGroups): Promise<number | undefined> {
  const { status } = JSON.parse(String(await nodes[0].call('RAFT.SLOTS', 'STATE')));
  return status.feed.replicas[0]?.cutAgeSeconds ?? undefined;
}

async function startConsumer(source: RealGroups): Promise<{ stop(): Promise<unknown> }> {
  if (CONSUMER === 'archive')
    return startArchive(source.nodes[0], `${source.groups[0].folder}/archive`);
  const standby = await RealCluster.start(1);
  await standby.nodes[0].call('REPLICAOF', '127.0.0.1', `${source.ports[0]}`);
  await caughtUp(standby.nodes[0]);
  return standby;
}

async function hasNoFeed({ nodes }: RealGroups): Promise<true | undefined> {
  const all = await Promise.all(nodes.map((node) => node.info('replication')));
  return all.every((info) => info['repl_backlog_active'] === '0') || undefined;
}

const options = [...STANDALONE, '--repl-backlog-ttl', '2', '--repl-timeout', '4'];
const both = [
  await RealGroups.start(3, COPIES, options),
  await RealGroups.start(3, COPIES, options),
];
const results = new Map(Object.values(LOADS).map((load) => [load, [] as (readonly Round[])[]]));
const ages: number[] = [];
try {
  for (const [plain, fed] of [both, both.toReversed()]) {
    const consumer = await startConsumer(fed);
    await eventually('the consumer has a cut', () => cutAge(fed), 60_000);
    await eventually('the other feeds have ended', () => hasNoFeed(plain), 60_000);
    const sample = async (): Promise<unknown> =>
      Promise.all([cutAge(plain), cutAge(fed).then((age) => ages.push(age ?? Number.NaN))]);
    const timer = setInterval(sample, 470);
    for (let i = 0; i < ROUNDS / 2; i++)
      for (const [load, pairs] of results)
        pairs.push([await round(plain, load), await round(fed, load)]);
    clearInterval(timer);
    await sleep(200);
    await consumer.stop();
  }
  for (const [name, load] of Object.entries(LOADS)) {
    const pairs = results.get(load);
    const ratio = (field: keyof Round): string =>
      median(pairs.map(([a, b]) => b[field] / a[field])).toFixed(2);
    const rate = Math.round(median(pairs.map(([plain]) => plain.rate)));
    const cold = pairs[0].map(({ p99 }) => p99.toFixed(0)).join(' and ');
    console.log(
      `${name}: ${ratio('rate')} of ${rate}/s, ${ratio('microseconds')} of the CPU time; cold p99 without and with the ${CONSUMER}: ${cold} ms`,
    );
  }
  console.log(
    `Age of the last cut: median ${median(ages).toFixed(2)} s, at most ${Math.max(...ages).toFixed(2)} s`,
  );
} finally {
  await Promise.all(both.map((groups) => groups.stop()));
}
