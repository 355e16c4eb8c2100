import { setTimeout as sleep } from 'node:timers/promises';
import t from 'tap';
import { eventually, RealCluster } from '../support/real-cluster.ts';
import { replyText } from '../support/resp-client.ts';
import { cannotDrop, Firewall } from './firewall.ts';

/** Duration of each outage in seconds: OUTAGES='10 60 180'. */
const OUTAGES = (process.env['OUTAGES'] ?? '4').split(' ').map(Number);
const ELECTION_TIMEOUT = 1000;
/** Milliseconds allowed for a slow machine, besides the network. */
const SLACK = 1500;

t.setTimeout(60_000 + 1000 * OUTAGES.reduce((sum, seconds) => sum + seconds + 10, 0));

t.test('nodes behind a firewall', { skip: cannotDrop() }, async (t) => {
  const cluster = await RealCluster.start(3);
  const firewall = new Firewall();
  t.teardown(async () => {
    firewall.open();
    await cluster.stop();
  });
  const ports = cluster.nodes.map(({ port }) => port);
  /** Milliseconds from now until a write is answered. */
  const recovery = async (): Promise<number> => {
    const begin = performance.now();
    await eventually('a write', async () => {
      const leader = await cluster.leader();
      return replyText(await leader.say('SET', 'a', '1')) === 'OK' ? true : undefined;
    });
    return Math.round(performance.now() - begin);
  };

  await t.test('that forgets all connections', async (t) => {
    firewall.forget(ports);
    const took = await recovery();
    t.ok(took < 5 * ELECTION_TIMEOUT + SLACK, `a write after ${took} ms`);
    firewall.open();
  });

  for (const seconds of OUTAGES) {
    await t.test(`that lets nothing through for ${seconds} s`, async (t) => {
      firewall.cut(ports);
      await sleep(seconds * 1000);
      firewall.open();
      const took = await recovery();
      t.ok(took < 3 * ELECTION_TIMEOUT + SLACK, `a leader after ${took} ms`);
      await cluster.converged();
    });
  }
});
