import { setTimeout as sleep } from 'node:timers/promises';
import t, { type Test } from 'tap';
import { NULL_ARRAY } from '../../../src/resp/reply.ts';
import { Load } from '../../support/load.ts';
import { eventually, type RealCluster, type RealNode } from '../../support/real-cluster.ts';
import { Channel, KINDS } from './channel.ts';
import { Counter, STYLES } from './counter.ts';
import { FAILOVERS, Faults, PATIENCE, progress, report, threeNodes } from './faults.ts';
import { Connections } from './plain-connection.ts';

const CONNECTIONS = 50;
const WAITERS_PER_KEY = 3;
const TIMED_WAIT_SECONDS = 3;
const timeout = 180_000 + FAILOVERS * 60_000;

t.setTimeout(2 * timeout);

/** Fifty connections: for each blocking command a busy key and an idle one; the rest use the counter. */
class Workload {
  readonly connections: Connections;
  readonly counter: Counter;
  readonly busy: Channel[];
  /** Their waiters get nothing until the end. */
  readonly idle: Channel[];
  readonly load = new Load();

  constructor(nodes: readonly RealNode[], prefix: string) {
    this.connections = new Connections(nodes);
    this.counter = new Counter(`${prefix}:counter`);
    this.busy = KINDS.map((kind) => new Channel(kind, `${prefix}:busy:${kind.name}`));
    this.idle = KINDS.map((kind) => new Channel(kind, `${prefix}:idle:${kind.name}`));
  }

  get channels(): Channel[] {
    return [...this.busy, ...this.idle];
  }

  async start(leader: RealNode): Promise<void> {
    const { connections, load } = this;
    const consume = (channel: Channel): void => {
      channel.consume(connections.open()).catch((error) => load.errors.push(String(error)));
    };
    for (const { kind, key } of this.channels) {
      if (kind.prepare !== undefined) await leader.call(...kind.prepare(key));
    }
    for (const channel of this.idle) consume(channel);
    for (const channel of this.busy) {
      for (let i = 0; i < WAITERS_PER_KEY; i++) consume(channel);
    }
    for (const channel of this.busy) channel.feed(load, connections.open());
    const each = (CONNECTIONS - connections.all.length) / STYLES.length;
    for (const style of STYLES) {
      for (let i = 0; i < each; i++) this.counter.add(load, connections.open(), style);
    }
  }

  progress(): Promise<void> {
    const counts = () => [...this.counter.answered, ...this.busy.map((one) => one.delivered)];
    return progress('every connection', counts, 5);
  }

  /** Stops the load, and serves every waiter for the last time. */
  async finish(): Promise<void> {
    await this.load.stop();
    const { channels } = this;
    const connection = this.connections.open();
    for (const channel of channels) await channel.finish(connection);
    const areServed = () => channels.every(({ waiting }) => waiting === 0) || undefined;
    // The caller names those that still wait.
    await eventually('every waiter to be served', areServed, PATIENCE).catch(() => {});
  }
}

/**
 * Starts a timed wait, and returns a way to get its verdict. A second wait begins at its deadline. When
 * that has timed out, the first must be over, or it takes the element that is pushed then. A third
 * wait, of an hour, must still be waiting at the verdict.
 */
async function timedWait(node: RealNode, key: string): Promise<() => Promise<unknown>> {
  const [client, other, long] = [await node.client(), await node.client(), await node.client()];
  const popped = long.call('BLPOP', `${key}:long`, '3600').catch(String);
  client.write(`SET ${key}:begun 1\r\nBLPOP ${key} ${TIMED_WAIT_SECONDS}\r\n`);
  const [begun, ended] = [client.next(), client.next()];
  await begun;
  const probe = async (): Promise<void> => {
    await sleep(TIMED_WAIT_SECONDS * 1000);
    await other.ok('BLPOP', `${key}:other`, '0.5');
    await other.ok('RPUSH', key, 'too late');
  };
  const verdict = Promise.all([ended, probe()])
    .then(([first]) => first, String)
    .finally(() => [client, other].map((one) => one.close()));
  return async () => {
    await node.call('RPUSH', `${key}:long`, 'element');
    const isEarly = String(await popped) !== `${key}:long,element`;
    long.close();
    return { reply: await verdict, isEarly };
  };
}

/** Connects to `nodes` and kills all but the `spared`. Returns the number of outcomes in doubt. */
async function run(
  t: Test,
  cluster: RealCluster,
  nodes: readonly RealNode[],
  spared: readonly RealNode[],
): Promise<number> {
  const faults = new Faults(cluster, spared);
  const workload = new Workload(nodes, `spared${spared.length}`);
  const { connections, counter, channels, load } = workload;
  t.teardown(() => {
    connections.close();
    return load.stop();
  });
  await workload.start(await cluster.leader());
  t.equal(connections.all.length, CONNECTIONS);
  const timed: (() => Promise<unknown>)[] = [];
  for (let round = 0; round < FAILOVERS; round++) {
    await workload.progress();
    for (const node of spared) timed.push(await timedWait(node, `timed:${timed.length}`));
    await faults.kill();
    await workload.progress();
    await faults.transfer();
  }
  await workload.progress();
  await workload.finish();

  const value = Number(await (await cluster.leader()).call('GET', counter.key));
  const { replies, unknown } = counter;
  const delivered = channels.reduce((sum, channel) => sum + channel.delivered, 0);
  const lost = channels.flatMap((channel) => channel.lost).length;
  report(t, faults, [
    `${connections.problems.length} errors`,
    `counter ${value}, ${replies.length} replies, ${unknown} increments in doubt`,
    `${delivered} elements delivered, ${lost} lost with a killed node`,
  ]);
  t.same([...new Set([...connections.problems, ...load.errors])], [], 'no error, nothing stale');
  t.equal(new Set(replies).size, replies.length, 'no two increments have the same reply');
  t.ok(value >= replies.length, 'no increment is lost');
  t.ok(value <= replies.length + unknown, 'no increment ran twice');
  const unserved = channels.filter(({ waiting }) => waiting > 0).map(({ key }) => key);
  t.same(unserved, [], 'every waiting client is served');
  const misdelivered = channels.flatMap((channel) => channel.problems());
  t.same(misdelivered, [], 'each element is delivered once');
  for (const verdict of timed) {
    t.same(
      await verdict(),
      { reply: NULL_ARRAY, isEarly: false },
      'a timed wait keeps its deadline',
    );
  }
  await t.resolves(cluster.digest(), 'all nodes hold the same');
  return unknown + lost;
}

t.test('plain clients without retries', { timeout: 2 * timeout }, async (t) => {
  const cluster = await threeNodes(t, 'yes');

  await t.test('on two nodes that survive, no outcome is in doubt', { timeout }, async (t) => {
    const survivors = await cluster.followers();
    // The other one proxies its reads.
    await survivors[0]?.call('CONFIG', 'SET', 'raft.follower-reads', 'yes');
    t.equal(await run(t, cluster, survivors, survivors), 0, 'the counter equals the replies');
  });

  await t.test('on all nodes, only those of a killed node notice', { timeout }, async (t) => {
    await run(t, cluster, cluster.nodes, []);
  });
});
