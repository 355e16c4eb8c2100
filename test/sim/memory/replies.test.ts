/** Large replies on nodes whose clients may hold 4 MB together. */
import t from 'tap';
import { fail } from '../../../src/base/assert.ts';
import { isError } from '../../../src/resp/reply.ts';
import { Pending, pass, pipeline, type Scene, scene } from '../scene.ts';

const MB = 2 ** 20;
const ELEMENT = 'x'.repeat(MB / 4);

/** The list `k` has 5 MB. */
function smallNodes(seed: number, options: readonly string[] = []): Scene {
  const made = scene(seed, options);
  for (let i = 0; i < 20; i++) made.cluster.ask(made.direct, ['RPUSH', 'k', ELEMENT]);
  for (const { server } of made.cluster.nodes) {
    const { limits } = server?.world.process ?? {};
    // The dataset appears to fill the memory, so clients get a sixteenth of it.
    Object.assign(limits ?? {}, { usable: 64 * MB });
    Object.defineProperty(server?.facts.evictor, 'used', { value: 64 * MB });
  }
  return made;
}

function outcomeOf(reply: unknown): unknown {
  return Array.isArray(reply) ? reply.length : reply;
}

t.test('a reply that clients may not hold is refused, and the connection goes on', async (t) => {
  const { cluster, direct, relayed } = smallNodes(1);
  for (const client of [direct, relayed]) {
    const replies = pipeline(
      cluster,
      client,
      ['LRANGE', 'k', '0', '-1'],
      ['LRANGE', 'k', '0', '9'],
    );
    t.same(replies.map(outcomeOf), ['ERR', 10]);
  }
});

t.test('replies that fit one by one are not all built at once', async (t) => {
  for (const [elements, least, most] of [
    [6, 2, 2],
    [1, 12, 16],
  ] as const) {
    const { cluster, leader } = smallNodes(2);
    const clients = Array.from({ length: 24 }, () => cluster.client([leader.address]));
    for (const client of clients) cluster.ask(client, ['PING']);
    // Held back, so that they all run in one turn.
    const reads = t.capture(leader.server.sessions, 'readIsReady', () => false);
    const asked = clients.map((client) => new Pending(client, 'LRANGE', 'k', '1', `${elements}`));
    pass(cluster, 50);
    reads.restore();
    cluster.until('all are answered', () => asked.every(({ outcome }) => outcome !== null));
    const outcomes = asked.map(({ reply }) => outcomeOf(reply));
    const served = outcomes.filter((outcome) => outcome === elements).length;
    t.ok(served >= least && served <= most, `${served} served`);
    t.equal(outcomes.filter((outcome) => outcome === 'ERR').length, clients.length - served);
  }
});

t.test('a write whose reply cannot be held says that it has run', async (t) => {
  const { cluster, direct } = smallNodes(3);
  const pop = new Pending(direct, 'LPOP', 'k', '19');
  cluster.until('it is answered', () => pop.outcome !== null);
  const reply = pop.outcome?.kind === 'reply' ? pop.outcome.reply : null;
  t.match(isError(reply) && reply.text, /^ERR the command has run, but its reply/);
  t.equal(cluster.ask(direct, ['LLEN', 'k']), 1);
});

t.test('maxmemory-clients makes room for larger replies', async (t) => {
  const { cluster, direct } = smallNodes(4, ['--maxmemory-clients', '8mb']);
  t.equal(outcomeOf(cluster.ask(direct, ['LRANGE', 'k', '0', '-1'])), 20);
});

t.test('pipelines of small replies wait for room, and get them all', async (t) => {
  const { cluster, direct, leader } = smallNodes(5);
  const server = leader.server ?? fail('the leader runs');
  const value = 'x'.repeat(30_000);
  cluster.ask(direct, ['SET', 'v', value]);
  const clients = Array.from({ length: 6 }, () => cluster.client([leader.address]));
  for (const client of clients) cluster.ask(client, ['PING']);
  const reads = t.capture(server.sessions, 'readIsReady', () => false);
  const asked = clients.flatMap((client) =>
    Array.from({ length: 50 }, () => new Pending(client, 'GET', 'v')),
  );
  pass(cluster, 50);
  reads.restore();
  let most = 0;
  const runRead = server.sessions.runRead.bind(server.sessions);
  server.sessions.runRead = (pending) => {
    let held = 0;
    for (const { heldBytes } of server.clients.all()) held += heldBytes;
    most = Math.max(most, held);
    return runRead(pending);
  };
  cluster.until('all are answered', () => asked.every(({ outcome }) => outcome !== null));
  t.ok(asked.every(({ reply }) => reply === value));
  t.ok(most < 4 * MB, `${most} bytes held`);
});
