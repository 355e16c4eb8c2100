import { Prng } from '../../../src/base/prng.ts';
import { sha1 } from '../../../src/base/sha1.ts';
import type { Words } from '../../conformance/generator.ts';
import { randomSequence } from '../../conformance/sequence.ts';
import { lines, times } from './dataset.ts';

function script(source: string, ...args: readonly string[]): Words {
  return ['EVAL', source, '0', ...args];
}

/** Stores the value of a Lua expression, or its error, under the expression's text. */
function stored(expression: string): Words {
  const result = `cmsgpack.pack({ pcall(function() return ${expression} end) })`;
  return script(`redis.call('HSET', 'results', ARGV[1], ${result})`, expression);
}

const EXPRESSIONS: readonly string[] = [
  'math.random(1000000), math.random()',
  'math.random(1000001)',
  'math.randomseed(7), math.random(1000)',
  "redis.call('TIME'), redis.call('TIME')",
  "redis.call('SCAN', 0, 'COUNT', 3)",
  "redis.call('SCAN', 5)",
  "#redis.call('HSCAN', 'hash:large', 0)[2], #redis.call('SSCAN', 'set:large', 0)[2]",
  "#redis.call('ZSCAN', 'zset:large', 0)[2]",
  "redis.call('RANDOMKEY'), redis.call('SRANDMEMBER', 'set:large', 3)",
  "tonumber('ffffffffff', 16), tonumber('zzzzzzzz', 36)",
  "string.format('%d %x %5.2f', 2^40, 2^40, 1/3), bit.tohex(2^40 + 1)",
  "tostring({}), tostring(pairs), collectgarbage('count')",
  "cjson.encode({ a = 1, b = {}, c = 1/3 }), struct.pack('>l', 2^40)",
  "redis.error_reply('boom'), redis.REDIS_VERSION",
  "redis.call('INCRBY', 'zero', -tonumber('0'))",
  'type(os.clock())',
  '(function() cjson.extra = 1 return cjson.extra end)()',
  "redis.call('PUBLISH', 'news', 'x')",
  "redis.call('PUBSUB', 'NUMSUB', 'news')",
  "redis.call('BLPOP', 'list:small', 0)",
  "type(redis.call('INFO', 'server'))",
  "redis.call('COMMAND', 'GETKEYS', 'GET', 'k')",
  "redis.call('MEMORY', 'USAGE', 'hash:large'), redis.call('OBJECT', 'IDLETIME', 'medium')",
  "redis.call('GETRANGE', 'medium', 0, -100000)",
];

/** More than the script cache holds. The first is used again and again. */
const CACHED: readonly string[] = times(
  510,
  (i) => `return redis.call('INCRBY', 'cached', ${i + 1})`,
);

const CACHE_EVICTION: readonly Words[] = [
  ...CACHED.flatMap((source, i) => [
    script(source),
    ...(i % 50 === 5 ? [['EVALSHA', sha1(CACHED[0] ?? ''), '0']] : []),
  ]),
  script('return +'),
];

const AT_MAXMEMORY: readonly Words[] = [
  ['RPUSH', 'oom:jobs', 'a', 'b', 'c'],
  ['CONFIG', 'SET', 'maxmemory', '1'],
  script("return redis.call('RPUSH', 'oom:active', redis.call('LPOP', 'oom:jobs'))"),
  script("#!lua\nredis.call('DEL', 'key:10') redis.call('SET', 'oom:shebang', 1)"),
  script("#!lua flags=allow-oom\nredis.call('SET', 'oom:allowed', 1)"),
  ['CONFIG', 'SET', 'maxmemory', '0'],
];

/** Each counts how far it came, which shows what its work was charged. */
const OVER_BUDGET: readonly Words[] = [
  script(`local t = {} for i = 1, 40000 do t[i] = { id = i } end
    for _, o in ipairs(t) do next(o) redis.call('INCR', 'budget:steps') end`),
  script(`local keys = {} for i = 1, 200 do keys[i] = 'key:5' end
    for i = 1, 5000 do
      redis.call('MGET', unpack(keys)) redis.call('HGETALL', 'hash:small')
      redis.call('SUNIONSTORE', 'budget:set', 'set:small') redis.call('INCR', 'budget:bytes')
    end`),
  ['MULTI'],
  ...times(700, () => [
    ['EXISTS', ...times(1000, () => 'k')],
    ['INCR', 'budget:multi'],
  ]).flat(),
  ['EXEC'],
];

/** What Redis 8.8 answers to DUMP of an empty HyperLogLog. */
const REDIS_8_DUMP = Buffer.from(
  '001248594c4c0100000000000000000000807fff0e003ab5b44913b595fa',
  'hex',
).toString('latin1');

const ENCODINGS: readonly Words[] = [
  ['RESTORE', 'restored:plain', '0', REDIS_8_DUMP],
  script("redis.call('RESTORE', 'restored:script', 0, ARGV[1])", REDIS_8_DUMP),
  ['MULTI'],
  ['RESTORE', 'restored:multi', '0', REDIS_8_DUMP],
  ['INCR', 'restored:attempts'],
  ['EXEC'],
  ['CONFIG', 'SET', 'hll-sparse-max-bytes', '30'],
  ['PFADD', 'hll:limited', ...times(100, String)],
  stored("redis.call('PFCOUNT', 'hll:limited'), redis.call('GET', 'hll:limited')"),
];

const AS_A_USER: readonly Words[] = [
  ...lines(`
    ACL SETUSER limited on >secret ~results +@all -del
    AUTH limited secret`),
  stored(
    "redis.pcall('GET', 'ttl'), redis.pcall('DEL', 'results'), redis.pcall('PUBLISH', 'c', 1)",
  ),
  ['RESET'],
];

/** From level 2 on, `os.clock` counts the steps that a script and its commands were charged. */
const RECORD_REPLY = `redis.call('SELECT', 9)
  local reply = cmsgpack.pack(redis.pcall(unpack(ARGV)))
  local _, charge = pcall(function() return os.clock() end)
  if #reply > 120 then reply = redis.sha1hex(reply) end
  redis.call('SELECT', 0)
  redis.call('RPUSH', 'replies', table.concat(ARGV, ' '):sub(1, 30) .. ' -> ' .. reply, charge)`;
const LEAVES_DATABASE = /^(eval|multi|select|flushall|swapdb|move|copy)$/;

/** Random commands of every family, with their replies and charges. No key stays: TTLs would age. */
function randomReplies(more: readonly Words[]): Words[] {
  const options = { steps: 80, has: (name: string) => !LEAVES_DATABASE.test(name) };
  const commands = times(25, (i) => [...randomSequence(new Prng(1, i), options), ['FLUSHDB']]);
  return [
    ['SCRIPT', 'LOAD', RECORD_REPLY],
    ...[...commands.flat(), ...more].map((words) => ['EVALSHA', sha1(RECORD_REPLY), '0', ...words]),
  ];
}

/** Entries whose result depends on the feature level. Some fail: the replay must fail at the same point. */
export function sensitiveEntries(recorded: readonly Words[] = []): Words[] {
  return [
    ...CACHE_EVICTION,
    script(`redis.call('SET', 'pairs:before', 1)
      for name in pairs({ after = 1 }) do redis.call('SET', 'pairs:' .. name, 1) end`),
    ...EXPRESSIONS.map(stored),
    ...AT_MAXMEMORY,
    ...OVER_BUDGET,
    ...ENCODINGS,
    ...AS_A_USER,
    ...randomReplies(recorded),
  ];
}
