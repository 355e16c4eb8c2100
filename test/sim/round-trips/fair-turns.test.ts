import t from 'tap';
import { encodeCommand } from '../../../src/resp/command-encoder.ts';
import type { Words } from '../sim-client.ts';
import { A, B, DistantCluster, REGIONS, ZONES } from './distant-cluster.ts';

const INCR = ['INCR', 'n'];
const SCRIPT = ['EVAL', 'return 1', '0'];

/** Makes a command take virtual time on every node. */
function charge(cluster: DistantCluster, name: string, milliseconds: number): void {
  for (const { server, machine } of cluster.nodes) {
    const { observer } = server.statistics;
    const stop = observer.stop.bind(observer);
    observer.stop = (command, ...rest) => {
      if (command.name === name) machine.consume(milliseconds);
      return stop(command, ...rest);
    };
  }
}

/** Each client sends `times` the commands at once. Returns the milliseconds that each has taken. */
function pipe(
  cluster: DistantCluster,
  nodes: number[],
  commands: Words[],
  times: number,
): number[] {
  const { simulation } = cluster;
  const since = simulation.now;
  const ends: number[] = [];
  for (const node of nodes) {
    const client = cluster.client([cluster.node(node).address]);
    for (let i = 0; i < times; i++) for (const words of commands) client.send(words, () => {});
    client.send(['PING'], ({ kind }) => kind === 'reply' && ends.push(simulation.now - since));
  }
  while (ends.length < nodes.length && simulation.now < since + 5000) cluster.pass(10);
  if (ends.length < nodes.length) throw new Error('a pipeline has not ended');
  return ends;
}

const LOADS = [
  { name: 'writes', commands: [INCR], costly: 'incr', times: 5000 },
  { name: 'transactions', commands: [['MULTI'], INCR, ['EXEC']], costly: 'incr', times: 1000 },
  { name: 'scripts', commands: [SCRIPT], costly: 'eval', times: 500 },
  { name: 'reads', commands: [['KEYS', '*']], costly: 'keys', times: 100 },
  {
    name: 'reads before a write',
    commands: [...new Array(100).fill(['KEYS', '*']), ['PING'], INCR],
    costly: 'keys',
    times: 1,
  },
];

for (const { name, commands, costly, times } of LOADS) {
  for (const node of [A, B]) {
    t.test(`others pass 200 ms of ${name} at the ${node === A ? 'leader' : 'proxy'}`, async (t) => {
      const cluster = new DistantCluster(ZONES);
      const calls = times * commands.filter(([word]) => word === costly.toUpperCase()).length;
      charge(cluster, costly, 200 / calls);
      const others = [cluster.load(A, 1, ['GET', 'k']), cluster.load(A, 1, ['SET', 'k', 'v'])];
      const [took] = pipe(cluster, [node], commands, times);
      const longest = Math.max(...others.flat());
      t.ok(longest < 45, `the longest wait is ${longest} ms`);
      t.ok(took < 400, `the pipeline takes ${took} ms`);
    });
  }
}

t.test('several loaders share one backlog evenly', async (t) => {
  const cluster = new DistantCluster(ZONES);
  charge(cluster, 'incr', 0.04);
  const waits = cluster.load(A, 1, ['SET', 'k', 'v']);
  const ends = pipe(cluster, [A, A, A, A, A, B], [INCR], 1000);
  t.ok(Math.max(...waits) < 30, `the longest wait is ${Math.max(...waits)} ms`);
  t.ok(Math.min(...ends) > Math.max(...ends) / 2, `they end after ${ends} ms`);
  t.equal(cluster.ask(cluster.connect(A), ['GET', 'n']), '6000');
});

t.test('a loader keeps a distant leader busy', async (t) => {
  const cluster = new DistantCluster(REGIONS);
  charge(cluster, 'incr', 0.04);
  const [took] = pipe(cluster, [A], [INCR], 10_000);
  t.ok(took < 550, `400 ms of work take ${took} ms`);
});

t.test('a node reads its sockets between costly entries', async (t) => {
  const cluster = new DistantCluster(ZONES);
  charge(cluster, 'eval', 20);
  const waits = cluster.load(B, 1, ['PING']);
  pipe(cluster, [A], [SCRIPT], 16);
  t.ok(Math.max(...waits) < 65, `the longest wait is ${Math.max(...waits)} ms`);
});

t.test('slow plain entries are applied in batches, not in ever smaller slices', async (t) => {
  const cluster = new DistantCluster(ZONES);
  charge(cluster, 'incr', 0.1);
  const { server } = cluster.node(A);
  const ends = new Set<number>();
  server.events.turnEnded.add(({ applied }) => void ends.add(applied));
  pipe(cluster, new Array(100).fill(A), [INCR], 16);
  t.ok(ends.size <= 12, `1,600 entries take ${ends.size} turns`);
});

t.test('all that has arrived runs although its client has closed', async (t) => {
  const cluster = new DistantCluster(ZONES);
  charge(cluster, 'incr', 0.04);
  const { network } = cluster.simulation.machine('loader').world;
  const socket = network.connect(cluster.node(A).address, {
    connected: () => {
      socket.write(Buffer.concat(new Array(3000).fill(encodeCommand(INCR))));
      socket.end();
    },
    data: () => {},
    closed: () => {},
  });
  cluster.pass(500);
  t.equal(cluster.ask(cluster.connect(A), ['GET', 'n']), '3000');
});

t.test('reading ahead does not exceed client-query-buffer-limit', async (t) => {
  const cluster = new DistantCluster(ZONES, ['--client-query-buffer-limit', '1mb']);
  charge(cluster, 'set', 0.04);
  t.equal(pipe(cluster, [A], [['SET', 'k', 'v'.repeat(2000)]], 1500).length, 1);
});

t.test('writes do not pay for a mass expiry, and do not hold it up', async (t) => {
  const cluster = new DistantCluster(ZONES);
  const fill = "for i = 1, 5000 do redis.call('SET', i, i, 'PX', 30) end";
  cluster.ask(cluster.connect(A), ['EVAL', fill, '0']);
  const { keyspace } = cluster.node(A).server.node.replica;
  const advance = keyspace.advance.bind(keyspace);
  const deleted: number[] = [];
  keyspace.advance = (...entry) => {
    const before = keyspace.expired;
    advance(...entry);
    deleted.push(keyspace.expired - before);
  };
  cluster.load(A, 2, ['SET', 'k', 'v'], 0);
  cluster.pass(60);
  t.same([keyspace.size, deleted.filter((count) => count > 32)], [1, [1000]]);
});

for (const size of [1, 2]) {
  t.test(
    `a read ${size === 1 ? 'passes' : 'awaits'} unapplied writes in a group of ${size}`,
    async (t) => {
      const cluster = new DistantCluster(ZONES, [], size);
      const [writer, reader] = [cluster.connect(A), cluster.connect(A)];
      cluster.ask(reader, ['CONFIG', 'SET', 'raft.log-delay-apply', '50000']);
      writer.send(['SET', 'k', 'new'], () => {});
      cluster.pass(10);
      t.equal(cluster.ask(reader, ['GET', 'k']), size === 1 ? 'v' : 'new');
      t.equal(cluster.ask(writer, ['GET', 'k']), 'new');
      t.equal(cluster.ask(reader, ['GET', 'k']), 'new');
    },
  );
}

for (const policy of ['noeviction', 'allkeys-lru']) {
  t.test(`with ${policy}, expired keys make room before anything else happens`, async (t) => {
    const cluster = new DistantCluster(ZONES, ['--maxmemory-policy', policy], 1);
    const client = cluster.connect(A);
    const fill = "for i = 1, 8000 do redis.call('SET', i, i, 'PX', i <= 1000 and 100000 or 50) end";
    cluster.ask(client, ['EVAL', fill, '0']);
    const { keyspace } = cluster.node(A).server.node.replica;
    cluster.ask(client, ['CONFIG', 'SET', 'maxmemory', `${keyspace.bytes + 1000}`]);
    cluster.ask(client, ['CONFIG', 'SET', 'raft.log-delay-apply', '1000']);
    while (keyspace.expired === 0) cluster.pass(1);
    const value = 'v'.repeat(keyspace.bytes / 2);
    cluster.ask(client, ['SET', 'large', value]);
    cluster.ask(client, ['SET', 'small', 'v']);
    cluster.pass(500);
    t.equal(keyspace.size, 1003);
  });
}

t.test('a stopping server runs what a client has sent before it closed', async (t) => {
  const cluster = new DistantCluster(ZONES, [], 1);
  charge(cluster, 'incr', 0.04);
  const { server, address } = cluster.node(A);
  const { replica } = server.node;
  const before = replica.applied;
  const socket = cluster.simulation.machine('loader').world.network.connect(address, {
    connected: () => {
      socket.write(
        Buffer.concat(
          [['CLIENT', 'REPLY', 'OFF'], ...new Array(2500).fill(INCR)].map(encodeCommand),
        ),
      );
      socket.end();
    },
    data: () => {},
    closed: () => {},
  });
  const admin = cluster.connect(A);
  while (replica.applied === before) cluster.pass(1);
  admin.send(['SHUTDOWN'], () => {});
  cluster.pass(1000);
  t.equal(replica.applied - before, 2500);
});
