import t from 'tap';
import { sha1 } from '../../src/base/sha1.ts';
import { MeteredMachine } from '../../src/lua/metered-machine.ts';
import { NO_HOST } from '../../src/lua/redis-library.ts';
import { Scripts } from '../../src/lua/scripts.ts';
import { readLuaFile } from '../../src/world/lua-scripts.ts';
import { casesOf } from '../conformance/script-library-calls.ts';
import { CASES } from '../conformance/script-library-cases.ts';
import { luaReply, runLua } from './run-lua.ts';

const LARGE_HEAP = "local t = {} for i = 1, 5e4 do t['k' .. i] = {} end return tostring({})";

t.test('replies and steps depend neither on the cache nor on what is left in memory', async (t) => {
  const machine = new MeteredMachine(readLuaFile('metered.wasm'), sha1);
  const scripts = new Scripts(machine);
  const run = (source: string, isFunction: boolean, litter: number): unknown => {
    machine.lua.writes(4_100_000, 900_000);
    machine.lua.memory.fill(litter, 4_100_000, 5_000_000);
    const seen: unknown[] = [];
    const see = (event: unknown): void => void seen.push(event);
    const script = { source, name: 'f', keys: [], args: [], isFunction };
    return [scripts.run(script, { ...NO_HOST, work: see, log: see }), seen.join()];
  };
  const compare = (source: string, isFunction: boolean): void => {
    const [first, ...later] = [0, 0xa5, 0xff].map((litter) => run(source, isFunction, litter));
    t.strictSame(later, [first, first], source.slice(-60));
  };
  const own = ['return { math.frexp(1/0) }', 'return os.clock() * 1e9', 'return +', LARGE_HEAP];
  for (const body of [...Object.keys(CASES).map(casesOf), ...own]) {
    compare(body, false);
  }
  const library = `local n = 0 redis.log(3, 'loaded')
    redis.register_function('f', function() n = n + 1 return { n, tostring({}) } end)`;
  compare(library, true);
});

t.test('all NaNs look the same and cost the same', async (t) => {
  const source = `local z = tonumber('0')
    local all = { z/z, -(z/z), z/z + -(z/z), math.abs(z/z), tonumber('nan'), math.sqrt(-1),
      (struct.unpack('>d', '\\127\\249abcdef')), cjson.decode('nan') }
    local n = all[ARGV[1] + 0]
    cjson.encode_invalid_numbers(true)
    return { tostring(n), n .. '', ('%f %G %d %x %s'):format(n, n, n, n, n), table.concat({ n }),
      struct.pack('>f', n), cmsgpack.pack(n), cjson.encode(n), bit.tobit(n), redis.call(n),
      select(2, pcall(error, n, 1)) .. '', tostring(({ a = 1, [0.5] = 2 })[n]), math.atan2(n, -1) .. '' }`;
  const run = (which: number): ReturnType<typeof runLua> =>
    runLua(source, { args: [`${which}`], host: { call: (args) => args.string(0) } });
  t.strictSame(run(1).reply, [
    ...['-nan', '-nan', '-nan -NAN -9223372036854775808 8000000000000000 -nan', '-nan'],
    ...['\xff\xc0\0\0', '\xcb\xff\xf8\0\0\0\0\0\0', 'nan', 0, '-nan', '-nan', 'nil', '-nan'],
  ]);
  for (let which = 2; which <= 8; which++) t.strictSame(run(which).reply, run(1).reply);
  const costly = `local n = ({ 0/0, -(0/0) })[redis.call('x')] return tostring(n ^ 3 + math.exp(n))`;
  t.strictSame(
    runLua(costly, { host: { call: () => 1 } }),
    runLua(costly, { host: { call: () => 2 } }),
  );
});

t.test('math.random asks for a seed once, and only if the script sets none', async (t) => {
  let asked = 0;
  const host = { seed: (): number => ++asked };
  const draws = 'return { math.random(1e6), math.random(1e6) }';
  t.strictSame(luaReply(draws, { host }), luaReply(`math.randomseed(1) ${draws}`, { host }));
  t.strictSame(luaReply(draws, { host }), luaReply(`math.randomseed(2) ${draws}`, { host }));
  t.equal(asked, 2);
});

t.test('os.clock shows the steps that were charged', async (t) => {
  t.equal(Math.round(runLua('while os.clock() < 0.01 do end').steps / 1e6), 10);
  t.equal(luaReply('return os.clock()', { host: { steps: () => 3e9 } }), 3);
});

t.test('server is another name for redis', async (t) => {
  t.equal(luaReply('return server == redis'), 1);
  const library = "server.register_function('f', function() return server.LOG_WARNING end)";
  t.equal(luaReply(library, { isFunction: true }), 3);
});

t.test('what Redis does in a twentieth of a second takes a twentieth of the steps', async (t) => {
  const tables = 'local t = {} for i = 1, 40000 do t[i] = { id = i } end';
  for (const body of [
    `${tables} for _, o in ipairs(t) do next(o) end`,
    `${tables} for _, o in pairs(cjson.decode(cjson.encode(t))) do for _ in pairs(o) do end end`,
    `${tables} table.sort(t, function(a, b) return a.id < b.id end)`,
    "local p, t = ('z'):rep(1000), {} for i = 1, 20000 do t[i] = p .. i end",
    "local s = ('x'):rep(1e6) for i = 1, 1000 do s:find('y', 1, true) end",
    "local s = ('a b '):rep(1e5):gsub('%w', '<%0>')",
    `cjson.decode('"' .. ('\\\\u20ac'):rep(5e5) .. '"')`,
    "for i = 1, 2e5 do pcall(error, 'x') end",
  ]) {
    t.equal(luaReply(`${body} return 1`, { maxSteps: 250e6 }), 1, body);
  }
});

t.test('one instruction or call pays for all the work that it hides', async (t) => {
  const setUp = `local s, t = ('x'):rep(1e5), {} local u = s .. 'a'
    for i = 1, 5000 do t[-i] = i end for i = 1, 5000 do t[-i] = nil end`;
  const { steps: before } = runLua(setUp);
  for (const expression of [
    ...['s < u', 's <= u', 's .. u', 's:sub(1)', 'next(t)', 'table.maxn(t)', 'cjson.encode(t)'],
    ...['collectgarbage()', 'loadstring(s)', 'unpack(t, 1, 7000)', 'redis.pcall(s)'],
    ...['redis.log(0, s)', 'redis.status_reply(s)', 'tonumber(s, 36)', 'pcall(error, s, 2)'],
  ]) {
    const { steps } = runLua(`${setUp} for i = 1, 10 do local _ = ${expression} end`);
    t.ok(steps - before > 10 * 5000, expression);
  }
});

t.test('nothing keeps a script alive when its steps are spent', async (t) => {
  for (const body of [
    'while true do pcall(function() while true do end end) end',
    'local function f() while true do xpcall(f, f) end end f()',
    'while true do coroutine.resume(coroutine.create(function() while true do end end)) end',
    'local function f() return f() end f()',
    "while true do string.rep('', 2^31 - 1) end",
    "string.find(('a'):rep(60), ('a?'):rep(60) .. 'b')",
    'table.insert({}, -2^31 + 1, 1)',
    "load(function() return ' ' end)",
    'local t = {} for i = 1, 60 do t = { t, t } end return t',
  ]) {
    t.throws(() => runLua(body, { maxSteps: 2e7 }), { message: 'spent' }, body);
    t.equal(luaReply('return 1'), 1);
  }
});

t.test('what exceeds a limit gets an error', async (t) => {
  t.match(luaReply("return ('a'):rep(1e4):find(('a?'):rep(1e4))"), /pattern too complex/);
  t.match(JSON.stringify(luaReply('local t = {} t[1] = t return t')), /reached lua stack limit/);
  const copies = "local s, t = ('x'):rep(2e6), {} for i = 1, 1e4 do t[i] = s end return t";
  t.match(luaReply(copies), /reply of the script is too large/);
  t.match(luaReply('return 1', { args: ['x'.repeat(2 ** 28)] }), /not enough memory/);
});

t.test('an array can take half of the memory', async (t) => {
  t.equal(luaReply('local t = {} for i = 1, 4.2e6 do t[i] = i end return #t'), 4.2e6);
});
