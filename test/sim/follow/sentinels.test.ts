/** Which servers a Redis Sentinel may promote and demote. */
import t from 'tap';
import type { Address } from '../../../src/world/world.ts';
import { Dataset } from '../../redis-files/fixture.ts';
import { Simulation } from '../machine/sim-world.ts';
import { pass, pipeline } from '../scene.ts';
import { SimCluster, type SimNode } from '../sim-cluster.ts';
import { FakeSource } from './fake-source.ts';
import { sentinelTransaction } from './sentinel-commands.ts';

function site() {
  const simulation = new Simulation({ seed: 1 });
  const clients = new SimCluster(simulation, 0);
  let count = 0;
  const settle = (time = 2000): void => pass(clients, time);
  const send = (node: SimNode, ...commands: string[][]): unknown[] =>
    pipeline(clients, clients.client([node.address], 0, false), ...commands);
  const ask = (node: SimNode, ...words: string[]): unknown => send(node, words)[0];
  const start = (...options: string[]): SimNode => {
    const node = new SimCluster(simulation, 1, options, ++count).node(0);
    settle();
    return node;
  };
  return {
    ask,
    send,
    start,
    settle,
    network: simulation.network,
    replicaOf: ({ host, port }: Address, ...options: string[]): SimNode =>
      start('--replicaof', host, `${port}`, ...options),
    redis(name: string): Address {
      const source = new FakeSource(simulation, name);
      source.file = new Dataset([['SET', 'n', '10']]).rdb();
      return { host: source.host, port: 6379 };
    },
    /** Returns the reply to SLAVEOF, or the error of EXEC. */
    sentinel(node: SimNode, primary: Address | null): unknown {
      const reply = send(node, ...sentinelTransaction(primary)).at(-1);
      settle();
      return Array.isArray(reply) ? reply[0] : reply;
    },
    priority: (node: SimNode): number =>
      Number(/slave_priority:(\d+)/.exec(`${ask(node, 'INFO', 'replication')}`)?.[1]),
    restart(node: SimNode): void {
      node.crash('power');
      node.restart();
      settle();
    },
    grow({ address }: SimNode): void {
      ask(start(), 'RAFT.CLUSTER', 'JOIN', `${address.host}:${address.port}`);
      settle();
    },
  };
}

t.test('lone servers fail over and back, and keep their roles through restarts', async (t) => {
  const { ask, start, replicaOf, sentinel, priority, restart, settle } = site();
  const a = start('--standalone');
  ask(a, 'INCR', 'n');
  const [b, c] = [
    replicaOf(a.address),
    replicaOf(a.address, '--standalone', '--slave-priority', '0'),
  ];
  a.crash('kill');
  restart(b);
  t.same([b, c].map(priority), [100, 0]);
  t.equal(ask(c, 'PUBLISH', '__sentinel__:hello', 'hello'), 0);
  t.same([sentinel(b, null), ask(b, 'INCR', 'n'), sentinel(c, b.address)], ['OK', 2, 'OK']);
  for (const node of [b, c]) restart(node);
  a.restart();
  settle();
  ask(a, 'SUBSCRIBE', '__sentinel__:hello');
  t.same([ask(b, 'INCR', 'n'), sentinel(a, b.address), ask(a, 'INCR', 'n')], [3, 'OK', 'READONLY']);
  ask(c, 'CONFIG', 'SET', 'replica-priority', '7');
  t.same([a, c].map(priority), [100, 7]);
  t.same([sentinel(a, null), ask(a, 'INCR', 'n')], ['OK', 4]);
  for (const node of [b, c])
    t.same([sentinel(node, a.address), ask(node, 'GET', 'n')], ['OK', '4']);
});

t.test('a replica without a copy is no candidate', async (t) => {
  const { start, replicaOf, sentinel, priority } = site();
  const [a, b] = [start('--standalone'), start('--standalone')];
  a.crash('kill');
  t.equal(sentinel(b, a.address), 'OK');
  t.same([b, replicaOf(a.address)].map(priority), [0, 0]);
});

t.test('once a standby or a primary has grown, only its operator changes roles', async (t) => {
  const { ask, start, replicaOf, sentinel, priority, grow } = site();
  const a = start('--standalone');
  const [b, standby] = [replicaOf(a.address), replicaOf(a.address)];
  grow(standby);
  t.same([priority(b), priority(standby), sentinel(standby, null)], [100, 0, 'EXECABORT']);
  grow(a);
  t.same([priority(b), sentinel(b, null), sentinel(a, b.address)], [0, 'EXECABORT', 'EXECABORT']);
  t.same([ask(a, 'INCR', 'n'), ask(standby, 'REPLICAOF', 'NO', 'ONE')], [1, 'OK']);
});

t.test('neither a shard nor an older feature level is failed over', async (t) => {
  const { start, replicaOf, sentinel, priority } = site();
  for (const options of [
    '--raft.sharding yes --raft.slot-config 0:100',
    '--raft.max-feature-level 3',
  ]) {
    const a = start('--raft.init', 'yes', ...options.split(' '));
    const b = replicaOf(a.address);
    t.same(
      [priority(b), sentinel(b, null), sentinel(a, b.address)],
      [0, 'EXECABORT', 'EXECABORT'],
      options,
    );
  }
});

t.test("a Redis's Sentinels neither end a migration nor undo its cut-over", async (t) => {
  const { ask, redis, replicaOf, sentinel, priority, restart } = site();
  const old = redis('old');
  const a = replicaOf(old);
  t.same([priority(a), sentinel(a, null)], [0, 'EXECABORT']);
  t.same([ask(a, 'REPLICAOF', 'NO', 'ONE'), ask(a, 'INCR', 'n')], ['OK', 11]);
  restart(a);
  t.equal(sentinel(a, old), 'EXECABORT');
  const b = replicaOf(a.address);
  t.equal(sentinel(a, old), 'EXECABORT');
  t.same(
    [sentinel(b, null), sentinel(a, b.address), ask(a, 'GET', 'n')],
    ['OK', 'OK', '11'],
    'its own pair fails over',
  );
});

t.test(
  'a primary yields to a Redis only if it has had a replica, and can then return',
  async (t) => {
    const { ask, start, redis, replicaOf, sentinel, priority } = site();
    const [a, other] = [start('--standalone'), redis('other')];
    ask(a, 'INCR', 'n');
    ask(a, 'SUBSCRIBE', '__sentinel__:hello');
    t.equal(sentinel(a, other), 'EXECABORT');
    replicaOf(a.address);
    t.same(
      [sentinel(a, other), priority(a), sentinel(a, null), ask(a, 'INCR', 'n')],
      ['OK', 100, 'OK', 11],
    );
  },
);

t.test(
  'a lone primary counts its replicas, and lists them as they announce themselves',
  async (t) => {
    const { ask, start, replicaOf, settle } = site();
    const a = start('--standalone', '--min-replicas-to-write', '1');
    t.equal(ask(a, 'INCR', 'n'), 'NOREPLICAS');
    const b = replicaOf(
      a.address,
      '--min-replicas-to-write',
      '1',
      '--replica-announce-ip',
      'outside',
      '--replica-announce-port',
      '7',
    );
    t.same([ask(a, 'INCR', 'n'), ask(b, 'INCR', 'n')], [1, 'READONLY']);
    t.match(ask(a, 'INFO', 'replication'), 'slave0:ip=outside,port=7,');
    b.crash('kill');
    settle();
    t.equal(ask(a, 'INCR', 'n'), 'NOREPLICAS');
  },
);

t.test('a lone primary stops only when its replica has every write', async (t) => {
  const { ask, start, replicaOf, settle } = site();
  const a = start('--standalone');
  const b = replicaOf(a.address);
  b.machine.pause(3000);
  ask(a, 'INCR', 'n');
  a.machine.call(() => a.server?.shutdown('graceful'));
  settle();
  t.equal(a.exitCode, null);
  settle();
  t.same([a.exitCode, ask(b, 'GET', 'n')], [0, '1']);
});

for (const [isIdle, chosen] of [
  [true, 0],
  [false, 0],
  [false, 1],
]) {
  const when = isIdle ? 'before its first write' : 'as soon as WAIT has counted it';
  t.test(`Sentinels may fail a migrated primary over to replica ${chosen} ${when}`, async (t) => {
    const { ask, send, start, replicaOf, redis, sentinel, settle } = site();
    const [a, b, c] = [replicaOf(redis('old')), start('--standalone'), start('--standalone')];
    t.equal(ask(a, 'REPLICAOF', 'NO', 'ONE', 'FORCE'), 'OK');
    for (const replica of [b, c])
      t.equal(ask(replica, 'REPLICAOF', a.address.host, `${a.address.port}`), 'OK');
    if (isIdle) settle();
    else t.same(send(a, ['INCR', 'n'], ['WAIT', '2', '2000']), [11, 2]);
    a.crash('kill');
    settle();
    const heir = [b, c][chosen];
    t.equal(sentinel(heir, null), 'OK');
    a.restart();
    settle();
    t.equal(sentinel(a, heir.address), 'OK');
  });
}

t.test('an idle primary that dies just after its first copy is demoted later', async (t) => {
  const { ask, start, replicaOf, redis, sentinel, settle } = site();
  const [a, b] = [replicaOf(redis('old')), start('--standalone')];
  t.equal(ask(a, 'REPLICAOF', 'NO', 'ONE', 'FORCE'), 'OK');
  t.equal(ask(b, 'REPLICAOF', a.address.host, `${a.address.port}`), 'OK');
  settle(200);
  a.crash('kill');
  t.equal(sentinel(b, null), 'OK');
  a.restart();
  settle();
  t.equal(sentinel(a, b.address), 'OK');
});

t.test(
  'a copy that was promoted after its primary had lost its files is not demoted',
  async (t) => {
    const { ask, start, replicaOf, sentinel, priority, settle, network } = site();
    const a = start('--standalone');
    ask(a, 'INCR', 'n');
    const b = replicaOf(a.address);
    a.crash('kill');
    a.machine.disk.erase();
    a.restart();
    settle();
    settle();
    t.same([priority(b), sentinel(b, a.address)], [0, 'EXECABORT']);
    t.equal(ask(b, 'REPLICAOF', 'NO', 'ONE', 'FORCE'), 'OK');
    t.same([sentinel(b, a.address), ask(b, 'INCR', 'n')], ['EXECABORT', 2]);
    network.setBandwidth(b.machine.name, a.machine.name, 0.1);
    ask(b, 'SET', 'large', Array.from({ length: 20_000 }, (_, i) => i).join());
    ask(a, 'REPLICAOF', b.address.host, `${b.address.port}`);
    settle();
    a.crash('kill');
    settle();
    t.equal(sentinel(b, a.address), 'EXECABORT', 'the old primary has had only a part');
    network.setBandwidth(b.machine.name, a.machine.name, 1000);
    a.restart();
    for (let i = 0; i < 10; i++) settle();
    t.equal(sentinel(b, a.address), 'EXECABORT', 'the old primary follows it');
    t.same([sentinel(a, null), sentinel(b, a.address), ask(b, 'GET', 'n')], ['OK', 'OK', '2']);
  },
);

t.test(
  'a replica follows the promoted one, although that has drained its only queue',
  async (t) => {
    const { ask, start, replicaOf, sentinel, priority, settle } = site();
    const a = start('--standalone');
    ask(a, 'RPUSH', 'jobs', 'one');
    const [b, c] = [replicaOf(a.address), replicaOf(a.address)];
    t.equal(sentinel(b, null), 'OK');
    ask(a, 'RPUSH', 'jobs', 'lost');
    settle();
    t.equal(ask(b, 'LPOP', 'jobs'), 'one');
    for (const node of [c, a])
      t.same([sentinel(node, b.address), ask(node, 'DBSIZE'), priority(node)], ['OK', 0, 100]);
  },
);

t.test('a Sentinel cannot replace the data with that of an unrelated server', async (t) => {
  const { ask, start, replicaOf, sentinel, settle } = site();
  const [a, other] = [start('--standalone'), start('--standalone')];
  ask(a, 'INCR', 'n');
  ask(other, 'SET', 'n', 'other');
  for (const node of [replicaOf(a.address), a]) {
    sentinel(node, other.address);
    t.match(ask(node, 'INFO', 'replication'), 'source_state:halted');
    t.equal(ask(node, 'GET', 'n'), '1');
  }
  ask(a, 'REPLICAOF', other.address.host, `${other.address.port}`);
  settle();
  t.equal(ask(a, 'GET', 'n'), 'other', 'its operator can');
});
