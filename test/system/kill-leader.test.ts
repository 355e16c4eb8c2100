import t from 'tap';
import { RealCluster } from '../support/real-cluster.ts';
import { acknowledgedMore, audit, Writer } from '../support/writer.ts';

const KILLS = Number(process.env['KILLS'] ?? 3);
const WRITERS = 6;

t.setTimeout(60_000 + KILLS * 15_000);

t.test(`${KILLS} leaders killed under load, one after the other`, async (t) => {
  const cluster = await RealCluster.start(3);
  t.teardown(() => cluster.stop());
  const writers = Array.from(
    { length: WRITERS },
    (_, i) => new Writer({ name: `writer${i}`, ports: cluster.ports, pace: 2 }),
  );
  for (const writer of writers) writer.start();
  await acknowledgedMore(writers);
  for (let kill = 0; kill < KILLS; kill++) {
    const leader = await cluster.leader();
    await leader.stop('SIGKILL');
    await t.resolves(acknowledgedMore(writers), 'writes resume without the killed leader');
    await leader.start();
    await acknowledgedMore(writers);
  }
  await Promise.all(writers.map((writer) => writer.stop()));
  const last = await cluster.converged();
  const acknowledged = writers.reduce((sum, writer) => sum + writer.acknowledged, 0);
  const unknown = writers.reduce((sum, writer) => sum + writer.unknown, 0);
  t.comment(`${acknowledged} writes acknowledged, ${unknown} unknown, ${last} log entries`);

  t.test('every acknowledged write is there, and none twice', async (t) => {
    const client = await (await cluster.leader()).client();
    for (const writer of writers) t.same(await audit(client, writer), [], writer.name);
    client.close();
  });

  t.test('all three nodes hold the same', async (t) => {
    t.equal(cluster.running.length, 3);
    t.match(await cluster.digest(), /^[0-9a-f]{40}$/);
  });
});
