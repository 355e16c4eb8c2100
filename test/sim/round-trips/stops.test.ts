/** A pipeline stops only where a command has to wait. */

import t from 'tap';
import { threeGroups } from '../cross-group/three-groups.ts';
import { cutOff } from '../failover/in-doubt.ts';
import { group } from '../standalone/plain-client.ts';

const numbers = (count) => Array.from({ length: count }, (_, i) => `${i}`);

function start(seed, at) {
  const g = group(seed);
  const node = at === 'leader' ? g.leader : g.followers[0];
  const { raft } = g.leader.server.node.replica;
  const { simulation } = g.cluster;
  const [client, other] = [g.connect(node), g.connect(g.followers[1])];
  client.call('SET', 'warm', 1);
  const measure = (commands) => {
    const [last, since] = [raft.last, simulation.now];
    const replies = client.pipeline(commands);
    return { replies, entries: raft.last - last, time: simulation.now - since };
  };
  return { ...g, client, other, measure };
}

for (const at of ['leader', 'follower']) {
  t.test(`pops that need not wait share an entry, at the ${at}`, async (t) => {
    const { client, measure } = start(1, at);
    client.call('RPUSH', 'q', ...numbers(100));
    const pops = measure(Array(100).fill(['BLPOP', 'q', 1]));
    t.same([pops.replies, pops.entries], [numbers(100).map((n) => ['q', n]), 1]);

    client.call('RPUSH', 'q', 'a', 'b');
    const moves = measure(Array(2).fill(['BLMOVE', 'q', 'r', 'LEFT', 'RIGHT', 0]));
    t.same([moves.replies, moves.entries], [['a', 'b'], 1]);

    const mixed = measure([
      ['BRPOP', 'none', 'r', 0],
      ['BRPOP', 'warm', 0],
      ['BRPOP', 'r', 0],
    ]);
    t.match(mixed.replies, [['r', 'b'], /^-WRONGTYPE/, ['r', 'a']]);
    t.equal(mixed.entries, 1);
  });

  t.test(`pops at the ${at} do not overtake a client that waits`, async (t) => {
    const pipelines = [
      [
        ['BLPOP', 'a', 1],
        ['RPUSH', 'q', 'job'],
        ['BLPOP', 'q', 0.1],
      ],
      [
        ['BLMOVE', 'a', 'q', 'LEFT', 'RIGHT', 1],
        ['BLMOVE', 'q', 'r', 'LEFT', 'RIGHT', 0.1],
      ],
    ];
    for (const commands of pipelines) {
      const { client, other, pass } = start(6, at);
      client.call('RPUSH', 'a', 'job');
      other.send('BLPOP', 'q', 1);
      pass(50);
      t.equal(client.pipeline(commands).at(-1), null);
      t.same(other.next(), ['q', 'job']);
    }
  });

  t.test(`no write runs behind a pop at the ${at} whose client has gone`, async (t) => {
    const { client, other, pass } = start(7, at);
    client.call('RPUSH', 'q', ...numbers(5));
    const pop = ['BLPOP', 'q', 1];
    client.sendAll([pop, pop, ['LPOP', 'q'], pop]);
    client.close();
    pass(500);
    t.same(other.call('LRANGE', 'q', 0, -1), numbers(5));
  });

  t.test(`nothing passes a pop that has to wait, at the ${at}`, async (t) => {
    const { client, other, pass } = start(2, at);
    client.call('RPUSH', 'q', 'a', 'b');
    client.call('RPUSH', 'r', 'x');
    client.call('CONFIG', 'RESETSTAT');
    const pop = (key) => ['BLPOP', key, 0];
    client.sendAll([pop('q'), pop('q'), pop('q'), ['INCR', 'n'], pop('r'), ['GET', 'n']]);
    pass(100);
    t.same(client.heard.splice(0), [
      ['q', 'a'],
      ['q', 'b'],
    ]);
    t.strictSame([other.call('GET', 'n'), other.call('LLEN', 'r')], [null, 1]);
    other.call('RPUSH', 'q', 'c');
    t.same(
      [1, 2, 3, 4].map(() => client.next()),
      [['q', 'c'], 1, ['r', 'x'], '1'],
    );
    pass(100);
    const counted = client.info('commandstats');
    t.match(counted.cmdstat_blpop, /^calls=4,/);
    t.same(
      Object.keys(counted).filter((name) => name.includes('exec')),
      [],
    );

    client.sendAll([pop('q'), pop('q')]);
    pass(100);
    other.call('RPUSH', 'q', 'd', 'e');
    t.same([client.next()[1], client.next()[1]], ['d', 'e']);
  });

  t.test(`what a client at the ${at} has popped is put back if it has gone`, async (t) => {
    const { client, other, pass } = start(3, at);
    client.call('RPUSH', 'q', ...numbers(10));
    client.sendAll(Array(5).fill(['BLPOP', 'q', 1]));
    client.close();
    pass(500);
    t.same(other.call('LRANGE', 'q', 0, -1), numbers(10));
  });

  t.test(`pops at the ${at} run once through a change of leader`, async (t) => {
    for (const isCommitted of [false, true]) {
      const { cluster, client, other, leader, followers, pass } = start(4, at);
      const { network } = cluster.simulation;
      client.call('RPUSH', 'q', ...numbers(10));
      for (const { machine } of followers) {
        if (at === 'leader') network.cut(machine.name, leader.machine.name);
        const isDeaf = !isCommitted || (at === 'follower' && machine === followers[0].machine);
        if (isDeaf) network.cut(leader.machine.name, machine.name);
      }
      client.sendAll(Array(5).fill(['BLPOP', 'q', 0]));
      pass(3000);
      network.healAll();
      t.same(
        numbers(5).map(() => client.next()[1]),
        numbers(5),
      );
      t.equal(other.call('LLEN', 'q'), 5);
    }
  });

  t.test(`WAIT for a majority adds nothing to a pipeline at the ${at}`, async (t) => {
    const { measure, leader } = start(5, at);
    const set = ['SET', 'w', 1];
    const alone = Math.max(...numbers(10).map(() => measure(Array(20).fill(set)).time));
    const { statistics } = leader.server;
    const before = statistics.proxiedCommands;
    const waited = measure(
      Array(20)
        .fill([set, ['WAIT', 1, 1000]])
        .flat(),
    );
    t.same(waited.replies, Array(20).fill(['OK', 1]).flat());
    t.ok(waited.time < 2 * alone, `${waited.time} ms, and ${alone} ms without WAIT`);
    t.equal(statistics.proxiedCommands - before, at === 'leader' ? 0 : 20, 'nothing is asked');
    t.same(measure([set, ['WAIT', 2, 1000], set, ['WAITAOF', 1, 2, 1000]]).replies, [
      'OK',
      2,
      'OK',
      [1, 2],
    ]);
  });
}

t.test('in a sharded cluster', async (t) => {
  const { s, connect } = threeGroups(1, [1, 3, 1]);
  const client = connect(s.leader(0));
  const { raft } = s.leader(1).server.node.replica;
  // The keys `c` and `g` are in two slots of the second group.
  client.call('MSET', 'c', 1, 'g', 2);

  await t.test('reads of several slots in one group share a round trip', async (t) => {
    const { statistics } = s.leader(1).server;
    const before = statistics.proxiedCommands;
    t.same(client.pipeline(Array(12).fill(['MGET', 'c', 'g'])), Array(12).fill(['1', '2']));
    t.ok(statistics.proxiedCommands - before <= 2);
  });

  await t.test('pops in another group share an entry', async (t) => {
    client.call('RPUSH', '{c}q', ...numbers(20));
    const before = raft.last;
    t.equal(client.pipeline(Array(20).fill(['BLPOP', '{c}q', 1])).at(-1)[1], '19');
    t.equal(raft.last - before, 1);
  });

  await t.test('a script that computes its keys and changes nothing makes no entry', async (t) => {
    const script = "return redis.call('SETNX', KEYS[1] .. ARGV[1], 1)";
    const call = (suffix) => ['EVAL', script, 1, '{c}', suffix];
    t.equal(client.call(...call('a')), 1);
    const before = raft.last;
    t.same(client.pipeline(Array(10).fill(call('a'))), Array(10).fill(0));
    t.same(
      client.pipeline([
        ['SET', 'c', 2, 'NX'],
        ['DEL', '{c}x', '{g}x'],
      ]),
      [null, 0],
    );
    t.equal(raft.last - before, 0);
    t.same(client.pipeline(['a', 'b', 'b', 'a'].map(call)), [0, 1, 0, 0]);
  });
});

t.test('the slow log shows the commands that the client has sent', async (t) => {
  const { client } = start(8, 'leader');
  client.call('CONFIG', 'SET', 'slowlog-log-slower-than', 0);
  const pop = ['BLPOP', 'empty', 0.05];
  client.pipeline([pop, pop, ['XREAD', 'BLOCK', 50, 'STREAMS', 'empty', 0]]);
  const names = client.call('SLOWLOG', 'GET', 20).map(([, , , [name]]) => name);
  t.ok(names.includes('XREAD') && !names.includes('EXEC'), names.join(' '));
});

for (const at of ['leader', 'follower'])
  t.test(`WAIT at the ${at} counts the copies of a write that was still on its way`, async (t) => {
    const g = group(9);
    const client = g.connect(at === 'leader' ? g.leader : g.followers[0]);
    const pipeline = [
      ['SET', 'w', 1],
      ['WAIT', 2, 100],
    ];
    t.same(client.pipeline(pipeline), ['OK', 2]);
    cutOff(g, g.followers[1]);
    t.same(client.pipeline(pipeline), ['OK', 1]);
  });
