/** Scans, time and random numbers behave as in Redis, and yet are the same on every node. */
import t from 'tap';
import { pass, scene } from '../scene.ts';
import type { Words } from '../sim-client.ts';
import { agree, firstFollower, restartFromSnapshot, script, send } from './support.ts';

const FILL = "for i = 1, ARGV[1] do redis.call('SET', 'k' .. i, i) end";
const MICROSECONDS = "local t = redis.call('TIME') local now = t[1] * 1e6 + t[2]";

function times(count: number, words: Words): Words[] {
  return Array.from({ length: count }, () => words);
}

t.test('a script deletes 10,000 keys page by page', async (t) => {
  const s = scene(1);
  const source = `local cursor, pages = '0', 0 repeat
    local page = redis.call('SCAN', cursor, 'COUNT', 1000) cursor, pages = page[1], pages + 1
    if #page[2] > 0 then redis.call('UNLINK', unpack(page[2])) end
  until cursor == '0' return pages`;
  t.strictSame(send(s, script(FILL, '10000'), script(source), ['DBSIZE']), [null, 10, 0]);
});

t.test('a script continues from the cursor of a plain SCAN', async (t) => {
  const s = scene(2);
  const [cursor] = send(s, script(FILL, '1000'), ['SCAN', '0'])[1] as [string];
  const [outside, inside] = send(
    s,
    ['SCAN', cursor],
    script("return redis.call('SCAN', ARGV[1])", cursor),
  );
  t.not(cursor, '0');
  t.strictSame(inside, outside);
});

for (const left of [40, 64, 65, 300]) {
  t.test(`tables that shrank to ${left} give the same pages as loaded ones`, async (t) => {
    const s = scene(3);
    const grow = `for i = 1, 700 do local m = 'm' .. i redis.call('SET', m, i)
      redis.call('HSET', 'h', m, i) redis.call('SADD', 's', m) redis.call('ZADD', 'z', i, m) end`;
    const shrink = `for i = 1, ${700 - left} do local m = 'm' .. i redis.call('DEL', m)
      redis.call('HDEL', 'h', m) redis.call('SREM', 's', m) redis.call('ZREM', 'z', m) end`;
    send(s, script(grow), script(shrink));
    restartFromSnapshot(s.cluster, firstFollower(s));
    const record = (scan: string): Words =>
      script(`local cursor, count = '0', 0 repeat
        local page = redis.call(${scan}, cursor, 'MATCH', 'm*', 'COUNT', 3)
        cursor, count = page[1], count + #page[2]
        redis.call('RPUSH', 'pages', cursor, unpack(page[2]))
      until cursor == '0' return count`);
    const scans = ["'SCAN'", "'HSCAN', 'h'", "'SSCAN', 's'", "'ZSCAN', 'z'"];
    t.strictSame(send(s, ...scans.map(record)), [left, 2 * left, left, 2 * left]);
    agree(t, s);
  });
}

t.test('TIME advances from script to script, and stands still within one', async (t) => {
  const s = scene(4);
  const write = script(`${MICROSECONDS} redis.call('RPUSH', 'times', now) return now`);
  const read = ['EVAL_RO', `${MICROSECONDS} return now`, '0'];
  const seen = send(s, ...times(50, write), ...times(5, read), write);
  restartFromSnapshot(s.cluster, firstFollower(s));
  seen.push(...(send(s, ['MULTI'], write, read, write, ['EXEC']).at(-1) as unknown[]));
  t.strictSame(
    seen,
    [...new Set(seen.map(Number))].sort((a, b) => a - b),
  );
  t.strictSame(send(s, script("return redis.call('TIME')[2] - redis.call('TIME')[2]")), [0]);
  agree(t, s);
});

t.test('math.random differs between calls, also within MULTI', async (t) => {
  const draw = script("local n = math.random(1e9) redis.call('RPUSH', 'drawn', n) return n");
  const read = ['EVAL_RO', 'return math.random(1e9)', '0'];
  const s = scene(5);
  const alone = send(s, draw, draw, read, read);
  const together = send(s, ['MULTI'], draw, draw, ['EXEC']).at(-1) as unknown[];
  t.equal(new Set([...alone, ...together]).size, 6);
  agree(t, s);
});

t.test('EVAL_RO sees no expired key, even one that it has not declared', async (t) => {
  const s = scene(7);
  for (let i = 0; i < 10; i++) {
    send(s, ['SET', 'e', '1', 'PX', '20']);
    pass(s.cluster, 25);
    t.strictSame(send(s, ['EVAL_RO', "return redis.call('GET', 'e')", '1', 'other']), [null]);
  }
});
