import { rmSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { eventually, freePort, RealCluster, RealNode } from '../support/real-cluster.ts';

const threePorts = async () => [await freePort(), await freePort(), await freePort()];

/** Kills all nodes, and starts those of the same directories on these ports. */
async function startOn(cluster: RealCluster, ports: number[]): Promise<void> {
  await Promise.all(cluster.nodes.splice(0).map((node) => node.stop('SIGKILL')));
  const peers = ports.map((port) => `localhost:${port}`).join(',');
  for (const [i, port] of ports.entries()) {
    const node = new RealNode(port, path.join(cluster.folder, String(i)));
    node.words = ['--port', String(port), '--raft.peers', peers, '--requirepass', 'secret'];
    node.password = 'secret';
    cluster.nodes.push(node);
  }
  await Promise.all(cluster.nodes.map((node) => node.start()));
  await cluster.voting(3);
  await cluster.converged();
}

t.test('one launch line: first start, new and swapped addresses, a lost volume', async (t) => {
  t.setTimeout(120_000);
  const cluster = await RealCluster.unformed(0);
  t.teardown(() => cluster.stop());
  const ask = (...words: string[]) =>
    eventually('a reply', async () => (await cluster.leader()).call(...words));
  await startOn(cluster, await threePorts());
  await ask('SET', 'lock', 'one');
  const ports = await threePorts();
  await startOn(cluster, ports);
  t.equal(await ask('GET', 'lock'), 'one', 'on new ports');
  await startOn(cluster, [...ports.slice(1), ...ports.slice(0, 1)]);
  t.equal(await ask('GET', 'lock'), 'one', "on each other's ports");
  await cluster.nodes[0]?.stop('SIGKILL');
  rmSync(path.join(cluster.folder, '0'), { recursive: true });
  await startOn(cluster, await threePorts());
  t.equal(await ask('GET', 'lock'), 'one', 'on new ports, one without its volume');
  t.equal((await (await cluster.leader()).info('raft'))['raft_num_nodes'], '3');
  t.match(cluster.nodes[0]?.log, /Joined cluster .* replacing node/);
  t.match(await cluster.digest(), /^[0-9a-f]{40}$/);
});
