import t from 'tap';
import { Prng } from '../../src/base/prng.ts';
import { RedisServer, skipWithoutRedis } from '../commands/redis-server.ts';
import { SEED } from '../support/seed.ts';
import { luaReply } from './run-lua.ts';

const CASES = Number(process.env['CASES'] ?? 4_000);

/** Results as text; strings that are not printable as hex. */
const SHOW = `
local function all(ok, ...)
  local texts = {}
  for i = 1, select('#', ...) do
    local value = select(i, ...)
    if value ~= value then value = 'nan'
    elseif type(value) == 'number' then value = string.format('%.17g', value)
    elseif type(value) == 'string' and value:find('[^ -~]') then
      value = value:gsub('.', function(c) return string.format('%02x', c:byte()) end)
    end
    texts[i] = tostring(value)
  end
  return (ok and '' or 'error ') .. table.concat(texts, ' ')
end
local pack, unpack_, size = struct.pack, struct.unpack, struct.size
`;

function program(expression: string): string {
  return `${SHOW} return all(pcall(function() return ${expression} end))`;
}

function run(expression: string): string {
  return String(luaReply(program(expression)));
}

const NUMBERS = [
  ...['0', '-1', '1.9', '-1.9', '255', '65537', '2^31', '-2^31', '2^32 + 5', '-2^40 - 3'],
  ...['2^53', '2^63', '-2^63', '2^64 - 2048', '2^64', '1e30', '-1e30', '1/0', '-1/0', '0/0'],
  ...['0.1', '1e-300', '"7"', '" -0x0 "', '"0."', '"0x"', '""', '"x"', 'nil', 'true', '{}'],
];
const INTEGERS = [
  'b',
  'B',
  'h',
  'H',
  'i',
  'I',
  'l',
  'L',
  'T',
  'i3',
  'I7',
  'i9',
  'I13',
  'i32',
  'i0',
];
const FORMATS = [
  ...['', ' ', 'z', '9', '?', '\\200', 'b5', 'b\\0b', 's', 's5', 'x', 'xx', 'c', 'c0', 'c2', 'c9'],
  ...['<', '>', '!', '!3', '!0', '!1', '!16', '!!', 'i33', 'i99999999999', 'c2147483647'],
  ...['c2147483648', '!2147483648', 'c2147483640c2147483640', '!bhilLTfd', '!bi3bi7bi12d', '!bxf'],
  ...['!4 b >l <c3 h', 'bc0', 'c1c0', 'Bc0c0', 'dc0', 'ss', 'sx'],
];

/** Compares with the text, and where there is none, only with Redis. */
const TABLE: readonly (readonly [string, string?])[] = [
  ['pack("bhil", 1, 2, 3, 4)', '010200030000000400000000000000'],
  ['pack(">!bhil", 1, 2, 3, 4)', '01000002000000030000000000000004'],
  ['pack("f>f", 0.1, 0/0)', 'cdcccc3dffc00000'],
  ['pack("d", 0.1)', '9a9999999999b93f'],
  ['pack(">i16", -2)', '0000000000000000fffffffffffffffe'],
  ['pack("c2c0s", "abc", "de", "f\\0")', '61626465660000'],
  ['unpack_(">HbB", "\\1\\2\\255\\255")', '258 -1 255 5'],
  ['unpack_("L", ("\\255"):rep(8))', '1.8446744073709552e+19 9'],
  ['unpack_("Bc0s", "\\2abcd\\0")', 'ab cd 7'],
  ['size("!bi")', '8'],
  ['pack()'],
  ['pack({})'],
  ['unpack_()'],
  ['unpack_("b")'],
  ['unpack_({}, "b")'],
  ['unpack_("b", {})'],
  ['size()'],
  ...INTEGERS.concat('f', 'd').flatMap((format) => [
    ...NUMBERS.map((number) => [`pack("${format}", ${number})`] as const),
    ...NUMBERS.map((number) => [`pack(">${format}", ${number}, 1)`] as const),
    [`unpack_("${format}", ("\\129\\2\\3\\4\\5\\6\\7\\8"):rep(4))`] as const,
    [`unpack_(">${format}", ("\\129\\2\\3\\4\\5\\6\\7\\136"):rep(4))`] as const,
    [`unpack_("${format}", "")`] as const,
  ]),
  ...FORMATS.flatMap((format) => [
    [`size("${format}")`] as const,
    [`pack("${format}", 1, 2, 3, 4, 5, 6, 7, 8)`] as const,
    [`pack("${format}", "abc", "")`] as const,
    [`pack("${format}")`] as const,
    [`unpack_("${format}", ("\\2ab1\\0"):rep(20))`] as const,
    [`unpack_("${format}", "1ab")`] as const,
    [`unpack_("${format}", "ab", 3)`] as const,
  ]),
  ...NUMBERS.flatMap((number) => [
    [`unpack_("", "abc", ${number})`] as const,
    [`unpack_("b", "abc", ${number})`] as const,
    [`unpack_("dc0", pack("d", ${number}) .. "abc")`] as const,
  ]),
  ...[7995, 7996, 7997, 7998].flatMap((count) => [
    [`#{unpack_(("b"):rep(${count}), ("a"):rep(9000))}`] as const,
    [`#{unpack_(("b"):rep(${count}) .. "<", ("a"):rep(9000), 1)}`] as const,
  ]),
];

t.test('numbers and strings are packed and unpacked', (t) => {
  for (const [expression, expected] of TABLE) {
    if (expected !== undefined) t.equal(run(expression), expected, expression);
  }
  t.end();
});

t.test('so does Redis', { skip: skipWithoutRedis() }, async (t) => {
  t.comment(`seed ${SEED}`);
  const redis = await RedisServer.start();
  t.teardown(() => redis.stop());
  const random = new Prng(SEED, 8);
  const expressions = TABLE.map(([expression]) => expression);
  for (let i = 0; i < CASES; i++) expressions.push(anyCall(random));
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

function anyCall(random: Prng): string {
  const pick = (from: readonly string[]): string => from[random.below(from.length)] as string;
  const options = Array.from({ length: 1 + random.below(6) }, () => {
    const kind = random.below(8);
    if (kind < 4) return pick(INTEGERS);
    return kind < 7 ? pick(['f', 'd', 'x', 'c3', 's', '<', '>', '!', '!4', ' ']) : pick(FORMATS);
  });
  const format = options.join('');
  if (random.chance(0.1)) return `size("${format}")`;
  if (random.chance(0.5)) {
    const values = options.map(() => (random.chance(0.1) ? pick(NUMBERS) : random.below(1e6)));
    return `pack("${format}", ${values.join(', ')})`;
  }
  const bytes = Array.from({ length: random.below(80) }, () => {
    return `\\${String(random.chance(0.5) ? random.below(4) : random.below(256)).padStart(3, '0')}`;
  });
  return `unpack_("${format}", "${bytes.join('')}", ${1 + random.below(3)})`;
}
