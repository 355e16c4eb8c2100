import { readdirSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { Drill, TOTAL } from '../test/system/replicas/drill.ts';
import { countFrom } from './compare/sides.ts';

/**
 * A bank runs while its source goes from one group of three nodes to three groups and then two, with
 * kills. Then the whole source is killed ROUNDS=10 times, and both standbys are promoted each time.
 * At the end the archive is restored to five random times for each round. It fails on any wrong sum.
 */
const ROUNDS = countFrom('ROUNDS', 10);

function report(what: string, sums: readonly number[]): void {
  const wrong = sums.filter((sum) => sum !== TOTAL);
  console.log(`${what}: ${sums.length}, with a wrong sum: ${wrong.length}`);
  if (wrong.length > 0) process.exitCode = 1;
}

const drill = new Drill();
try {
  await drill.start(3);
  await sleep(2000);
  const start = Date.now();
  await drill.restart(drill.source[0]);
  await drill.grow();
  for (const node of drill.source)
    if ((await node.info('raft'))['raft_role'] === 'leader' && node !== drill.source.at(-1))
      await drill.restart(node);
  await drill.shrink();
  await drill.restart(await drill.first.leader());
  const end = Date.now();
  const copies = await Promise.all(
    drill.standbys.map(
      async ({ nodes }) => (await nodes[0].info('replication'))['source_sync_full'],
    ),
  );
  const bases = readdirSync(drill.folder).filter((name) => /^\d/.test(name));
  console.log(`${drill.transfers} transfers in ${Math.round((end - start) / 1000)} s`);
  console.log(
    `Full copies so far: ${copies.join(' and ')} by the standbys, ${bases.length} by the archive`,
  );
  const promotions: number[] = await drill.loseSource();
  for (let round = 1; round < ROUNDS; round++) {
    await Promise.all(drill.source.map((node) => node.start()));
    await drill.follow();
    await sleep(1000 + 1000 * Math.random());
    promotions.push(...(await drill.loseSource()));
  }
  await drill.stopClients();
  report('Reads of the standbys', drill.reads);
  report('Promotions', promotions);
  const restores: number[] = [];
  while (restores.length < 5 * ROUNDS)
    restores.push(await drill.restoredSum(start + Math.random() * (end - start)));
  report('Restores', restores);
} finally {
  await drill.stop();
}
