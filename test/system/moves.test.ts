import t, { type Test } from 'tap';
import { eventually, freePort, RealCluster, RealNode } from '../support/real-cluster.ts';

t.setTimeout(60_000);

/** The same node, at another port. */
async function moved(t: Test, { dir }: RealNode): Promise<RealNode> {
  const node = new RealNode(await freePort(), dir);
  t.teardown(() => node.stop('SIGKILL'));
  return node;
}

async function isFollowed(node: RealNode, others: number): Promise<true | undefined> {
  const info = Object.entries(await node.info('raft_general'));
  const links = info.filter(([name, text]) => /^raft_node\d/.test(name) && /=connected/.test(text));
  const hasLeader = info.some(([name, id]) => name === 'raft_leader_id' && id !== '-1');
  return hasLeader && links.length === others ? true : undefined;
}

t.test('two of three nodes at other addresses find each other through the third', async (t) => {
  const cluster = await RealCluster.start(3);
  t.teardown(() => cluster.stop());
  await (await cluster.leader()).call('SET', 'a', '1');
  const [first, second, third] = cluster.nodes as [RealNode, RealNode, RealNode];
  await Promise.all(cluster.nodes.map((node) => node.stop('SIGKILL')));
  const now = [await moved(t, first), second, await moved(t, third)];
  await Promise.all([now[0]?.start(), now[2]?.start()]);
  await second.start();
  for (const node of now) await eventually('all are connected', () => isFollowed(node, 2));
  const ports = now.map(({ port }) => port);
  await eventually('the new addresses are in the configuration', async () => {
    const text = JSON.stringify(await second.info('raft_general'));
    return (
      ports.every((port) => port === second.port || text.includes(`port=${port},`)) || undefined
    );
  });
});

t.test('a node that nobody found where it said may join again from elsewhere', async (t) => {
  const cluster = await RealCluster.start(3);
  t.teardown(() => cluster.stop());
  const leader = await cluster.leader();
  const lost = await cluster.newcomer(['--raft.addr', `127.0.0.1:${await freePort()}`]);
  await lost.start();
  await lost.call('RAFT.CLUSTER', 'JOIN', `127.0.0.1:${leader.port}`);
  await lost.stop('SIGTERM');
  lost.words = lost.words.slice(0, -2);
  await lost.start();
  await eventually('it is ready', async () => /Raft log .*Ready/s.test(lost.log) || undefined);
  t.match(lost.log, /Joined, but not contacted by the leader yet/);
  await lost.call('RAFT.CLUSTER', 'JOIN', `127.0.0.1:${leader.port}`);
  await eventually('it votes', async () =>
    (await lost.info('raft_general'))['raft_is_voting'] === 'yes' ? true : undefined,
  );
});
