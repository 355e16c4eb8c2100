import { setTimeout as sleep } from 'node:timers/promises';
import { Redis } from 'ioredis';
import { createSentinel } from 'redis';
import t, { type Test } from 'tap';
import { eventually, freePort, RealCluster, type RealNode } from '../support/real-cluster.ts';
import { RespClient, replyText } from '../support/resp-client.ts';

t.setTimeout(120_000);

interface Watched {
  readonly cluster: RealCluster;
  readonly ports: readonly number[];
}

/** Three nodes that answer like Sentinels, too. */
async function start(t: Test): Promise<Watched> {
  const cluster = await RealCluster.unformed(0);
  t.teardown(() => cluster.stop());
  const ports: number[] = [];
  for (let i = 0; i < 3; i++) {
    const port = await freePort();
    ports.push(port);
    await cluster.newcomer(['--raft.sentinel-port', `${port}`]);
  }
  await Promise.all(cluster.nodes.map((node) => node.start()));
  const [first, ...others] = cluster.nodes;
  await first?.call('RAFT.CLUSTER', 'INIT');
  for (const node of others) {
    await node.call('RAFT.CLUSTER', 'JOIN', `127.0.0.1:${first?.port}`);
  }
  await cluster.voting(3);
  return { cluster, ports };
}

/** Programs that count up, and the errors that they see. */
type Count = () => Promise<number>;

/** With `failoverDetector`, ioredis ends its connection when it hears of a new leader. */
async function programs(
  t: Test,
  ports: readonly number[],
  failoverDetector: boolean,
): Promise<ReadonlyMap<string, Count>> {
  const nodes = ports.map((port) => ({ host: '127.0.0.1', port }));
  const one = new Redis({ sentinels: nodes, name: 'mymaster', failoverDetector });
  one.on('error', () => {});
  const other = createSentinel({ name: 'mymaster', sentinelRootNodes: nodes });
  other.on('error', () => {});
  await other.connect();
  t.teardown(() => {
    one.disconnect();
    other.destroy();
  });
  return new Map<string, Count>([
    ['ioredis', () => one.incr('ioredis')],
    ['node-redis', () => other.incr('node-redis')],
  ]);
}

async function countingThrough(
  t: Test,
  watched: Watched,
  harm: (leader: RealNode) => Promise<void>,
  detects = false,
): Promise<void> {
  const { cluster, ports } = watched;
  const leader = await cluster.leader();
  const counts = await programs(t, ports, detects);
  const errors: string[] = [];
  const last = new Map<string, number>();
  let isOver = false;
  const loops = [...counts].map(async ([name, count]) => {
    while (!isOver) {
      await count().then(
        (value) => last.set(name, value),
        (error: Error) => errors.push(`${name}: ${error.message}`),
      );
      // Without a pause, errors that come at once would keep everything else from happening.
      await sleep(1);
    }
  });
  await eventually('all count', () => (last.size === counts.size ? true : undefined));
  await harm(leader);
  await eventually('another leads', async () => {
    const found = await Promise.all(
      cluster.nodes.filter((node) => node !== leader).map((node) => node.info('raft_general')),
    );
    return found.some((info) => info['raft_role'] === 'leader') ? true : undefined;
  });
  const before = new Map(last);
  await eventually('all count again', () =>
    [...last].every(([name, value]) => value > (before.get(name) ?? 0) + 20) ? true : undefined,
  );
  isOver = true;
  await Promise.all(loops);
  t.same(errors, []);
}

const watched = await start(t);

t.test('programs that read from replicas see what was just written', async (t) => {
  const { ports } = watched;
  const sentinels = ports.map((port) => ({ host: '127.0.0.1', port }));
  const writer = new Redis({ sentinels, name: 'mymaster' });
  const reader = new Redis({ sentinels, name: 'mymaster', role: 'slave' });
  const both = createSentinel({
    name: 'mymaster',
    sentinelRootNodes: sentinels,
    replicaPoolSize: 1,
  });
  await both.connect();
  t.teardown(() => {
    writer.disconnect();
    reader.disconnect();
    both.destroy();
  });
  for (let i = 0; i < 50; i++) {
    await writer.set('a', i);
    t.equal(await reader.get('a'), `${i}`);
    t.equal(await both.get('a'), `${i}`);
  }
});

t.test(
  'programs that know Sentinel go on when another node is to lead, of which subscribers hear',
  async (t) => {
    const { cluster, ports } = watched;
    const heard: string[] = [];
    const listener = await RespClient.connect(ports[1] ?? 0);
    await listener.call('HELLO', '3');
    listener.onPush = (items) => heard.push(items.slice(2).map(replyText).join(' '));
    listener.send('PSUBSCRIBE', '*');
    let old = 0;
    await countingThrough(
      t,
      watched,
      async (leader) => {
        old = leader.port;
        const sentinel = await RespClient.connect(ports[0] ?? 0);
        t.equal(replyText(await sentinel.call('SENTINEL', 'FAILOVER', 'main')), 'OK');
        sentinel.close();
      },
      true,
    );
    const { port } = await cluster.leader();
    await eventually(
      'the switch is told',
      () =>
        heard.includes(`+switch-master mymaster 127.0.0.1 ${old} 127.0.0.1 ${port}`) || undefined,
    );
    listener.close();
  },
);

t.test('programs that know Sentinel go on when the leader dies', async (t) => {
  t.teardown(() => watched.cluster.stop());
  await countingThrough(t, watched, async (leader) => {
    await leader.stop('SIGKILL');
  });
});

t.test('who must log in, and where not', async (t) => {
  const port = await freePort();
  const cluster = await RealCluster.start(
    1,
    ['--requirepass', 'secret', '--raft.sentinel-port', `${port}`],
    'secret',
  );
  t.teardown(() => cluster.stop());
  const ask = async (word = 'CKQUORUM'): Promise<string> => {
    const client = await RespClient.connect(port);
    const reply = replyText(await client.call('SENTINEL', word, 'main'));
    client.close();
    return reply;
  };
  t.match(await ask(), /^NOAUTH/);
  await cluster.nodes[0]?.call('CONFIG', 'SET', 'raft.sentinel-auth', 'no');
  t.match(await ask(), /^OK 1 usable/);
  t.match(await ask('FAILOVER'), /^NOAUTH/);
});
