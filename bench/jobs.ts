import { Queue, Worker } from 'bullmq';
import { start } from '../src/library/start.ts';
import { temporaryFolder } from '../test/support/real-cluster.ts';
import { skipWithoutRedis8 } from '../test/support/redis-8.ts';
import { meetsBar, type Ratio, recordRatios } from './compare/ratios.ts';
import {
  type Cost,
  costOf,
  countFrom,
  quiet,
  SCALE,
  type Side,
  syncedBalsa,
  syncedRedis,
} from './compare/sides.ts';
import { median } from './kit/statistics.ts';

/**
 * BullMQ jobs a second, from the first `add` to the last completion: three balsa nodes beside Redis 8
 * with `appendfsync always`. Producers and a worker run in this process, and a job does nothing.
 * The first round, in which V8 compiles, does not count. SCALE=10, ROUNDS=3, CONCURRENCY=50, NODES=3.
 * With GROUPS=3, it compares a plain queue name with a hash tag instead, on a sharded cluster.
 */
const BAR = 0.4;
const CPU_BAR = 2.3;
const JOBS: number = 5000 * SCALE;
const FIRST_JOBS: number = countFrom('FIRST_JOBS', 10_000);
const ROUNDS: number = countFrom('ROUNDS', SCALE === 1 ? 3 : 1);
const CONCURRENCY: number = countFrom('CONCURRENCY', 50);
const NODES: number = countFrom('NODES', 3);
const GROUPS: number = countFrom('GROUPS', 1);
const PLAIN_NAME_BAR = 2;
const KEPT_JOBS = 1000;

async function runJobs(side: Side, jobs: number, name = 'mail'): Promise<Cost> {
  const connection = { host: '127.0.0.1', port: side.port };
  const queue = new Queue(name, { connection });
  const worker = new Worker(name, async () => 'sent', { connection, concurrency: CONCURRENCY });
  const finished = new Promise<void>((resolve, reject) => {
    let completed = 0;
    worker.on('completed', () => ++completed === jobs && resolve());
    worker.on('failed', (_job, error) => reject(error));
    worker.on('error', reject);
  });
  await Promise.all([queue.waitUntilReady(), worker.waitUntilReady()]);
  await quiet(side);
  let added = 0;
  const produce = async (): Promise<void> => {
    while (added < jobs) {
      const data = { to: `user${added++}@example.com`, text: 'x'.repeat(200) };
      await queue.add('welcome', data, { removeOnComplete: KEPT_JOBS });
    }
  };
  const cost = await costOf(side, () =>
    Promise.all([finished, ...Array.from({ length: CONCURRENCY }, produce)]),
  );
  await worker.close();
  await queue.close();
  return cost;
}

async function compare(redis: Side, balsa: Side): Promise<void> {
  const ratios: number[] = [];
  const multiples: number[] = [];
  console.log(`${JOBS} jobs, ${CONCURRENCY} at a time`);
  console.log(
    '   redis/s   balsa/s     ratio   CPU per job of redis, leader, follower, their clients (µs)',
  );
  for (let round = 0; round <= ROUNDS; round++) {
    const jobs = round === 0 ? FIRST_JOBS : JOBS;
    const theirs = await runJobs(redis, jobs);
    const ours = await runJobs(balsa, jobs);
    const ratio = theirs.seconds / ours.seconds;
    if (round > 0) ratios.push(ratio);
    if (round > 0) multiples.push(ours.leader / theirs.leader);
    const rates = [theirs, ours].map(({ seconds }) => (jobs / seconds).toFixed(0));
    const cpu = [theirs.leader, ours.leader, ours.follower, theirs.client, ours.client];
    const cells = [...rates, ratio.toFixed(2), ...cpu.map((all) => (all / jobs).toFixed(0))];
    const note = round === 0 ? `   first ${jobs} jobs` : '';
    console.log(cells.map((cell) => cell.padStart(10)).join('') + note);
  }
  const group = "Rate, as a multiple of Redis's";
  const row: Ratio = { group, label: `BullMQ, ${JOBS} jobs`, ratio: median(ratios), bar: BAR };
  console.log(`median ${row.ratio.toFixed(2)}, bar ${BAR} ${meetsBar(row) ? 'ok' : 'BELOW'}`);
  const multiple = median(multiples);
  console.log(
    `leader's CPU per job, as a multiple of Redis's: median ${multiple.toFixed(2)}, ` +
      `bar ${CPU_BAR} ${multiple <= CPU_BAR ? 'ok' : 'ABOVE'}`,
  );
  recordRatios([row]);
}

/** The first round includes the time until automatic placement has gathered the plain queue. */
async function compareNames(side: Side): Promise<void> {
  const cpuOf = ({ leader, follower }: Cost): number => leader + follower * (side.pids.length - 1);
  const times: number[] = [];
  const cpus: number[] = [];
  console.log('  tagged/s   plain/s   CPU of all nodes per tagged and plain job (µs)');
  for (let round = 0; round <= ROUNDS; round++) {
    const jobs = round === 0 ? FIRST_JOBS : JOBS;
    const tagged = await runJobs(side, jobs, '{mail}');
    const plain = await runJobs(side, jobs);
    if (round > 0) times.push(plain.seconds / tagged.seconds);
    if (round > 0) cpus.push(cpuOf(plain) / cpuOf(tagged));
    const cells = [
      jobs / tagged.seconds,
      jobs / plain.seconds,
      cpuOf(tagged) / jobs,
      cpuOf(plain) / jobs,
    ];
    const note = round === 0 ? `   first ${jobs} jobs` : '';
    console.log(cells.map((cell) => cell.toFixed(0).padStart(10)).join('') + note);
  }
  const [time, cpu] = [median(times), median(cpus)];
  console.log(
    `a plain name takes ${time.toFixed(2)} times the time and ${cpu.toFixed(2)} times the CPU, ` +
      `bar ${PLAIN_NAME_BAR} ${Math.max(time, cpu) <= PLAIN_NAME_BAR ? 'ok' : 'ABOVE'}`,
  );
}

async function mainSharded(): Promise<void> {
  const server = await start({ groups: GROUPS, nodes: NODES, dir: temporaryFolder('jobs') });
  const pids = server.nodes.map(({ pid }) => pid);
  try {
    await compareNames({ port: Number(new URL(server.url).port), pids, stop: () => server.stop() });
  } finally {
    await server.stop();
  }
}

async function main(): Promise<void> {
  const redis = await syncedRedis();
  const balsa = await syncedBalsa(NODES);
  try {
    await compare(redis, balsa);
  } finally {
    await balsa.stop();
    await redis.stop();
  }
}

const missing: string | false = skipWithoutRedis8();
if (GROUPS > 1) await mainSharded();
else if (missing) console.log(`Skipped: ${missing}`);
else await main();
