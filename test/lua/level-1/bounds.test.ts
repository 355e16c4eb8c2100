import t from 'tap';
import { RedisServer, skipWithoutRedis } from '../../commands/redis-server.ts';
import { luaReply } from '../run-lua.ts';

const MANY = 'local t = {} for i = 1, 1000 do t[i] = i * 7919 % 1000 end ';

/** What both levels answer. */
function run(source: string): string {
  const [first, newest] = [luaReply(source, { level: 1 }), luaReply(source)];
  return String(first === newest ? first : `level 1: ${first}, now: ${newest}`);
}

function program(body: string): string {
  return `local ok, e = pcall(function() ${body} end) return tostring(e)`;
}

const BODIES: readonly string[] = [
  ...[`return ('abc'):sub(2)`, `return ('abc'):sub(-2, -2)`, `return ('abc'):sub(1, 2^40)`],
  ...[`return ('abc'):sub(1, math.huge)`, `return ('abc'):sub(-2^50)`, `return ('abc'):sub(0/0)`],
  ...[`return ('abc'):sub()`, `return ('abc'):sub({})`, `return string.sub()`],
  ...[`return ('abc'):sub('2', '3')`, `return (12):sub(1)`, `return string.sub(1234, 2)`],
  ...[`return ('ab'):rep(3)`, `return ('ab'):rep(-1)`, `return ('ab'):rep(2^32 + 3)`],
  ...[`return ('ab'):rep(2^31)`, `return ('ab'):rep(2.9)`, `return ('ab'):rep('x')`],
  ...[`return ('ab'):rep()`, `return string.rep({}, 2)`, `return ('ab'):rep('2')`],
  ...[`return ('aB'):upper()`, `return ('aB'):lower()`, `return ('aB'):reverse()`],
  ...[`return ('%5d|%s'):format(3, 'x')`, `return ('%d'):format('x')`, `return string.char(65)`],
  ...[`return string.char(256)`, `return string.byte('a')`, `return string.byte({})`],
  ...['local t = {1, 2} table.insert(t, 1, 3) return table.concat(t, ",")'],
  ...['local t = {1, 2} table.insert(t, 3) return table.concat(t, ",")'],
  ...['table.insert({}, 1, 2, 3)', 'table.insert({})', 'table.insert(1, 2)', 'table.remove()'],
  ...['local t = {1, 2} return table.remove(t, 1) .. t[1]', 'return table.remove({}, 1)'],
  ...['return table.concat({1, {}, 2})', 'return table.concat({1, 2}, "-", 2)', 'table.concat(1)'],
  ...[`${MANY} table.sort(t) return table.concat(t, ' ')`],
  ...[`${MANY} table.sort(t, nil) return table.concat(t, ' ')`],
  ...[`${MANY} table.sort(t, function(a, b) return a > b end) return table.concat(t, ' ')`],
  ...[`${MANY} t[500] = 'x' table.sort(t)`, `${MANY} t[500] = {} table.sort(t)`],
  ...[`${MANY} table.sort(t, 1)`, 'table.sort({ 1, "x" })', 'table.sort()', 'table.sort({}, 1)'],
  ...[`${MANY} table.sort(t, function() return true end)`],
  ...['return select("#", unpack({}, 1, 7000))', 'unpack({}, 1, 1e7)', 'unpack()', 'unpack(1)'],
  ...['return tonumber("0x10")', 'return tonumber("z", 36)', 'tonumber()', 'tonumber("1", 99)'],
  ...['return loadstring("return 5")()', 'loadstring()', 'return select(2, loadstring("x"))'],
  ...['return collectgarbage()', 'return type(collectgarbage("count"))', 'collectgarbage("x")'],
];

t.test(
  'functions that pay for their work do what they did',
  { skip: skipWithoutRedis() },
  async (t) => {
    const redis = await RedisServer.start();
    t.teardown(() => redis.stop());
    const replies = await redis.batch(BODIES.map((body) => ['EVAL', program(body), '0']));
    BODIES.forEach((body, i) => {
      t.equal(run(program(body)), replies[i], body);
    });
  },
);

t.test('they end when nothing is left to pay with', (t) => {
  const costly = [
    `local s = ('a'):rep(1e6) while true do s:upper() end`,
    `while true do (''):rep(1e9) end`,
    `table.insert({}, -1e9, 1)`,
    `${MANY} while true do table.sort(t) end`,
    `while true do collectgarbage() end`,
  ];
  for (const body of costly) {
    t.throws(
      () => luaReply(program(body), { level: 1, maxSteps: 1e8 }),
      { message: 'spent' },
      body,
    );
  }
  t.end();
});
