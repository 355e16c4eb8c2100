/** The steps of docs/troubleshooting.md for an entry that ends every node, on real processes. */
import path from 'node:path';
import t from 'tap';
import { compiledUrl } from '../../checkout.ts';
import { POISONED } from '../../sim/upgrades/poison.ts';
import {
  eventually,
  RealCluster,
  type RealNode,
  ROOT,
  SERVER,
} from '../../support/real-cluster.ts';

t.setTimeout(120_000);

const POISON = compiledUrl('test/sim/upgrades/poison.ts');
const WITH_BUG = ['--import', `data:text/javascript,(await import('${POISON}')).plantPoison()`];
const ADVICE = /start all of them with (--raft\.skip-entry) (\S+) to go on/;

function plantBug(node: RealNode): void {
  node.program = process.execPath;
  node.words = [...WITH_BUG, path.join(ROOT, 'dist/src/main.js'), ...node.words];
}

t.test('the crash message gives the option with which all nodes go on', async (t) => {
  const cluster = await RealCluster.start(3);
  t.teardown(() => cluster.stop());
  const { nodes } = cluster;
  const restart = async (...options: string[]): Promise<RealNode> => {
    await Promise.all(nodes.map((node) => node.stop('SIGKILL')));
    for (const node of nodes) {
      const { words } = node;
      node.words = [...words, ...options];
      node.spawn();
      node.words = words;
    }
    return cluster.leader(60_000);
  };
  await (await cluster.leader()).call('SET', 'before', '1');
  for (const node of nodes) plantBug(node);
  const leader = await restart();
  // A follower ends too, if it learns that the entry is committed.
  for (const node of nodes) void node.exited();
  await leader.say('SET', 'poison', '1');
  t.equal(await leader.exited(), 1);
  const [, option = '', name = ''] = ADVICE.exec(leader.log) ?? [];
  t.match([name, leader.log], [/^\d+:\d+:[\da-f]{8}$/, POISONED]);

  await restart(option, name);
  await eventually(
    'no log has the entry any more',
    async () => nodes.every(({ log }) => /remove it from raft.skip-entry/.test(log)) || undefined,
    30_000,
  );
  // Without the bug, a node that met the entry again would store the key.
  for (const node of nodes)
    Object.assign(node, { program: SERVER, words: node.words.slice(WITH_BUG.length + 1) });
  const next = await restart();
  t.same(
    [await next.call('MGET', 'before', 'poison'), await next.call('INCR', 'after')],
    [['1', null], 1],
  );
  await cluster.converged();
  for (const node of nodes)
    t.match(await node.info('raft'), { raft_skipped_entries: name, raft_divergences: /^0$/ });
});
