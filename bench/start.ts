/** The time from `start()` to the first reply, without compiled code (as after an install) and with it. */
import { rmSync } from 'node:fs';
import path from 'node:path';
import { start } from '../src/library/start.ts';
import { ROOT } from '../test/support/real-cluster.ts';
import { RespClient } from '../test/support/resp-client.ts';

const ROUNDS = Number(process.env['ROUNDS'] ?? 9);

async function cpuMilliseconds(port: number): Promise<number> {
  const client = await RespClient.connect(port);
  const info = await client.info('cpu');
  client.close();
  return 1000 * (Number(info['used_cpu_user']) + Number(info['used_cpu_sys']));
}

async function measure(nodes: number): Promise<{ wall: number; cpu: number }> {
  const began = performance.now();
  await using server = await start({ nodes });
  const client = await RespClient.connect(server.port);
  await client.ok('SET', 'a', '1');
  const wall = performance.now() - began;
  client.close();
  const used = await Promise.all(server.nodes.map(({ port }) => cpuMilliseconds(port)));
  return { wall, cpu: used.reduce((sum, one) => sum + one) };
}

async function report(title: string, nodes: number, before: () => void): Promise<void> {
  const runs = [];
  for (let round = 0; round < ROUNDS; round++) {
    before();
    runs.push(await measure(nodes));
  }
  const median = (field: 'wall' | 'cpu'): string =>
    runs
      .map((run) => run[field])
      .sort((a, b) => a - b)
      [ROUNDS >> 1].toFixed(0);
  console.log(`${title}: ${median('wall')} ms, with ${median('cpu')} ms of CPU time in the nodes`);
}

console.log(`Node ${process.version}, medians of ${ROUNDS}`);
await report('first start', 1, () =>
  rmSync(path.join(ROOT, 'dist/cache'), { recursive: true, force: true }),
);
await report('later starts', 1, () => {});
await report('three nodes', 3, () => {});
