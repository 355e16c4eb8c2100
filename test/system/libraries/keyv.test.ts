import { setTimeout as sleep } from 'node:timers/promises';
import KeyvRedis from '@keyv/redis';
import { Keyv } from 'keyv';
import t from 'tap';
import { eventually } from '../../support/real-cluster.ts';
import { killLeader, startCluster } from './clients.ts';

t.setTimeout(120_000);

const TTL_MS = 300;

t.test('Keyv sets, gets, expires and clears, whichever node it uses', async (t) => {
  const cluster = await startCluster(t);
  const stores = cluster.nodes.map(({ port }) => {
    const socket = { host: '127.0.0.1', port, reconnectStrategy: () => 50 };
    const store = new KeyvRedis({ socket });
    const keyv = new Keyv({ store, namespace: 'cache' });
    keyv.on('error', () => {});
    t.teardown(() => store.disconnect(true));
    return keyv;
  });
  const [first, second, third] = stores;
  await first?.set('a', { list: [1, 'ä'] });
  t.same(await second?.get('a'), { list: [1, 'ä'] });
  await second?.set('long', 1, 3_600_000);
  t.equal(await third?.get('long'), 1);
  t.ok(await second?.set('short', 1, TTL_MS));
  await sleep(TTL_MS + 100);
  t.equal(await third?.get('short'), undefined);

  await killLeader(cluster);
  // Without an answer, Keyv says that there is no value.
  for (const keyv of stores) {
    t.same(await eventually('the value', () => keyv.get('a')), { list: [1, 'ä'] });
  }
  await third?.clear();
  for (const keyv of stores) t.equal(await keyv.get('a'), undefined);
});
