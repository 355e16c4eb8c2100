import t from 'tap';
import { Prng } from '../../src/base/prng.ts';
import { RedisServer, skipWithoutRedis } from '../commands/redis-server.ts';
import { SEED } from '../support/seed.ts';
import { luaReply } from './run-lua.ts';

const CASES = Number(process.env['CASES'] ?? 4_000);

/** Results as text: strings that are not printable as hex, tables in the order of `pairs`, but
 * for that of tables as keys, which depends on addresses. */
const SHOW = `
local function show(value)
  if value ~= value then return 'nan' end
  if type(value) == 'number' then return string.format('%.17g', value) end
  if type(value) == 'string' then
    if not value:find('[^ -~]') then return '"' .. value .. '"' end
    return (value:gsub('.', function(c) return string.format('%02x', c:byte()) end))
  end
  if type(value) ~= 'table' then return tostring(value) end
  local fields, hasTables = {}, false
  for key, item in pairs(value) do
    fields[#fields + 1] = show(key) .. '=' .. show(item)
    hasTables = hasTables or type(key) == 'table'
  end
  if hasTables then table.sort(fields) end
  return #value .. '{' .. table.concat(fields, ' ') .. '}'
end
local function all(ok, ...)
  local texts = {}
  for i = 1, select('#', ...) do texts[i] = show((select(i, ...))) end
  return (ok and '' or 'error ') .. table.concat(texts, ' ')
end
local pack, unpack_, one, limit =
  cmsgpack.pack, cmsgpack.unpack, cmsgpack.unpack_one, cmsgpack.unpack_limit
local function many(count, last)
  local items = {}
  items[count] = last
  return unpack(items, 1, count)
end
`;

function program(expression: string): string {
  return `${SHOW} return all(pcall(function() return ${expression} end))`;
}

function run(expression: string): string {
  return String(luaReply(program(expression)));
}

/** Compares with the text, and where there is none, only with Redis. */
const TABLE: readonly (readonly [string, string?])[] = [
  ['pack()'],
  ['pack(nil, true, false, tostring)', 'c0c3c2c0'],
  ['pack(0, 127, 128, 255, 256, 65535, 65536)', '007fcc80ccffcd0100cdffffce00010000'],
  ['pack(4294967295, 4294967296)', 'ceffffffffcf0000000100000000'],
  ['pack(-1, -32, -33, -128, -129)', 'ffe0d0dfd080d1ff7f'],
  ['pack(-32768, -32769, -2147483648)', 'd18000d2ffff7fffd280000000'],
  ['pack(-2147483649, -2^63)', 'd3ffffffff7fffffffd38000000000000000'],
  ['pack(2^63, 1/0, -1/0, 0.5)', 'ca5f000000ca7f800000caff800000ca3f000000'],
  ['pack(0.1, 0/0, -0)', 'cb3fb999999999999acbfff800000000000000'],
  ['pack("", "a", "a\\0b")', 'a0a161a3610062'],
  ['pack({}, {1, 2}, {a = 1})', '9092010281a16101'],
  ['pack({1, nil, 3})', '8201010303'],
  ['pack({[2] = 1}, {[1.5] = 1}, {["1"] = 1})', '81020181ca3fc000000181a13101'],
  ['pack({[{1}] = {2}})', '8191019102'],
  ['pack({{{{{{{{{{{{{{{{{1}}}}}}}}}}}}}}}}})', `${'91'.repeat(16)}c0`],
  ...[31, 32, 255, 256, 65535, 65536].map((n) => [`pack(("a"):rep(${n})):sub(1, 6)`] as const),
  ...([15, 16, 65535, 65536].flatMap((n) => [
    [`(function() local a = {} for i = 1, ${n} do a[i] = i end return #unpack_(pack(a)) end)()`],
    [`(function() local a = {} for i = 1, ${n} do a[-i] = i end return #pack(a) end)()`],
  ]) as [string][]),
  ['#pack(many(4000))', '4000'],
  ['#pack(many(4001))'],
  ...([3995, 3996, 3997, 3998, 3999, 4000].flatMap((n) => [
    [`#pack(many(${n}, {1}))`],
    [`#pack(many(${n}, {{a = 1}}))`],
    [`#pack(many(${n}, {a = {a = {}}}))`],
  ]) as [string][]),
  ['unpack_()'],
  ['unpack_({})'],
  ['unpack_(12)', '49 50'],
  ['select("#", unpack_(""))', '0'],
  ['unpack_("\\1\\193")'],
  ['unpack_("\\146\\1")'],
  ['unpack_("\\129\\192\\1")', 'error "table index is nil"'],
  ['unpack_("\\129\\202\\255\\255\\0\\0\\1")', 'error "table index is NaN"'],
  ['unpack_("\\207\\255\\255\\255\\255\\255\\255\\255\\255")', '-1'],
  ['unpack_("\\148\\1\\192\\3\\192")'],
  ['unpack_("\\221\\255\\255\\255\\255\\1")'],
  ['unpack_("\\223\\255\\255\\255\\255\\1")'],
  ['one("\\1\\2\\3")', '1 1'],
  ['one("\\1\\2\\3", 2)', '-1 3'],
  ['one("\\1\\2\\3", 3)', '-1'],
  ['one("\\1\\2\\3", " 0x1 ", {})', '2 2'],
  ...([
    '4',
    '-1',
    '2^31',
    '2^32 + 1',
    '-2^32',
    '0/0',
    '1/0',
    '"x"',
    '""',
    '"0e"',
    '"-0."',
    '{}',
  ].flatMap((offset) => [[`one("\\1\\2", ${offset})`], [`limit("\\1\\2", ${offset}, 1)`]]) as [
    string,
  ][]),
  ['one()'],
  ['limit()'],
  ['limit({}, {}, {})'],
  ['limit("\\1\\2\\3", 0)', '1 2 3'],
  ['limit("\\1\\2\\3", 2)', '2 1 2'],
  ['limit("\\1\\2\\3", 0, 1)', '1'],
  ['limit("\\1\\192\\192", 9)', '-1 1 nil nil'],
  ...(['unpack_(%)', 'unpack_(%, 1)', 'one(%)', 'limit(%, 2)'].flatMap((call) =>
    [3997, 3998, 3999, 4000, 7996, 7997, 7998, 7999, 8000].flatMap((n) => [
      [`type((${call.replace('%', `("\\145"):rep(${n}) .. "\\1"`)}))`],
      [`type((${call.replace('%', `("\\145"):rep(${n})`)}))`],
      [`type((${call.replace('%', `("\\129\\1"):rep(${n}) .. "\\1"`)}))`],
      [`type((${call.replace('%', `("\\129"):rep(${n})`)}))`],
    ]),
  ) as [string][]),
  ...([7997, 7998, 7999, 8000].flatMap((n) => [
    [`#{unpack_(("\\1"):rep(${n}))}`],
    [`#{unpack_(("\\1"):rep(${n}), 1)}`],
    [`#{limit(("\\1"):rep(9000), ${n})}`],
  ]) as [string][]),
];

t.test('values are packed and unpacked', (t) => {
  for (const [expression, expected] of TABLE) {
    if (expected !== undefined) t.equal(run(expression), expected, expression);
  }
  t.end();
});

t.test('so does Redis', { skip: skipWithoutRedis() }, async (t) => {
  t.comment(`seed ${SEED}`);
  const redis = await RedisServer.start();
  t.teardown(() => redis.stop());
  const random = new Prng(SEED, 7);
  const expressions = TABLE.map(([expression]) => expression);
  for (let i = 0; i < CASES; i++) {
    expressions.push(random.chance(0.5) ? packing(random) : unpacking(random));
  }
  const theirs = await redis.batch(expressions.map((text) => ['EVAL', program(text), '0']));
  let different = 0;
  for (const [i, expression] of expressions.entries()) {
    const ours = run(expression);
    if (ours === theirs[i]) continue;
    t.equal(ours, theirs[i], `seed ${SEED}: ${expression}`);
    if (++different === 10) break;
  }
  t.equal(different, 0, `${expressions.length} programs return the same`);
});

const LIMITS = [0, 5, 7, 8, 15, 16, 31, 32, 52, 53, 62, 63, 64, 127, 128, 1000];

function number(random: Prng): string {
  const power = `2^${LIMITS[random.below(LIMITS.length)]}`;
  const near = `${random.chance(0.5) ? '-' : ''}${power} + ${random.below(5) - 2}`;
  return random.chance(0.7) ? near : `(${near}) / ${1 + random.below(9)}`;
}

function text(random: Prng, most: number): string {
  return `("${random.chance(0.5) ? 'a' : 'b\\0'}"):rep(${random.below(most)})`;
}

function value(random: Prng, depth: number): string {
  const kind = random.below(depth > 0 ? 8 : 4);
  if (kind === 0) return ['nil', 'true', 'false'][random.below(3)] as string;
  if (kind === 1) return text(random, 40);
  if (kind < 4) return number(random);
  const items = Array.from({ length: random.below(random.chance(0.2) ? 20 : 5) }, (_, i) => {
    const item = value(random, depth - 1);
    if (kind < 6) return item;
    // Redis has another order where keys have 32 bytes or more, and that of tables is by address.
    const key = [i + 1, number(random), text(random, 16), 'true'][random.below(4)];
    // A key that had nil is found again or not, depending on when Lua has collected garbage.
    return `[${key}] = ${item === 'nil' ? 'false' : item}`;
  });
  return `{${items.join(', ')}}`;
}

function packing(random: Prng): string {
  const packed = `pack(${value(random, 3)}, ${value(random, 3)})`;
  return random.chance(0.5) ? packed : `unpack_(${packed})`;
}

/** Bytes that are MessagePack more often than chance. */
function unpacking(random: Prng): string {
  const bytes: number[] = [];
  const length = 1 + random.below(30);
  while (bytes.length < length) {
    const kind = random.below(6);
    if (kind === 0) bytes.push(0x80 + random.below(0x24));
    else if (kind === 1) bytes.push(0xc0 + random.below(0x20));
    else if (kind === 2) bytes.push(random.below(256));
    else if (kind === 3) bytes.push(0xd9 + random.below(7), 0, random.below(4));
    else bytes.push(random.below(4));
  }
  const text = bytes.map((byte) => `\\${String(byte).padStart(3, '0')}`).join('');
  if (random.chance(0.5)) return `unpack_("${text}")`;
  if (random.chance(0.5)) return `one("${text}", ${random.below(length + 2)})`;
  return `limit("${text}", ${random.below(5)}, ${random.below(3)})`;
}
