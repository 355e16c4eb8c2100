/** `make soak`: three real nodes under mixed load and faults. test/README.md says what it checks. */
import { writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { countFrom } from '../../bench/compare/sides.ts';
import { percentile } from '../../bench/kit/statistics.ts';
import { WEB_RATE } from '../../bench/loads/steady/web-mix.ts';
import { OWN_STANDALONE_PORT, RealCluster } from '../support/real-cluster.ts';
import { progress } from '../system/failover/faults.ts';
import { Clients } from './clients.ts';
import { soakFaults } from './faults.ts';
import { judgeLevel, type Resource } from './levels.ts';
import { Resources } from './resources.ts';

const MINUTE = 60_000;
const MINUTES: number = Number(process.env['MINUTES'] || 60);
if (!(MINUTES > 0 && MINUTES <= 10_000))
  throw new Error(`MINUTES=${process.env['MINUTES']} must be above 0, and at most 10000`);
const RATE: number = countFrom('RATE', WEB_RATE);
/** Seconds between faults. A short run still has each kind. */
const EVERY: number = countFrom('EVERY', Math.min(180, Math.ceil(8 * MINUTES)));
/** A shorter run is mostly warm-up. */
const MIN_JUDGED_MINUTES = 15;
/** For the last fault and the checks. */
const MAX_EXTRA_MINUTES = 10;
/** On an overloaded machine, a restarted node might never catch up under the full load. */
const MAX_RECOVERY_MS: number = Math.min(MINUTE, EVERY * 1000);
const SAMPLE_MS = 2000;
const MAX_PRINTED_PROBLEMS = 20;
/** The default size, or less so that the log fills about 15 times. A request adds about 270 bytes. */
const LOG_BYTES: number = Math.min(
  128e6,
  Math.max(1e6, Math.round((270 * RATE * 60 * MINUTES) / 15)),
);
const RESOURCES: readonly Resource[] = ['memory', 'descriptors', 'disk'];

function printMinute({ mix, counts }: Clients, nodes: readonly Resources[]): void {
  const now = performance.now();
  const sorted = mix.between(now - MINUTE, now);
  const [p50, p99, max] = [0.5, 0.99, 1].map((share) => percentile(sorted, share).toFixed(0));
  const [memory, descriptors, disk] = RESOURCES.map((resource) =>
    nodes.map(({ samples }) => samples[resource].at(-1)?.toFixed(0)).join('/'),
  );
  const totals = Object.entries({ ...counts, skipped: mix.skipped }).map(
    ([what, n]) => `${n} ${what}`,
  );
  console.log(
    `minute ${Math.round((now - mix.startedAt) / MINUTE)}: p50 ${p50}, p99 ${p99}, max ${max} ms; ` +
      `memory ${memory} MB, descriptors ${descriptors}, disk ${disk} MB; ${totals.join(', ')}`,
  );
}

/** A node repairs a diverged dataset, and forgets that in a restart. So this precedes every fault. */
async function checkNodes(cluster: RealCluster): Promise<void> {
  for (const node of cluster.nodes) {
    if (node.process === null) throw new Error(`The node in ${node.dir} has ended by itself`);
    const count = (await node.info('raft'))['raft_divergences'];
    if (count !== '0') throw new Error(`The node in ${node.dir} has diverged ${count} times`);
  }
}

async function injectFaults(cluster: RealCluster, clients: Clients): Promise<void> {
  const faults = soakFaults(cluster, cluster.nodes[0]);
  const elapsed = (): number => performance.now() - clients.mix.startedAt;
  for (let i = 0; ; i++) {
    const due = Math.max(elapsed(), (i + 1) * EVERY * 1000);
    await sleep(Math.max(0, Math.min(due, MINUTES * MINUTE) - elapsed()));
    await progress('all kinds of clients', () => Object.values(clients.counts), 1);
    await checkNodes(cluster);
    if (due >= MINUTES * MINUTE) return;
    const { name, run } = faults[i % faults.length];
    console.log(`  at ${Math.round(elapsed() / 1000)} s: ${name}`);
    const timer = setTimeout(() => {
      console.log('  the nodes are slow to catch up, so the mix pauses until they have');
      clients.mix.isPaused = true;
    }, MAX_RECOVERY_MS);
    await run();
    clearTimeout(timer);
    clients.mix.isPaused = false;
  }
}

/** Memory and descriptors begin anew with a process, so they count only on the node that never stops. */
function findGrowth(nodes: readonly Resources[]): string[] {
  const isJudged = MINUTES >= MIN_JUDGED_MINUTES;
  if (!isJudged) console.log(`Growth fails a run only from MINUTES=${MIN_JUDGED_MINUTES} on.`);
  return nodes.flatMap(({ samples }, i) =>
    RESOURCES.filter((resource) => i === 0 || resource === 'disk').flatMap((resource) => {
      const { isLevel, text } = judgeLevel(resource, samples[resource]);
      console.log(`node ${i + 1}: ${text}`);
      return isLevel || !isJudged ? [] : [`node ${i + 1}: ${text}`];
    }),
  );
}

/** Returns the problems. */
async function soak(cluster: RealCluster): Promise<string[]> {
  const nodes = cluster.nodes.map((node) => new Resources(node));
  const clients = new Clients(cluster, RATE, MINUTES * MINUTE);
  const timers = nodes.map((node) => setInterval(() => node.sample(), SAMPLE_MS));
  timers.push(setInterval(() => printMinute(clients, nodes), Math.min(1, MINUTES) * MINUTE));
  await injectFaults(cluster, clients);
  for (const timer of timers) clearInterval(timer);
  const problems = [...findGrowth(nodes), ...(await clients.finish())];
  // While sessions expire, the nodes are seldom at the same index.
  for (const node of cluster.nodes) await node.call('DEBUG', 'SET-ACTIVE-EXPIRE', '0');
  await cluster.digest().catch((error: Error) => problems.unshift(error.message));
  return problems;
}

const cluster: RealCluster = await RealCluster.start(3, [
  OWN_STANDALONE_PORT,
  ...['--raft.log-max-file-size', `${LOG_BYTES}`, '--enable-debug-command', 'local'],
]);
console.log(
  `${MINUTES} min at ${RATE} requests a second, with a fault every ${EVERY} s, in ${cluster.folder}`,
);
const problems: string[] = await Promise.race([
  soak(cluster).catch((error: Error) => [String(error.stack)]),
  sleep((MINUTES + MAX_EXTRA_MINUTES) * MINUTE, [
    `The run is ${MAX_EXTRA_MINUTES} minutes overdue`,
  ]),
]);
if (problems.length === 0) {
  await cluster.stop();
  console.log('PASSED: no acknowledged write or job was lost, and all nodes have the same data.');
} else {
  for (const node of cluster.nodes) writeFileSync(`${node.dir}.log`, node.log);
  console.log(problems.slice(0, MAX_PRINTED_PROBLEMS).join('\n'));
  console.log(
    `FAILED with ${problems.length} problems. The nodes' data and logs are in ${cluster.folder}`,
  );
}
// After a failure, clients would reconnect forever. The nodes end with this process.
process.exit(problems.length === 0 ? 0 : 1);
