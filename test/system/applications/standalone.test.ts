/** Clients that ask the server what it is, behind any-node.cfg. Their connections are at surviving nodes. */
import { finished } from 'node:stream/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { Batch, GlideClient, Logger, Script, TimeoutError } from '@valkey/valkey-glide';
import t, { type Test } from 'tap';
import RedisCacheStore from 'undici-cache-redis';
import { Load } from '../../support/load.ts';
import { eventually, freePort } from '../../support/real-cluster.ts';
import { FAILOVERS, Faults, PATIENCE, progress, report, threeNodes } from '../failover/faults.ts';
import { exampleText, startHaproxy, WITHOUT_HAPROXY } from '../failover/haproxy.ts';

const HOST = '127.0.0.1';
const PAUSE_MS = 20;
const timeout = 120_000 + FAILOVERS * 120_000;

t.setTimeout(timeout);
Logger.init('off');

/** Repeats a round of some program's work, and keeps what it throws. */
class Program {
  readonly name: string;
  readonly errors: unknown[] = [];
  rounds = 0;
  #slowest = 0;

  constructor(name: string, load: Load, round: () => Promise<void>) {
    this.name = name;
    load.add(async () => {
      const start = performance.now();
      await round().then(
        () => this.rounds++,
        (error) => this.errors.push(error),
      );
      this.#slowest = Math.max(this.#slowest, performance.now() - start);
      await sleep(PAUSE_MS);
    });
  }

  toString(): string {
    const { name, rounds, errors } = this;
    return `${name}: ${rounds} rounds, ${errors.length} errors, slowest ${Math.round(this.#slowest)} ms`;
  }
}

async function glide(t: Test, port: number, options: { requestTimeout?: number }) {
  const client = await GlideClient.createClient({ addresses: [{ host: HOST, port }], ...options });
  t.teardown(() => client.close());
  const [counter, a, b] = ['counter', 'a', 'b'].map((key) => `${key}:${options.requestTimeout}`);
  const script = new Script("return redis.call('GET', KEYS[2])");
  return async (): Promise<void> => {
    const value = String(await client.incr(counter));
    await client.exec(new Batch(true).set(a, value).set(b, value), true);
    const read = [
      ...(await client.mget([a, b])),
      await client.invokeScript(script, { keys: [a, b] }),
    ];
    if (read.some((one) => one !== value)) throw new Error(`Read ${read} after writing ${value}`);
  };
}

/** One process caches responses in its memory, and another deletes them a round later. */
async function httpCache(t: Test, port: number, errors: unknown[]) {
  const open = (tracking: boolean) => {
    const errorCallback = (error: Error) => errors.push(error);
    const store = new RedisCacheStore({
      clientOpts: { host: HOST, port },
      tracking,
      errorCallback,
    });
    t.teardown(() => store.close());
    return store;
  };
  // Its two connections are opened together, so HAProxy gives them to different nodes.
  const reader = open(true);
  const writer = open(false);
  const keyOf = (page: number) => ({ origin: 'http://shop', method: 'GET', path: `/${page}` });
  let page = 0;
  return async (): Promise<void> => {
    const [old, next] = [keyOf(page), keyOf(++page)];
    const cachedAt = Date.now();
    const times = { cachedAt, staleAt: cachedAt + timeout, deleteAt: cachedAt + timeout };
    const response = { statusCode: 200, statusMessage: 'OK', headers: {}, ...times };
    await finished(writer.createWriteStream(next, response).end('page'));
    if ((await reader.get(next)) === undefined) throw new Error(`${next.path} is not cached`);
    await writer.delete(old);
    const isGone = async () => (await reader.get(old)) === undefined || undefined;
    await eventually(`the deleted ${old.path} to be served no more`, isGone, PATIENCE);
  };
}

t.test('GLIDE and undici-cache-redis', { timeout, skip: WITHOUT_HAPROXY }, async (t) => {
  const cluster = await threeNodes(t, 'no');
  const leader = await cluster.leader();
  const survivors = cluster.nodes.filter((node) => node !== leader);
  const faults = new Faults(cluster, survivors);
  const ports = [...survivors.map(({ standalonePort }) => standalonePort), await freePort()];
  const { port, up } = await startHaproxy(t, exampleText('any-node'), ports);
  await eventually('the first checks', () => up().length === 2 || undefined, PATIENCE);

  const load = new Load();
  const reported: unknown[] = [];
  const cache = new Program('undici-cache-redis', load, await httpCache(t, port, reported));
  const hasty = new Program('GLIDE, default options', load, await glide(t, port, {}));
  const waiting = await glide(t, port, { requestTimeout: PATIENCE });
  const patient = new Program('GLIDE, longer requestTimeout', load, waiting);
  const programs = [cache, hasty, patient];
  const working = () => progress('every program', () => programs.map(({ rounds }) => rounds), 10);
  try {
    await working();
    for (let round = 0; round < FAILOVERS; round++) {
      await faults.kill();
      await working();
    }
  } finally {
    await load.stop();
    report(t, faults, programs.map(String));
    t.same([...reported, ...cache.errors].map(String), [], cache.name);
    t.same(patient.errors.map(String), [], patient.name);
  }
  // By default it waits 250 ms for a reply, which a node's first script, or a transfer to a node that
  // has just restarted, can exceed.
  t.same(
    hasty.errors.filter((error) => !(error instanceof TimeoutError)).map(String),
    [],
    hasty.name,
  );
});
