import os from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { type LaunchedProcess, launch } from '../test/support/launch.ts';
import { freePort, RealCluster, type RealNode } from '../test/support/real-cluster.ts';
import { mean, standardError } from './kit/statistics.ts';
import { cpuSeconds } from './kit/usage.ts';

/**
 * What monitoring costs. A *look* is a scrape of three nodes, and the two polls of a console that
 * shows its charts.
 *
 * Two clusters take the SETs of 50 clients at the same time, and get the looks in turns. So the
 * machine's noise hits both, and what differs between the two cancels out. A turn lasts for as many
 * requests as one cluster alone serves in a second. Then the same without load, which shows the CPU
 * time of a look itself. DURATION=60 seconds under load.
 */
const LOADED_SECONDS = Number(process.env['DURATION'] ?? 60);
const ALONE_SECONDS = 5;
const IDLE_TURNS = 16;
/** As in a node that has been scraped for a few minutes. */
const WARM_LOOKS = 150;

interface Subject {
  readonly cluster: RealCluster;
  readonly leader: RealNode;
  look(): Promise<unknown>;
}

interface Use {
  readonly milliseconds: number;
  readonly requests: number;
}

const clusters: RealCluster[] = [];
const loads: LaunchedProcess[] = [];

async function start(): Promise<Subject> {
  const cluster = await RealCluster.unformed(0);
  clusters.push(cluster);
  const ports = [await freePort(), await freePort(), await freePort()];
  for (const port of ports) await cluster.newcomer(['--http-port', `${port}`]);
  const peers = cluster.ports.map((port) => `127.0.0.1:${port}`).join();
  for (const node of cluster.nodes) node.words = [...node.words, '--raft.peers', peers];
  for (const node of cluster.nodes) await node.start();
  await cluster.voting(3);
  const leader = await cluster.leader();
  const api = `${ports[cluster.nodes.indexOf(leader)]}/api/v1`;
  const get = async (target: string): Promise<void> => {
    const response = await fetch(`http://127.0.0.1:${target}`);
    const text = await response.text();
    if (!response.ok) throw new Error(`${target}: ${text}`);
  };
  const look = (): Promise<unknown> => {
    const polls = [`${api}/cluster`, `${api}/stats?from=${Math.floor(Date.now() / 1000) - 5}`];
    return Promise.all([...ports.map((port) => `${port}/metrics`), ...polls].map(get));
  };
  return { cluster, leader, look };
}

function load({ leader }: Subject): void {
  const words = `-p ${leader.port} -t set -c 50 -d 64 -r 100000 -n 1000000000 -q`.split(' ');
  loads.push(launch(['redis-benchmark', ...words]));
}

async function totals({ cluster, leader }: Subject): Promise<Use> {
  const requests = Number((await leader.info('raft_log'))['raft_commit_index']);
  const milliseconds = cluster.nodes.reduce((sum, node) => sum + 1000 * cpuSeconds(node.pid), 0);
  return { requests, milliseconds };
}

async function use(subject: Subject, milliseconds: number, hasLook: boolean): Promise<Use> {
  const before = await totals(subject);
  await Promise.all([sleep(milliseconds), hasLook && subject.look()]);
  const after = await totals(subject);
  return {
    milliseconds: after.milliseconds - before.milliseconds,
    requests: after.requests - before.requests,
  };
}

/** For each two turns, the mean of `compare` with and without a look. */
async function inTurns(
  both: readonly Subject[],
  [turns, milliseconds]: readonly [number, number],
  compare: (watched: Use, other: Use) => number,
): Promise<number[]> {
  const turn = async (watched: number): Promise<number> => {
    const uses = await Promise.all(both.map((one, i) => use(one, milliseconds, i === watched)));
    return compare(uses[watched] as Use, uses[1 - watched] as Use);
  };
  const results: number[] = [];
  for (let i = 0; i < turns / 2; i++)
    results.push(((await turn(i % 2)) + (await turn(1 - (i % 2)))) / 2);
  return results;
}

function meanOf(values: readonly number[]): { readonly mean: number; readonly text: string } {
  return {
    mean: mean(values),
    text: `${mean(values).toFixed(1)} ± ${standardError(values).toFixed(1)}`,
  };
}

const perRequest = ({ milliseconds, requests }: Use): number => (1000 * milliseconds) / requests;

try {
  const both = [await start(), await start()] as const;
  load(both[0]);
  for (let i = 0; i < WARM_LOOKS; i++) await Promise.all(both.map((one) => one.look()));
  const alone = await use(both[0], ALONE_SECONDS * 1000, false);
  const rate = alone.requests / ALONE_SECONDS;
  load(both[1]);
  await sleep(4000);
  const shared = await use(both[0], 3000, false);
  const turnMs = (3000 * rate) / shared.requests;
  const loaded = await inTurns(
    both,
    [Math.max(4, (LOADED_SECONDS * 1000) / turnMs), turnMs],
    (watched, other) => 100 * Math.log(perRequest(watched) / perRequest(other)),
  );
  for (const child of loads) await child.stop();
  await sleep(2000);
  const look = meanOf(
    await inTurns(both, [IDLE_TURNS, 600], (one, other) => one.milliseconds - other.milliseconds),
  );
  const share = (100 * look.mean * ALONE_SECONDS) / alone.milliseconds;
  console.log(`${os.cpus().length} cores, Node ${process.version}; ± is the standard error`);
  console.log(
    `One cluster alone: ${rate.toFixed(0)} SET/s, ${perRequest(alone).toFixed(1)} µs of CPU each`,
  );
  console.log(`A look every second, under load: ${meanOf(loaded).text} % more CPU per request`);
  console.log(
    `A look without load: ${look.text} ms of CPU, ${share.toFixed(1)} % of a loaded second`,
  );
} finally {
  for (const child of loads) await child.stop();
  await Promise.all(clusters.map((cluster) => cluster.stop()));
}
