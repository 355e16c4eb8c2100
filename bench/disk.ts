import { setTimeout as sleep } from 'node:timers/promises';
import { RealCluster } from '../test/support/real-cluster.ts';
import { redis8 } from '../test/support/redis-8.ts';
import { type Peer, startRedis } from './compare/peers.ts';
import { batchOf, Pipeline } from './compare/pipeline.ts';
import { cpuSeconds, residentBytes, writtenBytes } from './kit/usage.ts';
import { DiskPeaks, directoryBytes, writeValues } from './loads/disk-use.ts';
import { keyOf } from './loads/steady/writes.ts';

/**
 * Disk use under writes at full speed, while a node joins, and after mass deletion; beside a Redis 8
 * that fsyncs each write. Fails if a bound of docs/persistence.md is passed.
 * SIZE=1 multiplies the data, PARTS='writes join delete', VALUES='100000 1000000' bytes,
 * DELETE='DEL' (or UNLINK, FLUSHALL, PEXPIRE), PEERS='balsa redis'.
 */
const list = (name: string, usual: string): string[] => (process.env[name] ?? usual).split(' ');
const SIZE = Number(process.env['SIZE'] ?? 1);
const PARTS = list('PARTS', 'writes join delete');
const PEERS = list('PEERS', 'balsa redis');
const MB = 1_000_000;
const DATA = 100 * MB * SIZE;
const WRITTEN = 8 * DATA;
const DELETED = 500 * MB * SIZE;
const SESSION_BYTES = 2500;
const LOG_LIMIT = 128 * MB;
/** The formula of docs/persistence.md. */
const DIRECTORY_LIMIT = 2.75 * LOG_LIMIT + 3 * DATA + 30 * MB;
const LEFT_LIMIT = 200 * MB;
const SETTLE_MS = 60_000;
const JOIN_MS = 120_000 * SIZE;

type Measured = Pick<Peer, 'name' | 'client' | 'port' | 'pid' | 'stop'> & { readonly dir: string };

interface Cost {
  /** CPU time of a SET in µs. */
  readonly each: number;
  /** Bytes written to the disk for each byte of the values. */
  readonly amplification: number;
  /** Wait of a writer in ms. */
  readonly longest: number;
}

const megabytes = (bytes: number): string => `${Math.round(bytes / MB)} MB`;

function checked(name: string, what: string, bytes: number, limit: number): string {
  if (name === 'redis') return `${what} ${megabytes(bytes)}`;
  if (bytes > limit) process.exitCode = 1;
  return `${what} ${megabytes(bytes)} (${bytes > limit ? 'ABOVE' : 'at most'} ${megabytes(limit)})`;
}

function peaksOf(name: string, { log, directory }: DiskPeaks, retained = 0): string {
  const whole = checked(name, 'directory', directory, DIRECTORY_LIMIT + retained);
  return name === 'redis'
    ? whole
    : `${checked(name, 'log', log, 2 * LOG_LIMIT + retained)}, ${whole}`;
}

async function start(name: string): Promise<Measured> {
  if (name === 'redis') {
    const redis = await startRedis({ logging: true, program: redis8() });
    const settings = ['appendfsync', 'always', 'auto-aof-rewrite-percentage', '100'];
    await redis.client.ok('CONFIG', 'SET', ...settings);
    const [, dir] = (await redis.client.ok('CONFIG', 'GET', 'dir')) as string[];
    return { ...redis, dir: String(dir) };
  }
  const cluster = await RealCluster.start(1);
  const node = await cluster.leader();
  const { port, dir } = node;
  const pid = node.pid;
  return { name: 'balsa', client: await node.client(), port, pid, dir, stop: () => cluster.stop() };
}

/** Redis rewrites its file in child processes. */
async function cpuOf({ name, pid, client }: Measured): Promise<number> {
  if (name === 'balsa') return cpuSeconds(pid);
  const lines = String(await client.ok('INFO', 'cpu')).matchAll(/_children:([\d.]+)/g);
  return [...lines].reduce((sum, [, seconds]) => sum + Number(seconds), cpuSeconds(pid));
}

/** `costs` gets the peer's. */
async function writes(
  peer: Measured,
  valueBytes: number,
  costs: Map<string, Cost>,
): Promise<string> {
  const peaks = new DiskPeaks([peer.dir]);
  const [cpu, started] = [await cpuOf(peer), performance.now()];
  const isDone = (sent: number): boolean => sent * valueBytes >= WRITTEN;
  const keys = DATA / valueBytes;
  const { sent, longest } = await writeValues(peer.port, { valueBytes, keys, isDone });
  const seconds = (performance.now() - started) / 1000;
  const each = Math.round((((await cpuOf(peer)) - cpu) / sent) * 1e6);
  peaks.stop();
  const amplification = writtenBytes(peer.pid) / (sent * valueBytes);
  costs.set(peer.name, { each, amplification, longest });
  const cost = `${each} µs of CPU a SET, ${amplification.toFixed(2)} bytes written per byte`;
  const pace = `${megabytes(WRITTEN / seconds)}/s, longest wait ${Math.round(longest)} ms`;
  return `${peaksOf(peer.name, peaks)}, ${cost}, ${pace}`;
}

/** The goals for SETs of 1 MB. They depend on the machine, so a miss is no failure. */
function bars(ours: Cost, redis: Cost): string {
  const bar = (what: string, value: number, most: number): string =>
    `${value.toFixed(2)} ${what} (${value > most ? 'MISSED' : 'at most'} ${most})`;
  return [
    bar("times Redis's CPU", ours.each / redis.each, 3),
    bar('bytes per byte', ours.amplification, 2.5),
    bar('s of waiting', ours.longest / 1000, 1),
  ].join(', ');
}

async function join(): Promise<string> {
  const cluster = await RealCluster.start(2);
  const leader = await cluster.leader();
  const newcomer = await cluster.newcomer();
  await newcomer.start();
  const load = { valueBytes: 100_000, keys: DATA / 100_000 };
  await writeValues(leader.port, { ...load, isDone: (sent) => sent >= 2 * load.keys });
  const peaks = new DiskPeaks(cluster.nodes.map(({ dir }) => dir));
  const started = performance.now();
  let isOver = false;
  const writing = writeValues(leader.port, { ...load, isDone: () => isOver });
  await newcomer.call('RAFT.CLUSTER', 'JOIN', `127.0.0.1:${leader.port}`);
  let votes = false;
  while (!votes && performance.now() - started < JOIN_MS) {
    await sleep(200);
    votes = (await leader.info('raft_general'))['raft_num_voting_nodes'] === '3';
  }
  const seconds = ((performance.now() - started) / 1000).toFixed(1);
  isOver = true;
  const { sent, longest } = await writing;
  peaks.stop();
  await cluster.stop();
  if (!votes) process.exitCode = 1;
  const written = `${megabytes(sent * load.valueBytes)} written, longest wait ${Math.round(longest)} ms`;
  return `${peaksOf('balsa', peaks, 2 * DATA)}, ${votes ? 'votes' : 'NO VOTE'} after ${seconds} s, ${written}`;
}

async function deleteAll(port: number, command: string, keys: number): Promise<void> {
  const pipeline = new Pipeline(port);
  const rest = command === 'PEXPIRE' ? ['1000'] : [];
  if (command === 'FLUSHALL') await pipeline.run(batchOf([[command]]));
  for (let from = 0; from < keys && command !== 'FLUSHALL'; from += 1000) {
    const words = Array.from({ length: 1000 }, (_, i) => [command, keyOf(from + i), ...rest]);
    await pipeline.run(batchOf(words));
  }
  pipeline.close();
}

/** Waits until disk and memory are free. Redis is not waited for: it needs BGREWRITEAOF. */
async function deletion(peer: Measured, command: string): Promise<string> {
  const { name, port, dir, pid } = peer;
  const keys = DELETED / SESSION_BYTES;
  await writeValues(port, { valueBytes: SESSION_BYTES, keys, isDone: (sent) => sent >= keys });
  const before = `from ${megabytes(directoryBytes(dir))} and ${megabytes(residentBytes(pid))}`;
  await deleteAll(port, command, keys);
  const started = performance.now();
  const isFree = (): boolean => Math.max(directoryBytes(dir), residentBytes(pid)) <= LEFT_LIMIT;
  while (name === 'balsa' && !isFree() && performance.now() - started < SETTLE_MS) await sleep(500);
  const seconds = Math.round((performance.now() - started) / 1000);
  const disk = checked(name, 'directory', directoryBytes(dir), LEFT_LIMIT);
  const memory = checked(name, 'RSS', residentBytes(pid), LEFT_LIMIT);
  return `${disk}, ${memory} after ${seconds} s, ${before}`;
}

async function onEach(title: string, measure: (peer: Measured) => Promise<string>): Promise<void> {
  console.log(title);
  for (const name of PEERS) {
    const peer = await start(name);
    console.log(`  ${name}: ${await measure(peer)}`);
    peer.client.close();
    await peer.stop();
  }
}

for (const bytes of PARTS.includes('writes') ? list('VALUES', '100000 1000000') : []) {
  const title = `${megabytes(WRITTEN)} in SETs of ${bytes} bytes, over ${megabytes(DATA)}`;
  const costs = new Map<string, Cost>();
  await onEach(title, (peer) => writes(peer, Number(bytes), costs));
  const [ours, redis] = [costs.get('balsa'), costs.get('redis')];
  if (Number(bytes) === MB && ours && redis) console.log(`  bars: ${bars(ours, redis)}`);
}
if (PARTS.includes('join')) {
  console.log(`A third node joins ${megabytes(DATA)} under such writes\n  balsa: ${await join()}`);
}
for (const command of PARTS.includes('delete') ? list('DELETE', 'DEL') : []) {
  await onEach(`${command} of ${megabytes(DELETED)}`, (peer) => deletion(peer, command));
}
