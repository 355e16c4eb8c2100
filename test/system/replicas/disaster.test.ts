/** Standbys and an archive follow a source that grows and shrinks. bench/disaster.ts is the long form. */
import { readdirSync } from 'node:fs';
import t from 'tap';
import { admin } from '../../support/admin-fixture.ts';
import { eventually } from '../../support/real-cluster.ts';
import { addressOf, Drill, TOTAL } from './drill.ts';

t.test('every read, promotion and restore has the sum of the bank', async (t) => {
  const drill = new Drill();
  t.teardown(() => drill.stop());
  await drill.start(1);
  await eventually('the archive has a base', async () =>
    readdirSync(drill.first.folder, { recursive: true }).find((name) => name.endsWith('.manifest')),
  );
  const times = [];
  for (const step of [() => drill.grow(), () => drill.shrink()]) {
    await step();
    await drill.catchUp();
    times.push(Date.now());
  }
  const { out } = await admin(['cluster', 'status', addressOf(drill.standbys[1].nodes[1])]);
  t.match(out, /source .* following, last cut [\d.]+ s old/);
  t.same(await drill.loseSource(), [TOTAL, TOTAL]);
  await drill.stopClients();
  t.ok(drill.transfers > 0);
  t.same([...new Set(drill.reads)], [TOTAL]);
  for (const time of times) t.equal(await drill.restoredSum(time), TOTAL);
});
