import t from 'tap';
import { isConfined } from '../../../src/commands/cross-group/confined.ts';
import { wholeTable } from '../../../src/commands/whole-table.ts';

const table = wholeTable();

t.test('scripts that spell out their declared keys are confined', async (t) => {
  for (const source of [
    'return 1',
    "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end",
    'local key = KEYS[1] -- the counter\nlocal n = redis.call("INCR", key)\nreturn {n, #KEYS}',
    "redis.call('publish', 'news', 1) return redis.status_reply(redis.call('time')[1])",
  ])
    t.ok(isConfined(table, source), source);
});

t.test('all others may use any key', async (t) => {
  for (const source of [
    "redis.call('get', KEYS[1] .. ':x')",
    "redis.call('get', ARGV[1])",
    "redis.call('get', 5)",
    "redis.call('del', KEYS[1], 'x')",
    "redis.call('sort', KEYS[1], 'by', 'w*')",
    "redis.call('get' .. 'del', 'x')",
    "redis.call('keys', KEYS[1])",
    "redis.call('object', 'encoding', 'x')",
    'redis.call(unpack(ARGV))',
    "local rcall = redis.call rcall('get', 'x')",
    "local r = server r.call('get', 'x')",
    "pcall(redis.call, 'get', 'x')",
    "KEYS[1] = 'x' redis.call('get', KEYS[1])",
    "KEYS[1], y = 'x', 1 redis.call('get', KEYS[1])",
    "table.insert(KEYS, 'x') redis.call('get', KEYS[1])",
    "local key = KEYS[1]\n .. ':x' redis.call('get', key)",
    "local key = KEYS[2] or 'x' redis.call('get', key)",
    "local key = KEYS[1] key = 'x' redis.call('get', key)",
    "local key = KEYS[1] for _, key in ipairs(ARGV) do redis.call('get', key) end",
    "local key = KEYS[1] local function f(key) redis.call('get', key) end",
  ])
    t.notOk(isConfined(table, source), source);
});
