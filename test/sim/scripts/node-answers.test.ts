/** What only a node knows reaches scripts through the log. */
import t from 'tap';
import { sha1 } from '../../../src/base/sha1.ts';
import { handOver, pass, type Scene, scene } from '../scene.ts';
import type { SimClient, Words } from '../sim-client.ts';
import type { SimNode } from '../sim-cluster.ts';
import { agree, firstFollower, restartFromSnapshot, script, send } from './support.ts';

/** Stores what it returns, so that nodes that saw something else would differ. */
function recorded(expression: string, ...args: readonly string[]): Words {
  return script(
    `local r = ${expression} redis.call('RPUSH', 'seen', cjson.encode(r)) return r`,
    ...args,
  );
}

function subscriber({ cluster }: Scene, node: SimNode, words: Words): SimClient {
  const client = cluster.client([node.address], 0, true, [['HELLO', '3']], () => {});
  client.send(words, () => {});
  pass(cluster, 200);
  return client;
}

t.test('PUBLISH and PUBSUB count the subscribers of all nodes', async (t) => {
  const s = scene(1);
  const publish = recorded("redis.call('PUBLISH', 'c', 'x')");
  const [first, second] = s.followers;
  if (first === undefined || second === undefined) throw new Error('there are two');
  t.strictSame(send(s, publish), [0]);
  const leaving = subscriber(s, s.leader, ['SUBSCRIBE', 'c']);
  subscriber(s, second, ['PSUBSCRIBE', 'c*', 'd*']);
  subscriber(s, second, ['SSUBSCRIBE', ...Array.from({ length: 1000 }, (_, i) => `s${i}`)]);
  t.strictSame(send(s, ['EVAL_RO', "return redis.call('PUBSUB', 'NUMSUB', 'c')", '0']), [['c', 1]]);
  t.strictSame(send(s, publish), [2]);
  restartFromSnapshot(s.cluster, first);
  const calls = [
    "'PUBSUB', 'NUMSUB', 'c'",
    "'PUBSUB', 'NUMPAT'",
    "'PUBSUB', 'CHANNELS'",
    "'PUBSUB', 'SHARDCHANNELS', 's999*'",
    "'SPUBLISH', 's7', 'x'",
  ];
  const replies = send(s, ...calls.map((call) => recorded(`redis.call(${call})`)));
  t.strictSame(replies, [['c', 1], 2, ['c'], ['s999'], 1]);
  leaving.close();
  handOver(s.cluster, first);
  pass(s.cluster, 500);
  t.strictSame(send(s, publish), [1], 'the next leader corrects the counts');
  agree(t, s);
  second.crash('kill');
  pass(s.cluster, 3000);
  t.strictSame(send(s, publish), [0], 'a dead node has no subscribers');
});

t.test('commands about the node answer as they do outside', async (t) => {
  const s = scene(2);
  for (const line of [
    'LASTSAVE',
    'COMMAND GETKEYS MSET a 1 b 2',
    'COMMAND COUNT',
    'CLUSTER KEYSLOT k',
    'CLUSTER MYID',
    'SLOWLOG LEN',
    'OBJECT HELP',
    'INFO cluster',
  ]) {
    const words = line.split(' ');
    const literal = `redis.call('${words.join("', '")}')`;
    const [outside, ...inside] = send(
      s,
      words,
      recorded(literal),
      recorded('redis.call(unpack(ARGV))', ...words),
      ['EVAL_RO', `return ${literal}`, '0'],
    );
    t.strictSame(inside, [outside, outside, outside], line);
  }
  agree(t, s);
});

t.test('INFO works after a write, in MULTI and in code that was loaded just before', async (t) => {
  const s = scene(3);
  const body =
    "if redis.call('SET', 'k', 1).ok then return redis.call('INFO', 'replication'):match('role:%a+') end";
  const library = `#!lua name=l\nredis.register_function('role', function() ${body} end)`;
  t.equal(send(s, ['SCRIPT', 'LOAD', body], ['EVALSHA', sha1(body), '0'])[1], 'role:master');
  t.equal(send(s, ['FUNCTION', 'LOAD', library], ['FCALL', 'role', '0'])[1], 'role:master');
  t.strictSame(send(s, ['MULTI'], ['FCALL', 'role', '0'], ['EXEC'])[2], ['role:master']);
});

t.test("a script deletes the keys that are idle by the leader's reads", async (t) => {
  const s = scene(4);
  send(s, ['MSET', 'read', '1', 'idle', '1', 'written', '1']);
  pass(s.cluster, 5000);
  send(s, ['GET', 'read']);
  const source = `local gone = {} for _, key in ipairs(redis.call('KEYS', '*')) do
    if redis.call('OBJECT', 'IDLETIME', key) > 3 then redis.call('DEL', key) gone[#gone + 1] = key end
  end return gone`;
  t.strictSame(send(s, ['SET', 'written', '2'], script(source)), ['OK', ['idle']]);
  agree(t, s);
});

t.test('permissions hold for local commands, and nothing blocks', async (t) => {
  const s = scene(5);
  const call = (line: string): unknown =>
    send(
      s,
      script(
        'local r = redis.pcall(unpack(ARGV)) return type(r) == "table" and r.err or r',
        ...line.split(' '),
      ),
    )[0];
  for (const line of [
    'BLPOP x 0',
    'BLMOVE x y LEFT LEFT 0',
    'BZPOPMIN x 0',
    'XREAD BLOCK 0 STREAMS x $',
  ]) {
    t.equal(call(line), null, line);
  }
  t.equal(call('WAIT 1 0'), 0);
  t.equal(
    call('PUBSUB CHANNELS a b'),
    "ERR unknown subcommand or wrong number of arguments for 'CHANNELS'. Try PUBSUB HELP.",
  );
  t.equal(call('CLUSTER RESET'), 'ERR This Redis command is not allowed from script');
  send(s, ['ACL', 'SETUSER', 'u', 'on', '>p', '+eval', '+get'], ['AUTH', 'u', 'p']);
  t.equal(
    call('INFO'),
    "ERR ACL failure in script: User u has no permissions to run the 'info' command",
  );
  t.equal(call('GET k'), 'ERR ACL failure in script: No permissions to access a key');
});

t.test('MEMORY USAGE is the same in a script, also on a node that has restarted', async (t) => {
  const s = scene(6);
  const names = Array.from({ length: 600 }, (_, i) => `f${i}`);
  send(
    s,
    ['HSET', 'shrunken', ...names.flatMap((name) => [name, 'v'])],
    ['HDEL', 'shrunken', ...names.slice(60)],
    ['HSETEX', 'expiring', 'EX', '900', 'FIELDS', '1', 'f', 'v'],
    ['XADD', 'stream', '*', 'f', 'v'],
    ['SETRANGE', 'edited', '5000', 'v'],
  );
  restartFromSnapshot(s.cluster, firstFollower(s));
  for (const key of ['shrunken', 'expiring', 'stream', 'edited']) {
    const usage = recorded("redis.call('MEMORY', 'USAGE', ARGV[1])", key);
    const [outside, inside] = send(s, ['MEMORY', 'USAGE', key], usage);
    t.type(outside, 'number');
    t.equal(inside, outside, key);
  }
  agree(t, s);
});
