import t from 'tap';
import { Prng } from '../../src/base/prng.ts';
import { RedisServer, skipWithoutRedis } from '../commands/redis-server.ts';
import { luaReply } from './run-lua.ts';

function run(source: string): string {
  return String(luaReply(source));
}

/** What some calls give one after the other. */
function program(calls: readonly string[]): string {
  const shown = calls.map((call) => {
    return `all[#all + 1] = show(pcall(function() return ${call} end))`;
  });
  return `local all = {}
local function show(_, x) return type(x) == 'number' and ('%.17g'):format(x) or tostring(x) end
${shown.join('\n')}
return table.concat(all, ' ')`;
}

t.test('every script begins with the numbers of a new Redis', (t) => {
  const first = program(['math.random()', 'math.random()']);
  const expected = '0.39646477363839039 0.84048536971234034';
  t.equal(run(first), expected);
  t.equal(run(first), expected);
  t.equal(run(program(['math.randomseed(0)', 'math.random()'])), 'nil 0.1708280361121651');
  t.end();
});

const VALUES = [
  ...[
    '0',
    '1',
    '6',
    '-5',
    '2^31-1',
    '-2^31',
    '2^31',
    '2^32+9',
    '1e300',
    '0/0',
    '1/0',
    '2.9',
    '-1.9',
  ],
  ...["'10'", "'x'", 'nil', '{}', '1000', '7'],
];

function randomCall(prng: Prng): string {
  const values: string[] = [];
  const seeds = prng.chance(0.1);
  for (let i = seeds ? 1 : prng.below(4); i > 0; i--) {
    values.push(VALUES[prng.below(VALUES.length)] as string);
  }
  return `math.${seeds ? 'randomseed' : 'random'}(${values.join(', ')})`;
}

t.test('chance is as in Redis', { skip: skipWithoutRedis() }, async (t) => {
  const redis = await RedisServer.start();
  t.teardown(() => redis.stop());
  const prng = new Prng(4, 1);
  // Redis goes on where the last script has stopped.
  const first = program(['math.random()', 'math.random(10)', 'math.random(5, 7)']);
  t.equal(run(first), await redis.call('EVAL', first, '0'));
  for (let i = 0; i < 200; i++) {
    const calls = [`math.randomseed(${prng.uint32() | 0})`];
    for (let j = 0; j < 20; j++) calls.push(randomCall(prng));
    const source = program(calls);
    t.equal(run(source), await redis.call('EVAL', source, '0'), calls.join('; '));
  }
});
