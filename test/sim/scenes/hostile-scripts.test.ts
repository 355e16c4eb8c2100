/** Scripts that would end or stop a process: every node refuses them, and goes on. */
import t from 'tap';
import { Simulation } from '../machine/sim-world.ts';
import type { SimClient, Words } from '../sim-client.ts';
import { SimCluster } from '../sim-cluster.ts';

/** The reply as text, or that of the error. */
function answer(cluster: SimCluster, client: SimClient, words: Words): string {
  try {
    return JSON.stringify(cluster.ask(client, words));
  } catch (error) {
    return String(error).slice(-200);
  }
}

const HOSTILE: Readonly<Record<string, readonly [string, RegExp]>> = {
  'joins more than memory holds': [
    `local s = ('x'):rep(50000000) return #(${'s..'.repeat(49)}s)`,
    /not enough memory/,
  ],
  'looks for the first item of an emptied table again and again': [
    'local t = {} for i = 1, 300000 do t[i] = i end while next(t) do t[next(t)] = nil end',
    /take too long/,
  ],
  'never ends, and catches every error': [
    'while true do pcall(function() while true do end end) end',
    /take too long/,
  ],
  'is compiled code': ['\x1bLua', /unexpected symbol near 'char\(27\)'/],
};

t.test('hostile scripts end with an error on every node', (t) => {
  const cluster = new SimCluster(new Simulation({ seed: 3 }), 3);
  cluster.form();
  const client = cluster.client();
  for (const [title, [script, error]] of Object.entries(HOSTILE)) {
    t.match(answer(cluster, client, ['EVAL', script, '0']), error, title);
  }
  t.equal(new Set(cluster.converge()).size, 1);
  t.end();
});

t.test('while memory is short, scripts may do what needs none', (t) => {
  const cluster = new SimCluster(new Simulation({ seed: 4 }), 3, ['--maxmemory', '1mb']);
  cluster.form();
  const client = cluster.client();
  const value = 'x'.repeat(100_000);
  const set = "return redis.call('set', KEYS[1], ARGV[1])";
  const replies: string[] = [];
  for (let i = 0; i < 20; i++) {
    replies.push(answer(cluster, client, ['EVAL', set, '1', `k${i}`, value]));
  }
  t.match(replies[0], /OK/);
  t.match(replies.at(-1), /OOM command not allowed/);
  t.equal(cluster.ask(client, ['EVAL', "return redis.call('del', 'k0', 'k1')", '0']), 2);
  t.equal(new Set(cluster.converge()).size, 1);
  t.end();
});
