/** Scripts that store all they can observe. Members that restart from different snapshots must agree. */
import type { Prng } from '../../../../src/base/prng.ts';
import { sha1 } from '../../../../src/base/sha1.ts';
import { SimClient } from '../../sim-client.ts';
import { Connection } from '../connection.ts';
import type { Feature } from '../feature.ts';
import { isAboveFirstLevel, keepsAllKeys } from '../settings.ts';
import { SCRIPTS } from './family-scripts.ts';
import { repeat } from './pace.ts';

/** Its scripts scan and change all keys of their database. */
const DATABASE = '6';

/** More than the script cache holds. */
const DISTINCT_SCRIPTS = 2000;

/** Folds values into a field that is never overwritten, so that one difference stays in the digest. */
const KEEP = `local function keep(name, ...)
  local before = redis.call('hget', 'results', name) or ''
  redis.call('hset', 'results', name, redis.sha1hex(before .. cmsgpack.pack(...)))
end
`;

/** Each stores what it sees of state that a node rebuilds when it restarts or gets a snapshot. */
const OBSERVERS: readonly string[] = [
  // The cursors live on between scripts, while the tables grow and shrink.
  `local page = redis.call('scan', redis.call('hget', 'cursors', 'keys') or 0, 'count', 7)
   redis.call('hset', 'cursors', 'keys', page[1])
   keep('scan', page)`,
  `for key, scan in pairs({ hash = 'hscan', set = 'sscan', zset = 'zscan' }) do
     local page = redis.call(scan, key, redis.call('hget', 'cursors', key) or 0, 'count', 20)
     redis.call('hset', 'cursors', key, page[1])
     keep(scan, page)
   end`,
  `local cursor = '0'
   repeat
     local page = redis.call('scan', cursor, 'match', 'key:*' .. math.random(9), 'count', 25)
     if #page[2] > 0 then keep('deleted', page, redis.call('del', unpack(page[2]))) end
     cursor = page[1]
   until cursor == '0'`,
  `local first = redis.call('time')
   for i = 1, 30000 do end
   keep('time', first, redis.call('time'), os.clock(), collectgarbage('count'))`,
  `keep('random', math.random(), math.random(1000000), redis.call('srandmember', 'set', 3))`,
  `math.randomseed(math.random(1000)) keep('seeded', math.random())`,
  `for _, key in pairs({ 'hash', 'set', 'zset', 'list', 'stream', 'text' }) do
     keep('memory', redis.call('memory', 'usage', key), redis.call('object', 'encoding', key))
   end`,
  `keep('idle', redis.call('object', 'idletime', 'key:1'), redis.call('object', 'idletime', 'text'))`,
  `keep('subscribers', redis.call('publish', 'news', 'x'), redis.call('pubsub', 'numsub', 'news'))`,
  `keep('node', redis.call('info'), redis.call('lastsave'), redis.call('blpop', 'list', 0))`,
];

const GROW = `for i = 1, math.random(120) do
    local name, value = math.random(400), ('v'):rep(math.random(70))
    redis.call('set', 'key:' .. name, i)
    redis.call('hset', 'hash', name, value)
    redis.call('sadd', 'set', 'm' .. name)
    redis.call('zadd', 'zset', i, name)
    redis.call('rpush', 'list', value)
    redis.call('xadd', 'stream', '*', 'f', value)
    redis.call('append', 'text', value)
  end
  redis.call('pexpire', 'key:' .. math.random(400), math.random(200))
  redis.call('hpexpire', 'hash', math.random(200), 'fields', 1, math.random(400))`;

const SHRINK = `for name = math.random(50), 400 do
    redis.call('del', 'key:' .. name)
    redis.call('hdel', 'hash', name)
  end
  redis.call('spop', 'set', 250)
  redis.call('zpopmin', 'zset', 250)
  redis.call('ltrim', 'list', -30, -1)
  redis.call('xtrim', 'stream', 'maxlen', '~', 30)`;

const BODIES: readonly string[] = [...OBSERVERS, GROW, GROW, SHRINK];

const LIBRARY = `#!lua name=run\n${KEEP}${BODIES.map(
  (body, i) => `redis.register_function('f${i}', function() ${body} end)`,
).join('\n')}`;

function step(random: Prng): string[][] {
  const number = random.below(BODIES.length);
  const source = `if ARGV[1] then return end ${KEEP}${BODIES[number]}`;
  const distinct = (): string =>
    `return redis.call('incrby', 'cached', ${random.below(DISTINCT_SCRIPTS)})`;
  switch (random.below(8)) {
    case 0:
      return [['EVAL', SCRIPTS[random.below(SCRIPTS.length)] ?? '', '0']];
    case 1:
      return Array.from({ length: 20 }, () => ['EVAL', distinct(), '0']);
    case 2:
      return Array.from({ length: 5 }, () => ['EVALSHA', sha1(distinct()), '0']);
    case 3:
      // Reads warm the caches of one node only.
      return [
        ['EVAL_RO', source, '0', 'dry'],
        ['STRLEN', 'text'],
        ['SSCAN', 'set', '0'],
        ['MEMORY', 'USAGE', 'hash'],
      ];
    case 4:
      return [['FCALL', `f${number}`, '0']];
    default:
      return [['EVAL', source, '0']];
  }
}

export const scripts: Feature = {
  name: 'scripts',
  chance: 0.2,
  fits: (draft) =>
    draft.shape.groups.length === 1 && isAboveFirstLevel(draft) && keepsAllKeys(draft),
  async run(run, random) {
    const greeting = (): string[][] => [['SELECT', DATABASE]];
    const connection = new Connection(run, random, { greeting, client: 'scripts' });
    await connection.call('FUNCTION', 'LOAD', 'REPLACE', LIBRARY);
    // Each node has another number of subscribers.
    for (const node of run.fleet.nodes.slice(1, 3)) {
      const greeting = [
        ['AUTH', node.settings['requirepass'] ?? ''],
        ['HELLO', '3'],
        ['SUBSCRIBE', 'news'],
      ];
      new SimClient({ world: run.clientMachine.world, addresses: [node.address], greeting });
    }
    await repeat(run, random, 150, () => connection.send(step(random)));
  },
};
