import { existsSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Test } from 'tap';
import { freePort, RealCluster, type RealNode } from '../../support/real-cluster.ts';

export const PASSWORD = 'secret';

/** The full path of a program on the PATH. */
export function findProgram(...names: string[]): string | undefined {
  const folders = (process.env['PATH'] ?? '').split(path.delimiter);
  return names.flatMap((name) => folders.map((folder) => path.join(folder, name))).find(existsSync);
}

/** Host and port of a node's HTTP port. */
export function httpOf({ words }: RealNode): string {
  return `127.0.0.1:${words[words.indexOf('--http-port') + 1]}`;
}

/** Three real nodes with `http-port` and a password. They stop with the test. */
export async function webCluster(t: Test): Promise<RealCluster> {
  const cluster = await RealCluster.unformed(0);
  t.teardown(() => cluster.stop());
  for (let i = 0; i < 3; i++) {
    const node = await cluster.newcomer(['--http-port', `${await freePort()}`]);
    node.password = PASSWORD;
  }
  const peers = cluster.ports.map((port) => `127.0.0.1:${port}`).join();
  for (const node of cluster.nodes) {
    node.words = [...node.words, '--raft.peers', peers, '--requirepass', PASSWORD];
  }
  for (const node of cluster.nodes) await node.start();
  await cluster.voting(3);
  return cluster;
}

/** Writes, hits and misses at a changing rate, until the returned function is called. */
export async function traffic(node: RealNode): Promise<() => Promise<void>> {
  const client = await node.client();
  await client.ok('CLIENT', 'SETNAME', 'shop-worker');
  let isOver = false;
  const ended = (async () => {
    for (let round = 0; !isOver; round++) {
      const keys = Array.from({ length: 6 + (round % 11) }, (_, i) => `item:${round * 16 + i}`);
      await Promise.all(keys.map((key) => client.ok('SET', key, 'x'.repeat(200), 'EX', '600')));
      await Promise.all([...keys, 'missing'].map((key) => client.ok('GET', key)));
      await sleep(50);
    }
  })();
  return async () => {
    isOver = true;
    await ended.finally(() => client.close());
  };
}
