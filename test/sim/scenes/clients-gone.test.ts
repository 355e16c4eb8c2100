import t from 'tap';
import { Pending, pass, type Scene, scene } from '../scene.ts';
import { DEPARTURES, type Departure, type SimClient, type Words } from '../sim-client.ts';

/** A client goes while it waits: an element must never go to it. */

const WAYS = ['direct', 'relayed'] as const;
/** In seconds; a client that vanished is noticed 10 s later. */
const KEEP_ALIVE = ['--tcp-keepalive', '1'];
const NOTICED = 15_000;

interface Queue {
  readonly waits: Words;
  readonly push: Words;
  readonly length: Words;
}

const QUEUES: readonly [Queue, ...Queue[]] = [
  { waits: ['BLPOP', 'q', '0'], push: ['RPUSH', 'q', 'a'], length: ['LLEN', 'q'] },
  {
    waits: ['BLMOVE', 'q', 'taken', 'LEFT', 'LEFT', '0'],
    push: ['RPUSH', 'q', 'a'],
    length: ['LLEN', 'q'],
  },
  { waits: ['BZPOPMIN', 'q', '0'], push: ['ZADD', 'q', '1', 'a'], length: ['ZCARD', 'q'] },
];

/** Pushes one element after a client has gone; it must still be there. */
function left({ cluster, other }: Scene, { push, length }: Queue): unknown {
  cluster.ask(other, push);
  pass(cluster, 200);
  return cluster.ask(other, length);
}

function leave(client: SimClient, how: Departure): void {
  if (how === 'half-close') client.disconnect(how);
  else client.close(how);
}

for (const way of WAYS) {
  for (const how of DEPARTURES) {
    t.test(`an element is not given to a client that has gone, ${way}, ${how}`, async (t) => {
      for (const queue of QUEUES) {
        const stage = scene(4, KEEP_ALIVE);
        const { cluster, [way]: client } = stage;
        new Pending(client, ...queue.waits);
        pass(cluster, 50);
        leave(client, how);
        pass(cluster, how === 'silence' ? NOTICED : 50);
        t.equal(left(stage, queue), 1, queue.waits.join(' '));
      }
    });

    t.test(`the same if it had sent more behind, ${way}, ${how}`, async (t) => {
      const [queue] = QUEUES;
      const stage = scene(5, KEEP_ALIVE);
      const { cluster, [way]: client } = stage;
      new Pending(client, ...queue.waits);
      for (let i = 0; i < 3; i++) {
        pass(cluster, 50);
        new Pending(client, 'PING');
      }
      pass(cluster, 50);
      leave(client, how);
      pass(cluster, how === 'silence' ? NOTICED : 50);
      t.equal(left(stage, queue), 1);
    });
  }

  t.test(`the same if its command was not committed when it went, ${way}`, async (t) => {
    for (const stall of [300, 1500]) {
      for (let seed = 1; seed <= 5; seed++) {
        const stage = scene(seed);
        const { cluster, leader, followers, other, [way]: client } = stage;
        cluster.ask(client, ['PING']);
        for (const node of followers) {
          if (way === 'direct') node.machine.pause(stall);
          else cluster.simulation.network.clog(leader.machine.name, node.machine.name, stall);
        }
        new Pending(client, 'BLPOP', 'q', '0');
        pass(cluster, stall / 3);
        client.close();
        pass(cluster, stall / 3);
        const push = new Pending(other, 'RPUSH', 'q', 'a');
        cluster.until('it is pushed', () => push.outcome !== null);
        pass(cluster, 200);
        if (push.reply !== 1) continue;
        t.equal(cluster.ask(other, ['LLEN', 'q']), 1, `seed ${seed}, ${stall} ms`);
      }
    }
  });
}

t.test('an element is not given to clients of a node that lost power and is back', async (t) => {
  for (const away of [100, 1000]) {
    const stage = scene(8);
    const { cluster, followers, relayed } = stage;
    const [relay] = followers;
    if (relay === undefined) throw new Error('there are followers');
    new Pending(relayed, 'BLPOP', 'q', '0');
    pass(cluster, 50);
    relay.server = null;
    relay.machine.crash({ kind: 'power', peers: 'silence' });
    pass(cluster, away);
    relay.restart();
    pass(cluster, 3000);
    t.equal(left(stage, QUEUES[0]), 1, `away for ${away} ms`);
  }
});

t.test('an entry of a stream is not delivered to a consumer that has gone', async (t) => {
  const { cluster, other, direct } = scene(6);
  cluster.ask(other, ['XGROUP', 'CREATE', 's', 'g', '$', 'MKSTREAM']);
  new Pending(direct, ...'XREADGROUP GROUP g one BLOCK 0 STREAMS s >'.split(' '));
  pass(cluster, 50);
  direct.close();
  pass(cluster, 50);
  cluster.ask(other, ['XADD', 's', '1-1', 'f', 'a']);
  pass(cluster, 50);
  const [pending] = cluster.ask(other, ['XPENDING', 's', 'g']) as unknown[];
  t.equal(pending, 0);
});

t.test('who sends no more still gets the replies to what does not wait', async (t) => {
  for (const way of WAYS) {
    const { cluster, [way]: client } = scene(7);
    cluster.ask(client, ['PING']);
    const replies = [
      new Pending(client, 'SET', 'k', 'v'),
      new Pending(client, 'GET', 'k'),
      new Pending(client, 'INCR', 'n'),
    ];
    client.disconnect('half-close');
    pass(cluster, 50);
    t.strictSame(
      replies.map(({ reply }) => reply),
      ['OK', 'v', 1],
      way,
    );
  }
});

t.test('the leader forgets a proxied client that has closed its connection', async (t) => {
  const { cluster, leader, relayed } = scene(4);
  cluster.ask(relayed, ['SET', 'k', 'v']);
  t.equal(leader.server?.clients.relayed.size, 1);
  relayed.close();
  pass(cluster, 20);
  t.equal(leader.server?.clients.relayed.size, 0);
});

t.test('an idle client that hangs up is closed before the turn ends', async (t) => {
  const { cluster, leader, direct } = scene(4);
  const connection = leader.server?.clients.find(Number(cluster.ask(direct, ['CLIENT', 'ID'])));
  if (connection === undefined) throw new Error('the client is not connected');
  const ends = t.capture(connection.socket, 'end');
  connection.ended();
  t.equal(ends().length, 1);
});
