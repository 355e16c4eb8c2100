/** What a server runs twice, or gives up half way, shows once. */
import t from 'tap';
import { group, STANDALONE } from '../standalone/plain-client.ts';

const SCRIPT = `redis.call('GET', 'absent') redis.pcall('HGET', 'w', 'f')
  if ARGV[1] == 'write' then redis.call('INCR', 'n') end`;

function watched(seed, at) {
  const g = group(seed, [...STANDALONE, '--notify-keyspace-events', 'Em']);
  const node = at === 'leader' ? g.leader : g.followers[0];
  const [client, subscriber, monitor] = [1, 2, 3].map(() => g.connect(node));
  client.pipeline([
    ['SET', 'w', 1],
    ['SCRIPT', 'LOAD', SCRIPT],
    ['CONFIG', 'SET', 'slowlog-log-slower-than', 0, 'slowlog-max-len', 10_000],
  ]);
  g.pass(200);
  client.call('CONFIG', 'RESETSTAT');
  subscriber.call('SUBSCRIBE', '__keyevent@0__:keymiss');
  monitor.call('MONITOR');
  g.pass(200);
  const seen = () => {
    g.pass(200);
    const info = client.info('all');
    return {
      gets: Number(/calls=(\d+)/.exec(info.cmdstat_get)[1]),
      events: subscriber.heard.length,
      monitored: monitor.heard.filter((line) => line.includes('"GET"')).length,
      slow: client.call('SLOWLOG', 'GET', -1).filter((line) => line[3][0] === 'GET').length,
      info,
    };
  };
  return { ...g, node, client, seen };
}

t.test('a read before a write in a pipeline counts once on a follower', async (t) => {
  const { client, seen } = watched(1, 'follower');
  const pair = [
    ['GET', 'absent'],
    ['SET', 'w', 1],
  ];
  client.pipeline(Array(50).fill(pair).flat());
  t.match(seen(), { gets: 50, events: 50, monitored: 50, slow: 50 });
});

for (const mode of ['read', 'write'])
  t.test(`the trial of a script that does ${mode} counts once`, async (t) => {
    const { client, seen } = watched(2, 'leader');
    for (let i = 0; i < 10; i++) client.call('EVAL', SCRIPT, 0, mode);
    const { info, ...counts } = seen();
    t.same(counts, { gets: 10, events: 10, monitored: 10, slow: 10 });
    t.match(info, { keyspace_misses: /^10$/, errorstat_WRONGTYPE: /^count=10$/ });
    t.match(info.cmdstat_eval, /^calls=10,/);
    t.match(info.cmdstat_hget, /^calls=10,.*failed_calls=10$/);
  });

for (const at of ['leader', 'follower'])
  t.test(`an XREAD that waits at the ${at} misses its key once`, async (t) => {
    const { client, seen } = watched(5, at);
    client.call('GET', 'w');
    t.equal(client.call('XREAD', 'BLOCK', 50, 'STREAMS', 'absent', '$'), null);
    const { events, info } = seen();
    t.equal(events, 1);
    t.match(info.cmdstat_xread, /^calls=1,/);
  });

t.test('the slow log shows an XREAD that has timed out as it was sent', async (t) => {
  const { client } = watched(6, 'leader');
  const read = ['XREAD', 'BLOCK', '50', 'STREAMS', 'absent', '$'];
  client.call(...read);
  t.same(client.call('SLOWLOG', 'GET', 1)[0][3], read);
});

t.test('a follower counts a write that has no entry', async (t) => {
  const { client, seen } = watched(3, 'follower');
  client.pipeline([
    ['GET', 'w'],
    ['DEL', 'absent'],
    ['DEL', 'w'],
  ]);
  t.match(seen().info.cmdstat_del, /^calls=2,/);
});

t.test('a script that a follower has begun after READONLY counts once', async (t) => {
  const options = ['--raft.follower-proxy', 'yes', '--notify-keyspace-events', 'Em'];
  const { connect, followers, pass } = group(4, options);
  const client = connect(followers[0], 6379);
  client.pipeline([['SET', 'w', 1], ['READONLY']]);
  for (let i = 0; i < 10; i++) {
    pass(200);
    client.call('EVAL', SCRIPT, 0, 'write');
  }
  pass(200);
  t.match(client.info('all'), { cmdstat_get: /^calls=10,/, keyspace_misses: /^10$/ });
});
