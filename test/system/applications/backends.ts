import type { Test } from 'tap';
import { RedisServer } from '../../commands/redis-server.ts';
import { startDaemon, workFolder } from '../daemon.ts';
import { killLeader, startCluster } from '../libraries/clients.ts';

/** The server that an application uses. */
export interface Backend {
  readonly port: number;
  /** The test's own commands, each batch on a new connection. */
  batch(commands: readonly (readonly string[])[]): Promise<unknown[]>;
  /** CONFIG SET on every node. */
  configure(name: string, value: string): Promise<void>;
  /** Kills the leader and waits until the cluster is whole again. Redis is left alone. */
  failOver(): Promise<void>;
}

async function batch(port: number, commands: readonly (readonly string[])[]): Promise<unknown[]> {
  const connection = await RedisServer.to(port);
  return connection.batch(commands).finally(() => connection.stop());
}

function backend(port: number, all: readonly number[], failOver: () => Promise<void>): Backend {
  return {
    port,
    failOver,
    batch: (commands) => batch(port, commands),
    async configure(name, value) {
      for (const one of all) await batch(one, [['CONFIG', 'SET', name, value]]);
    },
  };
}

/** Runs a scenario on Redis, then on the first leader of three nodes; both must return the same. */
export async function sameAsOnRedis(
  t: Test,
  scenario: (t: Test, backend: Backend) => Promise<unknown>,
): Promise<void> {
  const timeout = 180_000;
  t.setTimeout(2 * timeout);
  let expected: unknown;
  await t.test('on Redis', { timeout }, async (t) => {
    const redis = await RedisServer.start();
    t.teardown(() => redis.stop());
    expected = await scenario(
      t,
      backend(redis.port, [redis.port], async () => {}),
    );
  });
  await t.test('on three nodes', { timeout }, async (t) => {
    const cluster = await startCluster(t);
    const failOver = async (): Promise<void> => {
      await killLeader(cluster);
      await cluster.followers();
    };
    const { port } = await cluster.leader();
    t.strictSame(
      await scenario(t, backend(port, cluster.ports, failOver)),
      expected,
      'the same as on Redis',
    );
    await t.resolves(cluster.digest(), 'all nodes hold the same');
    for (const { log } of cluster.nodes) t.notMatch(log, /diverged/);
  });
}

/** Runs a program in a directory of its own until the end of `t`. Returns a way to read its output. */
export function daemon(
  t: Test,
  program: string,
  prepare: (dir: string) => readonly string[],
): () => string {
  const dir = workFolder(t);
  const started = startDaemon(t, [program, ...prepare(dir)], dir);
  return () => started.output;
}

/** The body of the response; any status but 2xx rejects. */
export async function http(port: number, path: string, init: RequestInit = {}): Promise<string> {
  const signal = AbortSignal.timeout(20_000);
  const response = await fetch(`http://127.0.0.1:${port}${path}`, { signal, ...init });
  const body = await response.text();
  if (!response.ok) throw new Error(`${path}: ${response.status} ${body}`);
  return body;
}
