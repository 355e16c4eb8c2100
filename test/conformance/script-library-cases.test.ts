/** Every function of every Lua library, through EVAL and FCALL on a real node and in a real Redis. */
import t from 'tap';
import { RedisServer } from '../commands/redis-server.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { redis8, skipWithoutRedis8 } from '../support/redis-8.ts';
import { casesOf, sweep } from './script-library-calls.ts';
import { CASES, STATEMENTS } from './script-library-cases.ts';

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

async function swept(server: RedisServer, name: string): Promise<string[]> {
  const lines = (await byEval(server, sweep(name))) as string[];
  // Without arguments, the `pcall` of Redis calls its own result.
  if (name === 'pcall') return lines.slice(1);
  // Which of two bad arguments is named depends on the C compiler.
  if (!/^math\.(atan2|f?mod|ldexp|pow)$/.test(name)) return lines;
  return lines.map((line) => line.replace(/bad argument.*/, 'bad argument'));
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
      const body = casesOf(name);
      const expected = await run(redis, body);
      t.ok(Array.isArray(expected) && expected.length > 0, `${way} ${name}: the cases run`);
      t.strictSame(await run(balsa, body), expected, `${way} ${name}`);
    }
    for (const body of STATEMENTS) {
      t.strictSame(await run(balsa, body), await run(redis, body), `${way} ${body}`);
    }
  }

  for (const name of Object.keys(CASES).filter((one) => !NOT_SWEPT.test(one))) {
    const expected = await swept(redis, name);
    const found = await swept(balsa, name);
    const differences = expected.flatMap((line, i) => (line === found[i] ? [] : [line, found[i]]));
    t.strictSame(differences.slice(0, 6), [], `${name} with awkward arguments`);
  }
});
