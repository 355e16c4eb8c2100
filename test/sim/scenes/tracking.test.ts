/** Client side caching: what a client keeps is never older than what it was told. */
import t from 'tap';
import { NO_NODE } from '../../../src/base/ids.ts';
import type { PushReply, Reply } from '../../../src/resp/reply.ts';
import { Simulation } from '../machine/sim-world.ts';
import { Pending, pass, scene } from '../scene.ts';
import { SimCluster } from '../sim-cluster.ts';

const KEYS = 8;
const ROUNDS = 400;
const MODES = {
  'of all that is read': ['CLIENT', 'TRACKING', 'ON'],
  'of what the client chooses': ['CLIENT', 'TRACKING', 'ON', 'OPTIN'],
};

/** Reads through one node, keeps what it has read, and drops what it is told to. */
class Cache {
  readonly kept: Map<string, Reply> = new Map();

  heard(reply: PushReply): void {
    const [kind, keys] = reply.items;
    if (kind !== 'invalidate') return;
    if (Array.isArray(keys)) for (const key of keys) this.kept.delete(String(key));
    else this.kept.clear();
  }
}

for (const [mode, tracking] of Object.entries(MODES)) {
  for (const seed of [1, 2, 3, 4]) test(seed, mode, tracking);
}

function test(seed: number, mode: string, tracking: readonly string[]): void {
  t.test(`seed ${seed}: caches ${mode} agree with the data in the end`, (t) => {
    const simulation = new Simulation({ seed });
    const cluster = new SimCluster(simulation, 3, ['--raft.follower-proxy', 'yes']);
    cluster.form();
    const writer = cluster.client();
    const caches = [0, 1, 2].map((index) => {
      const cache = new Cache();
      const { address } = cluster.node(index);
      const client = cluster.client([address], 0, true, [['HELLO', '3'], tracking], (news) =>
        cache.heard(news),
      );
      return { cache, client };
    });
    let open = 0;
    for (let i = 0; i < ROUNDS; i++) {
      const key = `key${(i * 7) % KEYS}`;
      open++;
      writer.send(['SET', key, `${i}`], () => open--);
      for (const { cache, client } of caches) {
        const wanted = `key${(i * 5) % KEYS}`;
        open++;
        if (tracking.includes('OPTIN')) client.send(['CLIENT', 'CACHING', 'YES'], () => {});
        client.send(['GET', wanted], (outcome) => {
          open--;
          if (outcome.kind === 'reply') cache.kept.set(wanted, outcome.reply);
        });
      }
      if (i % 3 === 0) simulation.run(simulation.now + 2);
      // Commands that wait for the next leader are dispatched twice.
      if (i % 100 === 99) writer.send(['RAFT.TRANSFER_LEADER'], () => {});
    }
    cluster.until('all is answered', () => open === 0);
    simulation.run(simulation.now + 2000);
    const values = new Map<string, Reply>();
    for (let i = 0; i < KEYS; i++) {
      writer.send(['GET', `key${i}`], (outcome) => {
        if (outcome.kind === 'reply') values.set(`key${i}`, outcome.reply);
      });
    }
    cluster.until('the values are read', () => values.size === KEYS);
    for (const { cache } of caches) {
      for (const [key, value] of cache.kept) t.equal(value, values.get(key), key);
    }
    t.end();
  });
}

t.test('a read that the client chose is tracked although it waited for a leader', async (t) => {
  const { cluster, leader, followers } = scene(3);
  const [node] = followers;
  if (node === undefined) throw new Error('there are two');
  const invalid: string[] = [];
  const greeting = [
    ['HELLO', '3'],
    ['CLIENT', 'TRACKING', 'ON', 'OPTIN'],
  ];
  const client = cluster.client([node.address], 0, true, greeting, ({ items: [kind, keys] }) => {
    if (kind === 'invalidate' && Array.isArray(keys)) invalid.push(...keys.map(String));
  });
  cluster.ask(client, ['SET', 'key', '1']);
  leader.crash('kill');
  cluster.until('the leader is missed', () => node.server?.node.replica?.leader === NO_NODE);
  client.send(['CLIENT', 'CACHING', 'YES'], () => {});
  const read = new Pending(client, 'GET', 'key');
  cluster.until('it is read', () => read.outcome !== null);
  t.equal(read.reply, '1');
  cluster.ask(cluster.client([node.address]), ['SET', 'key', '2']);
  pass(cluster, 500);
  t.same(invalid, ['key']);
});

t.test('a broadcast names only keys that the user may read', async (t) => {
  const { cluster, direct, leader } = scene(9);
  cluster.ask(direct, ['ACL', 'SETUSER', 'ann', 'on', '>secret', '~box:*', '+@all']);
  const heard: Reply[] = [];
  const hello = ['HELLO', '3', 'AUTH', 'ann', 'secret'];
  const ann = cluster.client([leader.address], 0, true, [hello], ({ items }) =>
    heard.push(items[1] ?? null),
  );
  cluster.ask(ann, ['CLIENT', 'TRACKING', 'ON', 'BCAST']);
  cluster.ask(direct, ['MSET', 'box:1', 'a', 'bag:1', 'b']);
  pass(cluster, 100);
  t.same(heard, [['box:1']]);
});

t.test('what a write has evicted is invalidated before the next read is answered', async (t) => {
  for (const seed of [1, 2, 3]) {
    const { cluster } = scene(seed);
    // A read needs no disk, so it could overtake the eviction.
    for (const { machine } of cluster.nodes) machine.disk.slowSyncs(20);
    const heard = [];
    const greeting = [['HELLO', '3'], MODES['of all that is read']];
    const client = cluster.client([cluster.leader().address], 0, true, greeting, ({ items }) =>
      heard.push(items[0]),
    );
    const ask = (line: string): Reply => cluster.ask(client, line.split(' '));
    ask('SETEX volatile 10000 x');
    ask('GET volatile');
    const used = cluster.leader().server.facts.evictor.used;
    ask(`CONFIG SET maxmemory ${used + 100_000} maxmemory-policy volatile-random`);
    ask('SETBIT big 1600000 0');
    t.equal(ask('GETBIT big 0'), 0);
    t.same(heard, ['invalidate'], `seed ${seed}`);
  }
});
