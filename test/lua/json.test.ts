import t from 'tap';
import { Prng } from '../../src/base/prng.ts';
import { RedisServer, skipWithoutRedis } from '../commands/redis-server.ts';
import { SEED } from '../support/seed.ts';
import { luaReply } from './run-lua.ts';

const CASES = Number(process.env['CASES'] ?? 4_000);

/**
 * Settings last for one script here, but for ever in Redis, except for those of a new library. `show`
 * tells all about a value: the order of `pairs` and what `#` says depend on how a table was made.
 */
const PRELUDE = `
if not cjson.null then cjson.null = cjson.decode('null') end
local cjson = cjson.new()
local encode, decode = cjson.encode, cjson.decode
local function nest(count, key)
  local value = {}
  for _ = 2, count do value = { [key] = value } end
  return value
end
local function show(value)
  if value == cjson.null then return 'null' end
  if value ~= value then return 'nan' end
  if type(value) == 'number' then return string.format('%.17g', value) end
  if type(value) ~= 'table' then return type(value) .. ' ' .. tostring(value) end
  local fields = {}
  for key, item in pairs(value) do fields[#fields + 1] = show(key) .. '=' .. show(item) end
  return #value .. '{' .. table.concat(fields, ' ') .. '}'
end
`;

/** The text that the program returns, or its error. */
function program(body: string): string {
  return `${PRELUDE}
    local ok, result = pcall(function() ${body} end)
    return (ok and '' or 'error ') .. tostring(result)`;
}

function run(body: string): string {
  return String(luaReply(program(body)));
}

/** Any bytes as a text of Lua. */
function quoted(text: string): string {
  return `'${text.replace(/[^ -&(-[\]-~]/g, (c) => `\\${String(c.charCodeAt(0)).padStart(3, '0')}`)}'`;
}

const SHOWN = '0{string a=3{1=1 2=-2500 3=null} string b=0{}}';

/** A program, and what comes out, without the line in errors. */
const TABLE: readonly (readonly [body: string, expected: string])[] = [
  ['return encode({})', '{}'],
  ['return encode({1, "a", true, cjson.null, {x = 1.5}})', '[1,"a",true,null,{"x":1.5}]'],
  ['return encode({1, nil, 3})', '[1,null,3]'],
  ['return encode({[11] = 1})', 'error Cannot serialise table: excessively sparse array'],
  ['cjson.encode_sparse_array(true) return encode({[11] = 1})', '{"11":1}'],
  ['return encode({[2^31] = 1})', '{"2147483648":1}'],
  [
    'return encode({[true] = 1})',
    'error Cannot serialise boolean: table key must be a number or string',
  ],
  ['return encode(pcall)', 'error Cannot serialise function: type not supported'],
  ['return encode(0/0)', 'error Cannot serialise number: must not be NaN or Inf'],
  ['cjson.encode_invalid_numbers("null") return encode({1/0})', '[null]'],
  ['return encode({0.1, 1/3, 1e14, 1e-5, -0})', '[0.1,0.33333333333333,1e+14,1e-05,-0]'],
  ['return encode({1234567890123.25, 2^53})', '[1234567890123.2,9.007199254741e+15]'],
  ['cjson.encode_number_precision(1) return encode({2.5, 3.5, 15})', '[2,4,2e+01]'],
  [String.raw`return encode('/"\\\0\n\127\200')`, '"\\/\\"\\\\\\u0000\\n\\u007f\xc8"'],
  ['return #encode(nest(1000, 1))', '2000'],
  ['encode(nest(1001, 1))', 'error Cannot serialise, excessive nesting (1001)'],
  [
    'cjson.encode_max_depth(1e6) encode(nest(9000, 1))',
    'error Cannot serialise, excessive nesting (7998)',
  ],
  [
    'cjson.encode_max_depth(1e6) encode(nest(9000, "a"))',
    'error Cannot serialise, excessive nesting (4000)',
  ],
  ['return encode()', "error bad argument #1 to 'encode' (expected 1 argument)"],
  ['return #encode(("x"):rep(200000))', '200002'],
  [String.raw`return #encode(('\1'):rep(200000))`, '1200002'],
  ['return show(decode([[ {"a":[1,-2.5e3,null],"b":{}} ]]))', SHOWN],
  ['return show(decode("[0x10,-inf,nan,007,5.,0x1.8p3]"))', '6{1=16 2=-inf 3=nan 4=7 5=5 6=12}'],
  [
    'cjson.decode_invalid_numbers(false) decode("[007]")',
    'error Expected value but found invalid number at character 2',
  ],
  ['decode("[1,]")', 'error Expected value but found T_ARR_END at character 4'],
  ['decode("{1:2}")', 'error Expected object key string but found T_NUMBER at character 2'],
  [String.raw`decode('1\0')`, 'error JSON parser does not support UTF-16 or UTF-32'],
  [
    'decode(("["):rep(1001))',
    'error Found too many nested data structures (1001) at character 1001',
  ],
  [
    'cjson.decode_max_depth(1e6) decode(("["):rep(9000))',
    'error Found too many nested data structures (7999) at character 7999',
  ],
  [String.raw`return decode([["\u20ac\ud83d\ude00"]])`, '\xe2\x82\xac\xf0\x9f\x98\x80'],
  [
    String.raw`decode([["\ud83d"]])`,
    'error Expected value but found invalid unicode escape code at character 2',
  ],
  ['decode({})', "error bad argument #1 to 'decode' (string expected, got table)"],
  ['return decode(encode(cjson.null)) == cjson.null', 'true'],
  ['return type(cjson.null)', 'userdata'],
  ['return cjson._NAME .. cjson._VERSION', 'cjson2.1.0'],
];

const SETTERS: readonly string[] = [
  ...['encode_sparse_array', 'encode_max_depth', 'encode_keep_buffer', 'encode_number_precision'],
  ...['encode_invalid_numbers', 'decode_max_depth', 'decode_invalid_numbers'],
];
const SETTINGS: readonly string[] = [
  ...['', 'nil', '0', '3', '-1', '1.9', '14', '15', '2^31', '2^32+5', '1e300', '"0x10"', '" 0"'],
  ...['true', 'false', '"on"', '"off"', '"null"', '"x"', '{}', 'cjson.null', '1/0', '"off\\0"'],
  ...[
    'true, 3',
    'true, 0, 4',
    'true, -1',
    'true, 3, "x"',
    'false, "0"',
    'nil, nil, 5',
    '1, 2, 3, 4',
  ],
];
const KEYS: readonly string[] = [
  ...['1', '2', '3', '4', '5', '7', '12', '0', '-1', '1.5', '2^31', '2^40', '1e20', '1/0', 'true'],
  ...['"a"', '"b"', '"1"', '"\\0/"', '"a longer key"', '"id"', '"x"'],
];
const PIECES: readonly string[] = [
  ...[
    '[',
    ']',
    '{',
    '}',
    ',',
    ':',
    '"',
    '\\',
    '\0',
    ' ',
    '\n',
    '\t',
    '\v',
    '-',
    '+',
    '.',
    '0',
    'x',
  ],
  ...['null', 'true', 'false', 'nul', 'inf', '-Infinity', 'nan', 'NaN(1)', '0x', '0x1F', '0x.8p1'],
  ...[
    '1e5',
    '1e',
    'E+2',
    '1e999',
    '12345678901234567890',
    '0.1',
    '-0',
    '00',
    '"a"',
    '"a":',
    '"b":1',
  ],
  ...[
    '\\u00e9',
    '\\ud800',
    '\\udc00',
    '\\uD83D\\uDE00',
    '\\u12',
    '\\n',
    '\\/',
    '\\q',
    '\xff',
    '[]',
  ],
];

function pick(prng: Prng, from: readonly string[]): string {
  return from[prng.below(from.length)] as string;
}

function randomNumber(prng: Prng): string {
  const kind = prng.below(4);
  if (kind === 0) return String(prng.below(10 ** prng.below(16)));
  // Often half way between two numbers of few digits.
  if (kind === 1)
    return String((prng.below(2 ** 50) / 2 ** prng.below(50)) * (prng.chance(0.5) ? 1 : -1));
  return String(
    (prng.float() - 0.5) * 10 ** (prng.below(kind === 2 ? 20 : 600) - (kind === 2 ? 5 : 300)),
  );
}

/** A value as Lua has it in its programs. */
function randomValue(prng: Prng, depth: number): string {
  const kind = prng.below(depth > 0 ? 9 : 5);
  if (kind < 2) return randomNumber(prng);
  if (kind === 2) return quoted(randomText(prng, 4));
  if (kind === 3) return pick(prng, ['true', 'false', 'cjson.null', '""']);
  if (kind === 4) return prng.chance(0.1) ? pick(prng, ['pcall', '0/0', '1/0', '-1/0']) : '5';
  const length = prng.below(6);
  if (kind < 7) {
    return `{${Array.from({ length }, () => randomValue(prng, depth - 1)).join(', ')}}`;
  }
  const keys = prng.chance(0.5) ? KEYS : KEYS.slice(0, 7);
  return `{${Array.from({ length }, () => `[${pick(prng, keys)}] = ${randomValue(prng, depth - 1)}`)}}`;
}

function randomText(prng: Prng, pieces: number): string {
  return Array.from({ length: prng.below(pieces) }, () => pick(prng, PIECES)).join('');
}

/** Mostly valid JSON. */
function randomJson(prng: Prng, depth: number): string {
  const length = prng.below(7);
  const space = prng.chance(0.1) ? ' ' : '';
  if (prng.chance(0.02)) return randomText(prng, 4);
  const kind = prng.below(depth > 0 ? 6 : 3);
  if (kind === 0) return randomNumber(prng);
  if (kind === 1) return `"${pick(prng, ['', 'abc', 'd\\n\\u20ac', '\\ud83d\\ude00', '\xe9'])}"`;
  if (kind === 2) return pick(prng, ['null', 'true', 'false', '0', '17']);
  if (kind === 3) {
    return `[${Array.from({ length }, () => randomJson(prng, depth - 1)).join(`${space},`)}]`;
  }
  const field = (): string =>
    `"${prng.below(12)}${pick(prng, ['', 'a'])}":${randomJson(prng, depth - 1)}`;
  return `{${Array.from({ length }, field).join(`,${space}`)}}`;
}

function randomProgram(prng: Prng): string {
  const settings = prng.chance(0.3) ? `cjson.${pick(prng, SETTERS)}(${pick(prng, SETTINGS)}) ` : '';
  if (prng.chance(0.5)) return `${settings}return encode(${randomValue(prng, 3)})`;
  const text = quoted(prng.chance(0.4) ? randomText(prng, 9) : randomJson(prng, 4));
  // Holes show how large Lua has made the table.
  const holes = 'if type(value) == "table" then value[3], value[#value] = nil, nil end';
  return `${settings}local value = decode(${text})
    local all = show(value) ${holes} return all .. show(value)`;
}

t.test('JSON is read and written as by lua-cjson', (t) => {
  for (const [body, expected] of TABLE) {
    t.equal(run(body)?.replace(/user_script:\d+: /, ''), expected, body);
  }
  t.end();
});

t.test('JSON costs work before it is done', (t) => {
  for (const body of ['decode(("1"):rep(1e6))', 'encode(("1"):rep(1e6))', 'encode({[1e6] = 1})']) {
    const settings = 'cjson.encode_sparse_array(false, 0)';
    t.throws(
      () => luaReply(program(`${settings} ${body}`), { maxSteps: 1e6 }),
      { message: 'spent' },
      body,
    );
  }
  t.end();
});

t.test('JSON is read and written as in Redis', { skip: skipWithoutRedis() }, async (t) => {
  t.comment(`seed ${SEED}`);
  const redis = await RedisServer.start();
  t.teardown(() => redis.stop());
  const prng = new Prng(SEED, 7);
  const bodies = TABLE.map(([body]) => body);
  for (const setter of SETTERS) {
    for (const setting of SETTINGS) {
      bodies.push(`local a, b, c = cjson.${setter}(${setting}) return show({a, b, c})`);
    }
  }
  for (let i = 0; i < CASES; i++) bodies.push(randomProgram(prng));
  const theirs = await redis.batch(bodies.map((body) => ['EVAL', program(body), '0']));
  let differences = 0;
  for (const [i, body] of bodies.entries()) {
    const ours = run(body);
    if (ours !== theirs[i] && differences++ < 10) t.equal(ours, theirs[i], body);
  }
  t.equal(differences, 0, `${bodies.length} programs return the same`);
});
