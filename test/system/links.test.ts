import { setTimeout as sleep } from 'node:timers/promises';
import t from 'tap';
import { eventually, RealCluster } from '../support/real-cluster.ts';
import { replyText } from '../support/resp-client.ts';
import { cannotDrop, Firewall } from './firewall.ts';

/** Duration of each outage in seconds: OUTAGES='10 60 180'. */
const OUTAGES = (process.env['OUTAGES'] ?? '4').split(' ').map(Number);

t.setTimeout(60_000 + 1000 * OUTAGES.reduce((sum, seconds) => sum + seconds + 10, 0));

t.test('nodes behind a firewall', { skip: cannotDrop() }, async (t) => {
  const cluster = await RealCluster.start(3);
  const firewall = new Firewall();
  t.teardown(async () => {
    firewall.open();
    await cluster.stop();
  });
  const ports = cluster.nodes.map(({ port }) => port);
  // `sim/scenes/links` checks how long this takes.
  const recovery = async (): Promise<void> => {
    await eventually('a write', async () => {
      const leader = await cluster.leader();
      return replyText(await leader.say('SET', 'a', '1')) === 'OK' ? true : undefined;
    });
  };

  await t.test('that forgets all connections', async (t) => {
    firewall.forget(ports);
    await t.resolves(recovery(), 'a write is answered');
    firewall.open();
  });

  for (const seconds of OUTAGES) {
    await t.test(`that lets nothing through for ${seconds} s`, async (t) => {
      firewall.cut(ports);
      await sleep(seconds * 1000);
      firewall.open();
      await t.resolves(recovery(), 'a write is answered');
      await cluster.converged();
    });
  }
});
