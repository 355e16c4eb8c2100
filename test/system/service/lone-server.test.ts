import { rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t, { type Test } from 'tap';
import { eventually, freePort, RealNode, temporaryFolder } from '../../support/real-cluster.ts';

t.setTimeout(120_000);

const folder = temporaryFolder('lone');
t.teardown(() => rmSync(folder, { recursive: true, force: true }));

/** A node whose file has nothing that Redis would not understand. */
function plainNode(t: Test, port: number): RealNode {
  const node = new RealNode(port, path.join(folder, `${port}`));
  const file = path.join(folder, `${port}.conf`);
  writeFileSync(file, `bind 127.0.0.1\nport ${port}\ndir ${node.dir}\nrequirepass secret\n`);
  node.words = [file];
  node.password = 'secret';
  t.teardown(() => node.stop('SIGKILL'));
  return node;
}

t.test('one flag makes a plain redis.conf a server, which grows to three', async (t) => {
  const port = await freePort(3);
  const nodes = [port, port + 1, port + 2].map((port) => plainNode(t, port));
  const [first, ...added] = nodes;
  await first.start();
  t.match(await first.say('SET', 'a', '1'), /NOCLUSTER .* --standalone/);
  t.match(first.log, /answers NOCLUSTER.* --standalone/);
  await first.stop();

  first.words = [...first.words, '--standalone'];
  await first.start();
  await first.call('SET', 'a', '1');
  t.match(await first.say('CLUSTER', 'SLOTS'), /cluster support disabled/);

  const peers = nodes.map(({ port }) => `127.0.0.1:${port}`).join(',');
  await first.call('CONFIG', 'SET', 'raft.peers', peers);
  for (const node of added) node.words = [...node.words, '--standalone', '--raft.peers', peers];
  await Promise.all(added.map((node) => node.start()));
  for (const node of added) {
    const votes = async () => (await node.info('raft'))['raft_is_voting'] === 'yes' || undefined;
    await eventually('the new node votes', votes);
  }
  await first.stop();
  for (const node of added) t.equal(await node.say('GET', 'a'), '1');
});

t.test('a lone server stops without trying to transfer leadership', async (t) => {
  const node = plainNode(t, await freePort());
  node.words = [...node.words, '--standalone'];
  await node.start();
  await node.call('SET', 'a', '1');
  t.equal(await node.stop(), 0);
  t.match(node.log, /User requested shutdown/);
  t.notMatch(node.log, /Leadership transfer/);
});
