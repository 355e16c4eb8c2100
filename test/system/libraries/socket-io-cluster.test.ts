import { createAdapter } from '@socket.io/redis-adapter';
import { Cluster } from 'ioredis';
import { Server } from 'socket.io';
import t from 'tap';
import { eventually } from '../../support/real-cluster.ts';
import { ioredis, startCluster } from './clients.ts';

t.setTimeout(120_000);

t.test('Socket.IO counts its servers through cluster clients and plain ones', async (t) => {
  const cluster = await startCluster(t);
  const leader = await cluster.leader();
  const follower = cluster.nodes.find((node) => node !== leader);
  const seeds = cluster.nodes.map(({ port }) => ({ host: '127.0.0.1', port }));
  const pairs = [
    [new Cluster(seeds), new Cluster(seeds)],
    [new Cluster(seeds), new Cluster(seeds)],
    [ioredis(follower), ioredis(follower)],
  ];
  const operator = ioredis(leader);
  t.teardown(() => Promise.all([...pairs.flat(), operator].map((client) => client.quit())));
  const servers = pairs.map(([pub, sub]) => new Server({ adapter: createAdapter(pub, sub) }));
  const allAnswer = async (): Promise<void> => {
    for (const server of servers) {
      await eventually('all servers to be counted once', async () => {
        return (await server.of('/').adapter.serverCount()) === servers.length || undefined;
      });
      t.strictSame(await server.fetchSockets(), []);
    }
  };
  await allAnswer();
  await operator.call('RAFT.TRANSFER_LEADER');
  await allAnswer();
});
