import t from 'tap';
import { ShardedCluster } from '../groups/sharded-cluster.ts';
import { Simulation } from '../machine/sim-world.ts';
import { PlainClient, STANDALONE } from '../standalone/plain-client.ts';
import { REGIONS, takes, ZONES } from './distant-cluster.ts';

const steady = (minimum) => ({ minimum, mean: 0, spikeChance: 0, spike: 0 });
const KEYS = Array.from({ length: 100 }, (_, i) => `k${i}`);
const MGET = [['MGET', ...KEYS]];
const MSET = [['MSET', ...KEYS.flatMap((key) => [key, '1'])]];
const cycling = (...kinds) => KEYS.flatMap((key, i) => kinds[i % kinds.length](key));
const get = (key) => [['GET', key]];
const set = (key) => [['SET', key, '1']];

/** Each is compared with the one command that does as much. */
const PIPELINES = [
  ['GET', MGET, cycling(get)],
  ['SET', MSET, cycling(set)],
  ['GET and SET', MSET, cycling(get, set)],
  [
    'a mix of types, with transactions and messages',
    MSET,
    cycling(
      (key) => [
        ['HSET', `h${key}`, 'f', 'v'],
        ['EXPIRE', `h${key}`, 100],
        ['HGETALL', `h${key}`],
      ],
      (key) => [['MULTI'], ['INCR', key], ['APPEND', `s${key}`, 'x'], ['EXEC'], ['PING']],
      (key) => [
        ['XADD', `x${key}`, '*', 'f', 'v'],
        ['PUBLISH', 'news', key],
        ['DEL', 'u', 'v', 'w'],
      ],
    ),
  ],
];

/** Three groups with a node at each site. Group i has its leader at site i. */
function distantGroups({ ab, ac, bc }) {
  const network = { latency: steady(0.02), splitChance: 0 };
  const simulation = new Simulation({ seed: 1, network, disk: { sync: steady(0.1) } });
  const s = new ShardedCluster(simulation, STANDALONE).form([3, 3, 3]);
  const site = (i) => (i + Math.floor(i / 3)) % 3;
  for (const [i, { machine: from }] of s.nodes.entries())
    for (const [j, { machine: to }] of s.nodes.entries())
      if (site(i) !== site(j))
        simulation.network.setLatency(
          from.name,
          to.name,
          steady([ab, ac, bc][site(i) + site(j) - 1] / 2),
        );
  return s;
}

/** The milliseconds until all commands are answered, after a quiet moment. */
function time(s, client, commands): number {
  s.pass(500);
  const since = s.simulation.now;
  const error = client.pipeline(commands).find((reply) => /^(-|no reply|closed)/.test(reply));
  if (error !== undefined) throw new Error(error);
  return s.simulation.now - since;
}

for (const geography of [ZONES, REGIONS]) {
  t.test(`pipelines on three groups over ${geography.name}`, async (t) => {
    const s = distantGroups(geography);
    const [atLeader, atFollower] = [0, 1].map((i) => new PlainClient(s.simulation, s.nodes[i]));
    for (const [where, client] of Object.entries({ atLeader, atFollower })) {
      time(s, client, MSET);
      for (const [name, single, commands] of PIPELINES) {
        const least = Math.round(time(s, client, single));
        takes(t, `${name} ${where}`, [time(s, client, commands)], least, least);
      }
    }
    // The key is in the follower's own group.
    const { ab } = geography;
    takes(t, "a follower's GET", [time(s, atFollower, get('b'))], ab);
    const pairs = cycling(
      () => [['INCR', 'b']],
      () => get('b'),
    );
    takes(t, 'INCR and GET in turns', [time(s, atFollower, pairs)], 2 * ab);
  });
}

t.test('a GET waits for one lock, and not for all transactions on its key', async (t) => {
  const s = distantGroups(ZONES);
  const clients = Array.from({ length: 11 }, () => new PlainClient(s.simulation, s.nodes[0]));
  const reader = clients.pop();
  const write = ['MSET', 'b', 1, 'c', 1];
  const one = Math.ceil(time(s, reader, [write]));
  for (const [i, key] of ['b', 'c'].entries()) {
    s.pass(500);
    for (const client of clients) client.send(...write);
    s.pass(2 * one);
    const since = s.simulation.now;
    reader.call('GET', key);
    takes(t, `GET ${key}`, [s.simulation.now - since], (i + 1) * ZONES.ab, 1.5 * one);
  }
});
