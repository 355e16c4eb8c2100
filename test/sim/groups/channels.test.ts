import t from 'tap';
import { encodeCommand } from '../../../src/resp/command-encoder.ts';
import { ReplyParser } from '../../../src/resp/reply-parser.ts';
import { pipeline, plain } from '../scene.ts';
import { addressOf, sharded } from './sharded-cluster.ts';

let listeners = 0;

/** Everything that a connection receives after it has sent these commands. */
function listen(s, node, ...commands) {
  const heard = [];
  const parser = new ReplyParser();
  const socket = s.simulation
    .machine(`listener${++listeners}`)
    .world.network.connect(node.address, {
      connected: () => socket.writev(commands.map((words) => encodeCommand(words))),
      data(chunk) {
        parser.push(chunk);
        for (let next = parser.next(); next.kind === 'reply'; next = parser.next())
          heard.push(plain(next.reply));
      },
      closed() {},
    });
  s.pass(50);
  return heard;
}
const texts = (heard) =>
  heard.filter(([kind]) => kind.endsWith('message')).map((one) => one.at(-1));

t.test('messages of commands, scripts and transactions reach all nodes in order', async (t) => {
  const s = sharded(1, [3, 3, 1], ['--notify-keyspace-events', 'KA']);
  const heard = s.nodes.map((node) => listen(s, node, ['PSUBSCRIBE', '*']));
  pipeline(
    s.groups[0],
    s.client(s.leader(0)),
    ['PUBLISH', 'news', '1'],
    ['EVAL', 'redis.call("PUBLISH", "news", "2")', '0'],
    ...[['MULTI'], ['SET', 'b', 'x'], ['PUBLISH', 'news', '3'], ['EXEC']],
    ['PUBLISH', 'news', '4'],
  );
  s.pass(500);
  t.same(heard.slice(3).map(texts), Array(4).fill([...'1234']));
  t.same(texts(heard[1]), ['1', '2', 'set', '3', '4'], 'notifications stay in their group');
});

t.test('no message comes twice or out of order when leaders die and links break', async (t) => {
  const s = sharded(2, [3, 3], ['--raft.follower-proxy', 'yes']);
  const survivor = (i) => s.groups[i].nodes.find((node) => node !== s.leader(i));
  const heard = listen(s, survivor(1), ['SUBSCRIBE', 'news']);
  const client = s.client(survivor(0));
  const faults = {
    50: () => s.simulation.network.breakConnections(...[0, 1].map((i) => s.leader(i).machine.name)),
    100: () => s.leader(1).crash('kill'),
    200: () => s.leader(0).crash('kill'),
  };
  for (let i = 0; i < 400; i++) {
    client.send(['PUBLISH', 'news', `${i}`], () => {});
    s.pass(i in faults ? 1 : 20);
    faults[i]?.();
  }
  s.pass(5000);
  const numbers = texts(heard).map(Number);
  t.ok(numbers.every((number, i) => number > (numbers[i - 1] ?? -1)));
  t.equal(numbers.at(-1), 399);
  t.equal(numbers.length, 400);
});

t.test('a shard channel belongs to its slot, but plain clients hear it anywhere', async (t) => {
  const s = sharded(3, [1, 1], ['--raft.follower-proxy', 'yes']);
  const [a, b] = [s.leader(0), s.leader(1)];
  const knowing = (node, ...names) =>
    listen(s, node, ['CLUSTER', 'SLOTS'], ['SSUBSCRIBE', ...names]);
  t.equal(knowing(b, 'b')[1], 'MOVED');
  t.equal(knowing(a, 'b', 'f')[1], 'CROSSSLOT');
  const bound = knowing(a, 'b');
  const anywhere = [a, b].map((node) => listen(s, node, ['SSUBSCRIBE', 'b']));
  s.must(b, 'SPUBLISH', 'b', 'before');
  s.pass(100);
  t.equal(s.move(0, 1, 3300), 'OK');
  s.must(a, 'SPUBLISH', 'b', 'after');
  s.pass(100);
  t.same(bound.slice(1), [
    ['ssubscribe', 'b', 1],
    ['smessage', 'b', 'before'],
    ['sunsubscribe', 'b', 0],
  ]);
  t.same(anywhere.map(texts), Array(2).fill(['before', 'after']));
  s.must(a, 'CONFIG', 'SET', 'raft.follower-proxy', 'no');
  t.equal(s.call(a, 'SSUBSCRIBE', 'b'), `-MOVED 3300 ${addressOf(b)}`);
});
