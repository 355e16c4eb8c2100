/** Every function of every Lua library, through EVAL and FCALL on a real node and in a real Redis. */
import t from 'tap';
import { RedisServer } from '../commands/redis-server.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { redis8, skipWithoutRedis8 } from '../support/redis-8.ts';
import { CASES, STATEMENTS } from './script-library-cases.ts';

/** `show` tells types apart, and keeps the order of `pairs`. Two C libraries agree on 13 digits. */
const HELPERS = `
local function show(...)
  local all = {}
  for i = 1, select('#', ...) do
    local v = select(i, ...)
    local kind = type(v)
    if v ~= v then v = 'nan'
    elseif kind == 'number' then v = (v % 1 == 0 and '%.17g' or '%.13g'):format(v)
    elseif kind == 'string' then v = ('%q'):format(v)
    elseif kind == 'boolean' then v = tostring(v)
    elseif kind == 'table' then
      local fields = {}
      for key, value in pairs(v) do fields[#fields + 1] = show(key, value) end
      v = '{' .. table.concat(fields, ', ') .. '}'
    else v = kind end
    all[i] = v
  end
  return table.concat(all, ' ')
end
local function each(...) local t = {} for k, v in ... do t[#t + 1] = { k, v } end return t end
local function after(change, t, ...) change(t, ...) return t end
local function json(setting, value) local new = cjson.new() new[setting](value) return new end
local function long_keys() local t = {} for i = 1, 9 do t[i .. ('k'):rep(70)] = i end return t end
`;

const LIST_FUNCTIONS = `
local names = {}
for name, value in pairs(_G) do
  if type(value) == 'function' then names[#names + 1] = name
  elseif type(value) == 'table' and value ~= _G then
    for field, member in pairs(value) do
      if type(member) == 'function' then names[#names + 1] = name .. '.' .. field end
    end
  end
end
return names`;
/** Redis keeps its error handler in a global variable. */
const INTERNAL = '__redis__err__handler';
const ONLY_IN_EVAL = /^redis\.(breakpoint|debug|replicate_commands)$/;
/** Their results tell addresses, sizes or times, or are whole libraries. */
const NOT_SWEPT = /^(collectgarbage|gcinfo|tostring|getmetatable|os\.clock|cjson\.new)$/;

/** Calls a function with all pairs of some awkward values, each also after a string and a list. */
function sweep(name: string): string {
  return `${HELPERS}
  local values = { false, 'x', '12', 0, 2, -1, 2.5, 2^32 + 2, -2^32 - 1, 2^63, 1/0, 'table' }
  local function value(i) if values[i] == 'table' then return { 3, 1, 2 } end return values[i] end
  local results = {}
  local function try(...)
    local cjson = cjson.new()
    math.randomseed(1)
    results[#results + 1] = show(...) .. ': ' .. show(pcall(${name}, ...))
  end
  try()
  for a = 0, #values do
    try(value(a))
    for b = 0, #values do
      try(value(a), value(b))
      try('x12', value(a), value(b))
      try({ 3, 1, 2 }, value(a), value(b))
    end
  end
  return results`;
}

type Way = (server: RedisServer, body: string) => Promise<unknown>;

const byEval: Way = (server, body) => server.call('EVAL', body, '0');
const byFcall: Way = async (server, body) => {
  const code = `#!lua name=cases\nredis.register_function('f', function() ${body} end)`;
  const loaded = await server.call('FUNCTION', 'LOAD', 'REPLACE', code);
  if (loaded !== 'cases') throw new Error(`${JSON.stringify(loaded)} for ${body}`);
  return server.call('FCALL', 'f', '0');
};

async function functionsOf(server: RedisServer, run: Way): Promise<string[]> {
  const names = (await run(server, LIST_FUNCTIONS)) as string[];
  const known = names.filter((name) => name !== INTERNAL);
  return [...new Set(known.map((name) => name.replace(/^server\./, 'redis.')))].sort();
}

t.test('the libraries of Lua are those of Redis', { skip: skipWithoutRedis8() }, async (t) => {
  const redis = await RedisServer.start(redis8());
  t.teardown(() => redis.stop());
  const cluster = await RealCluster.start(1);
  t.teardown(() => cluster.stop());
  const balsa = await RedisServer.to(cluster.ports[0] ?? 0);
  t.teardown(() => balsa.stop());

  for (const [way, run] of Object.entries({ EVAL: byEval, FCALL: byFcall })) {
    const names = Object.keys(CASES).filter((name) => way === 'EVAL' || !ONLY_IN_EVAL.test(name));
    t.strictSame(await functionsOf(redis, run), names.sort(), `${way}: all of Redis have cases`);
    t.strictSame(await functionsOf(balsa, run), names, `${way}: all of balsa have cases`);
    for (const name of names) {
      const calls = (CASES[name] ?? []).map((one) => `show(pcall(function() return ${one} end))`);
      const body = `${HELPERS} return { ${calls.join(', ').replaceAll('@', name)} }`;
      const expected = await run(redis, body);
      t.ok(Array.isArray(expected) && expected.length > 0, `${way} ${name}: the cases run`);
      t.strictSame(await run(balsa, body), expected, `${way} ${name}`);
    }
    for (const body of STATEMENTS) {
      t.strictSame(await run(balsa, body), await run(redis, body), `${way} ${body}`);
    }
  }

  for (const name of Object.keys(CASES).filter((one) => !NOT_SWEPT.test(one))) {
    const expected = (await byEval(redis, sweep(name))) as string[];
    const found = (await byEval(balsa, sweep(name))) as string[];
    const differences = expected.flatMap((line, i) => (line === found[i] ? [] : [line, found[i]]));
    t.strictSame(differences.slice(0, 6), [], `${name} with awkward arguments`);
  }
});
