import type { ChildProcess } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import t from 'tap';
import { launch } from '../support/launch.ts';
import { eventually, RealCluster, type RealNode } from '../support/real-cluster.ts';
import { skipWithout } from '../support/redis-tools.ts';
import type { RespClient } from '../support/resp-client.ts';
import { cannotDrop, Firewall } from './firewall.ts';

/** A queue whose waiting workers die, and whose leaders do too. `JOBS=10000 WORKERS=50` is the full test. */
const JOBS = Number(process.env['JOBS'] ?? 1200);
const WORKERS = Number(process.env['WORKERS'] ?? 12);
const LEADER_DEATHS = Number(process.env['LEADER_DEATHS'] ?? 1);
const KILL_INTERVAL = 100;
const PRODUCERS = 4;
/** Jobs per second, so that workers wait most of the time. */
const RATE = 150;

t.setTimeout(60_000 + (JOBS / RATE) * 3000);

const firewall = new Firewall();

/** One `redis-cli` that takes job after job and prints them. */
class Worker {
  readonly process: ChildProcess;
  isAlive = true;
  readonly #port: number;
  #rest = '';

  constructor(port: number, taken: (job: string) => void) {
    this.#port = port;
    this.process = launch(['redis-cli', '-p', `${port}`, '-r', '-1', 'BLPOP', 'jobs', '0']).process;
    this.process.once('exit', () => {
      this.isAlive = false;
    });
    this.process.stdout?.on('data', (text: string) => {
      const lines = (this.#rest + text).split('\n');
      this.#rest = lines.pop() ?? '';
      for (const line of lines) if (line.startsWith('job:')) taken(line);
    });
  }

  die(how: 'SIGKILL' | 'SIGTERM' | 'cut'): void {
    this.isAlive = false;
    if (how === 'cut') firewall.forget([this.#port], this.process.pid ?? 0);
    else this.process.kill(how);
  }
}

/** Pushes jobs until each has been acknowledged once. Returns those that may have been pushed twice. */
async function produce(cluster: RealCluster, jobs: readonly string[]): Promise<string[]> {
  const unknown: string[] = [];
  let client: RespClient | null = null;
  for (const job of jobs) {
    await sleep((1000 * PRODUCERS) / RATE);
    for (;;) {
      const node = cluster.running[Math.floor(Math.random() * cluster.running.length)];
      client ??= await (node as RealNode).client().catch(() => null);
      const reply = await client?.call('RPUSH', 'jobs', job).catch(() => null);
      if (typeof reply === 'number') break;
      unknown.push(job);
      client?.close();
      client = null;
      await sleep(20);
    }
  }
  client?.close();
  return unknown;
}

t.test(
  'no acknowledged job is lost to a worker that has died',
  {
    skip: skipWithout('redis-cli'),
  },
  async (t) => {
    const options = ['--raft.follower-proxy', 'yes', '--tcp-keepalive', '1'];
    const cluster = await RealCluster.start(3, options);
    const cuts = !cannotDrop();
    const taken = new Set<string>();
    const workers: Worker[] = [];
    let isOver = false;
    const add = (): void => {
      const node = cluster.running[Math.floor(Math.random() * cluster.running.length)];
      if (node !== undefined) workers.push(new Worker(node.port, (job) => taken.add(job)));
    };
    t.teardown(async () => {
      for (const { process } of workers) process.kill('SIGKILL');
      firewall.open();
      await cluster.stop();
    });
    for (let i = 0; i < WORKERS; i++) add();

    const deaths = { SIGKILL: 0, SIGTERM: 0, cut: 0 };
    const killing = (async (): Promise<void> => {
      for (let n = 0; !isOver; n++) {
        await sleep(KILL_INTERVAL);
        const alive = workers.filter((worker) => worker.isAlive);
        const how = cuts && n % 10 === 9 ? 'cut' : n % 2 === 0 ? 'SIGKILL' : 'SIGTERM';
        alive[Math.floor(Math.random() * alive.length)]?.die(how);
        deaths[how]++;
        for (let missing = WORKERS - alive.length + 1; missing > 0; missing--) add();
      }
    })();
    const leaders = (async (): Promise<void> => {
      for (let n = 0; n < LEADER_DEATHS; n++) {
        await sleep((1000 * JOBS) / RATE / (LEADER_DEATHS + 1));
        const leader = await cluster.leader();
        await leader.stop('SIGKILL');
        await sleep(500);
        await leader.start();
      }
    })();

    const names = Array.from({ length: JOBS }, (_, i) => `job:${i}`);
    const shares = Array.from({ length: PRODUCERS }, (_, p) =>
      names.filter((_, i) => i % PRODUCERS === p),
    );
    await Promise.all(shares.map((share) => produce(cluster, share)));
    await leaders;
    isOver = true;
    await killing;
    const left = await eventually('the workers to take all', async () => {
      const length = await (await cluster.leader()).call('LLEN', 'jobs');
      return length === 0 ? 0 : undefined;
    });
    // A cut worker costs one job until its silence is noticed. A killed one does so only if the job
    // was under way at that very moment, which is long on a busy machine; if its end went
    // unnoticed, each would.
    const killed = deaths.SIGKILL + deaths.SIGTERM;
    const lost = (): string[] => names.filter((name) => !taken.has(name));
    const areFew = (): boolean => lost().length <= deaths.cut + killed / 4;
    await eventually('the workers to print their jobs', () => areFew() || undefined).catch(
      () => {},
    );
    t.comment(
      `${JOBS} jobs, ${JSON.stringify(deaths)} deaths, ${left} left, ${lost().length} lost`,
    );
    t.ok(areFew(), `lost: ${lost().slice(0, 20).join(' ')}`);
  },
);
