/** Rolling upgrades of a source and its standby, in either order (`make upgrade`). */
import { cpSync, rmSync } from 'node:fs';
import t from 'tap';
import { NEWEST_LEVEL } from '../../../src/base/feature-level.ts';
import { admin, folderOf } from '../../support/admin-fixture.ts';
import { launch } from '../../support/launch.ts';
import { eventually, RealCluster, SERVER } from '../../support/real-cluster.ts';
import { Bank, booksOf, plain } from '../replicas/bank.ts';
import { addressOf, caughtUp, STANDALONE, startArchive } from '../replicas/drill.ts';
import { RealGroups } from '../sharding/real-groups.ts';
import { levelOf, OLD, restart, skipUnlessStandbys as skip } from './previous.ts';

const PATIENCE = 90_000;

/** A site on the previous release. With one size it is not sharded. */
async function formOld(site: RealGroups, sizes: readonly number[]): Promise<void> {
  for (const [number, size] of sizes.entries()) {
    const group = await RealCluster.unformed(0);
    const slots =
      sizes.length === 1 ? [] : ['--raft.slot-config', ['0:8191', '8192:16383'][number]];
    site.groups.push(group);
    for (let i = 0; i < size; i++) {
      const node = await group.newcomer([...STANDALONE, ...slots]);
      node.program = OLD;
      await node.start();
      await node.call(
        'RAFT.CLUSTER',
        ...(i === 0 ? ['INIT'] : ['JOIN', addressOf(group.nodes[0])]),
      );
    }
    await group.voting(size);
  }
  for (const { nodes } of site.groups.slice(1))
    await nodes[0].call('CLUSTER', 'MEET', '127.0.0.1', `${site.ports[0]}`);
  await eventually('all groups', () => booksOf(site.nodes[0]), PATIENCE);
}

for (const sizes of [[3], [1, 3]]) {
  for (const first of ['source', 'standby']) {
    t.test(
      `the ${first} first, with ${sizes.length} groups`,
      { skip, timeout: 600_000 },
      async (t) => {
        const [source, standby, bank] = [new RealGroups(), new RealGroups(), new Bank()];
        const folder = `${folderOf(t)}/archive`;
        await Promise.all([formOld(source, sizes), formOld(standby, [1, 1])]);
        const [[front], [copy]] = [source.nodes, standby.nodes];
        const oldAdmin = OLD.replace(/server$/, 'admin');
        let archive = launch([oldAdmin, 'follow', '--from', addressOf(front), '--archive', folder]);
        t.teardown(async () => {
          await bank.close();
          await Promise.all([archive.stop(), source.stop(), standby.stop()]);
        });
        await plain(copy, 'REPLICAOF', '127.0.0.1', front.port);
        bank.open(front, copy);
        await caughtUp(copy);
        // The node with the standby's link comes last, so that it reads upgraded groups meanwhile.
        for (const site of first === 'source' ? [source, standby] : [standby, source]) {
          for (const node of site.nodes.toReversed()) {
            await restart(node, SERVER);
            await caughtUp(copy);
          }
          if (site !== standby) continue;
          await archive.stop();
          archive = startArchive(front, folder);
        }
        for (const node of [...source.nodes, ...standby.nodes])
          await eventually(
            'the rise',
            async () => (await levelOf(node)) === NEWEST_LEVEL || undefined,
          );
        await restart(await source.groups.at(-1).leader(), SERVER);
        await bank.close();
        await caughtUp(copy);
        const books = await booksOf(front);
        t.ok(
          books.transfers >= bank.transfers && bank.transfers > 0,
          `${bank.transfers} transfers`,
        );
        t.equal(await plain(copy, 'REPLICAOF', 'NO', 'ONE'), 'OK');
        t.same([await booksOf(copy), [...bank.sums]], [books, [0]]);
        const isRestored = async () => {
          await admin(['import', '--to', addressOf(copy), '--replace', folder]);
          return (await booksOf(copy)).transfers === books.transfers || undefined;
        };
        await plain(copy, 'FLUSHALL');
        await eventually('the archive to have all transfers', isRestored, PATIENCE);
        t.same(await booksOf(copy), books);
        t.notMatch(archive.output, 'has lost writes');
        t.comment(`${copy.log.match(/Replacing the dataset/g).length} full synchronizations`);
      },
    );
  }
}

t.test('a standby halts if its source goes back to the previous release', { skip }, async (t) => {
  const [source, standby] = [new RealGroups(), new RealGroups()];
  t.teardown(() => Promise.all([source.stop(), standby.stop()]));
  await Promise.all([formOld(source, [1]), formOld(standby, [1])]);
  const [[front], [copy]] = [source.nodes, standby.nodes];
  const saved = `${folderOf(t)}/volume`;
  await plain(front, 'MSET', ...Array.from({ length: 200 }, (_, i) => i));
  await plain(copy, 'REPLICAOF', '127.0.0.1', front.port);
  await caughtUp(copy);
  await front.stop();
  cpSync(front.dir, saved, { recursive: true });
  for (const node of [front, copy]) await restart(node, SERVER);
  await eventually('the rise', async () => (await levelOf(front)) === NEWEST_LEVEL || undefined);
  await plain(front, 'SET', 'confirmed', 'yes');
  await caughtUp(copy);

  await front.stop();
  rmSync(front.dir, { recursive: true });
  cpSync(saved, front.dir, { recursive: true });
  await restart(front, OLD);
  const hasHalted = async () => (await copy.info('replication'))['source_state'] === 'halted';
  await eventually('a halt', async () => (await hasHalted()) || undefined);
  t.equal(await plain(copy, 'GET', 'confirmed'), 'yes');
});
