import t from 'tap';
import { Prng } from '../../src/base/prng.ts';
import { RedisServer, skipWithoutRedis } from '../commands/redis-server.ts';
import { luaReply } from './run-lua.ts';

function program(call: string): string {
  return `local ok, e = pcall(function() return ${call} end) return tostring(e)`;
}

function run(source: string): string {
  return String(luaReply(source));
}

const CASES: readonly (readonly [string, string])[] = [
  ['bit.tobit(2^31)', '-2147483648'],
  ['bit.tobit(0.5)', '0'],
  ['bit.tobit(1.5)', '2'],
  ['bit.tobit(0/0)', '0'],
  ['bit.tobit(1/0)', '0'],
  ['bit.tobit(1e18)', '1733216256'],
  ['bit.tobit(1e300)', '-2013235812'],
  ['bit.tohex(255)', '000000ff'],
  ['bit.tohex(255, 0)', ''],
  ['bit.tohex(-1, -4)', 'FFFF'],
  ['bit.tohex(171, -2^31)', '000000AB'],
  ['bit.bnot("0 ")', '-1'],
  ['bit.bor(1, "0x10", 4)', '21'],
  ['bit.rshift(-1, 0)', '-1'],
  ['bit.rol(1, 33)', '2'],
  ['bit.bswap(1)', '16777216'],
  ['bit.band()', "user_script:1: bad argument #1 to 'band' (number expected, got no value)"],
  [
    'bit.band(1, {}, "x")',
    "user_script:1: bad argument #3 to 'band' (number expected, got string)",
  ],
  ['bit.lshift(1)', "user_script:1: bad argument #2 to 'lshift' (number expected, got no value)"],
  ['bit.tohex(1, nil)', "user_script:1: bad argument #2 to 'tohex' (number expected, got nil)"],
];

const FUNCTIONS = ['tobit', 'bnot', 'bswap', 'band', 'bor', 'bxor', 'lshift', 'rshift', 'arshift'];
const MORE_FUNCTIONS = ['rol', 'ror', 'tohex'];
const ODD = [
  ...['0', '-1', '2^31', '-2^31', '2^32', '2^53+1', '-2^60', '1/0', '0/0', '0.5', '-0.5', '2.5'],
  ...["'0x0'", "'0e5'", "'0e'", "'0x'", "'0x.0'", "'0\\0x'", "'.'", "''", "' -0 '", "'0 x'"],
  ...["'nan'", "'1e-999'", "'0x0p1'", "'0x0p'", 'nil', 'true', '{}', 'pcall', "'x'", "'-7'"],
];

function randomCall(prng: Prng): string {
  const names = [...FUNCTIONS, ...MORE_FUNCTIONS];
  const values: string[] = [];
  for (let i = prng.below(4); i >= 0; i--) {
    const odd = ODD[prng.below(ODD.length)] as string;
    values.push(prng.chance(0.3) ? odd : String((prng.uint32() | 0) / (1 << prng.below(31))));
  }
  return `bit.${names[prng.below(names.length)]}(${values.join(', ')})`;
}

t.test('bits are computed as by BitOp', (t) => {
  for (const [call, expected] of CASES) t.equal(run(program(call)), expected, call);
  t.end();
});

t.test('bits are computed as in Redis', { skip: skipWithoutRedis() }, async (t) => {
  const redis = await RedisServer.start();
  t.teardown(() => redis.stop());
  const calls = CASES.map(([call]) => call);
  const prng = new Prng(3, 1);
  for (let i = 0; i < 3000; i++) calls.push(randomCall(prng));
  const replies = await redis.batch(calls.map((call) => ['EVAL', program(call), '0']));
  const results = calls.map((call) => run(program(call)));
  const wrong = calls.filter((_, i) => results[i] !== replies[i]);
  for (const call of wrong.slice(0, 10)) {
    t.equal(results[calls.indexOf(call)], replies[calls.indexOf(call)], call);
  }
  t.equal(wrong.length, 0);
});
