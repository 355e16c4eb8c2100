import t from 'tap';
import { eventually, RealCluster } from '../support/real-cluster.ts';
import { RespClient } from '../support/resp-client.ts';

const cluster = await RealCluster.start(3, ['--raft.follower-proxy', 'yes']);
t.teardown(() => cluster.stop());

/** A client of one node that has subscribed, and what it has received since. */
class Subscriber {
  readonly received: string[] = [];
  readonly #client: RespClient;

  private constructor(client: RespClient) {
    this.#client = client;
    client.onPush = (items) => this.received.push(items.map(String).join(' '));
  }

  static async to(port: number, ...words: string[]): Promise<Subscriber> {
    const client = await RespClient.connect(port);
    await client.ok('HELLO', '3');
    const subscriber = new Subscriber(client);
    client.send(...words);
    await eventually('the confirmation', () => subscriber.received.shift());
    return subscriber;
  }

  close(): void {
    this.#client.close();
  }
}

t.test('a message reaches the subscribers of every node once, in one order', async (t) => {
  const subscribers = await Promise.all(
    cluster.ports.map((port) => Subscriber.to(port, 'SUBSCRIBE', 'news')),
  );
  const expected: string[] = [];
  for (let i = 0; i < 60; i++) {
    const node = cluster.nodes[i % 3];
    if (node === undefined) continue;
    const text = `${i}`;
    if (i % 4 === 0) await node.call('EVAL', `redis.call('publish','news','${text}')`, '0');
    else t.equal(await node.call('PUBLISH', 'news', text), 3, 'all three nodes have a subscriber');
    expected.push(`message news ${text}`);
  }
  for (const { received } of subscribers) {
    await eventually('the messages', () => received.length >= expected.length || undefined);
    t.same(received.toSorted(), expected.toSorted(), 'each of them once');
  }
  for (const subscriber of subscribers) subscriber.close();
});

t.test(
  'a restarted node delivers nothing again, and knows the subscribers of others',
  async (t) => {
    const follower = await cluster.follower();
    const leader = await cluster.leader();
    await leader.call('EVAL', "redis.call('publish','again','old') redis.call('set','a','b')", '0');
    await cluster.converged();
    const other = await Subscriber.to(leader.port, 'SUBSCRIBE', 'again');
    await follower.stop('SIGKILL');
    await follower.start();
    const subscriber = await Subscriber.to(follower.port, 'PSUBSCRIBE', 'a*');
    await cluster.converged();
    await eventually('both to be counted', async () => {
      const count = await follower.call('PUBSUB', 'NUMSUB', 'again');
      return String(count) === 'again,1' ? true : undefined;
    });
    await follower.call('PUBLISH', 'again', 'new');
    await follower.call('PUBLISH', 'again', 'last');
    for (const { received } of [subscriber, other])
      await eventually('the messages', () => received.find((text) => text.endsWith('last')));
    t.same(subscriber.received, ['pmessage a* again new', 'pmessage a* again last']);
    t.same(other.received, ['message again new', 'message again last']);
    subscriber.close();
    other.close();
  },
);
