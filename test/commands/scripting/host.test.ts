import t from 'tap';
import { Runner } from './runner.ts';

const LIMIT = 5_000_000_000;
/** The loops start this close to the limit, which keeps them short. */
const LEFT = LIMIT / 1000;

/** A body, and the least and most rounds of an endless loop, in thousands. */
const LOOPS: readonly (readonly [string, number, number])[] = [
  ["redis.call('PING')", 3000, 6000],
  ["redis.pcall('NOSUCH')", 1500, 4000],
  ["redis.log(redis.LOG_DEBUG, 'x')", 3000, 20_000],
  ["redis.call('PUBLISH', 'c', 'x')", 2000, 4000],
  ["redis.call('INCR', 'n')", 2500, 4000],
  ["redis.call('ZRANK', 'z', 100)", 300, 600],
  ["redis.call('ZRANGE', 'z', 0, -1)", 60, 200],
];

for (const [body, least, most] of LOOPS) {
  t.test(`a loop of ${body} ends at the limit, past pcall`, async (t) => {
    const runner = new Runner(2);
    runner.call('EVAL', "for i = 1, 100 do redis.call('ZADD', 'z', i, i) end", '0');
    runner.spentBefore = LIMIT - LEFT;
    const source = `pcall(function() for i = 1, ARGV[1] do ${body} end end) return 1`;
    t.equal(runner.call('EVAL', source, '0', String(least)), 1);
    t.strictSame(runner.call('EVAL', source, '0', String(most)), {
      error: `ERR the script would take too long: more than ${LIMIT} steps of work`,
    });
  });
}

t.test('the same entry draws other numbers in another cluster', async (t) => {
  const draw = (seed: number): unknown =>
    new Runner(2, seed).call('EVAL', 'return math.random(1e9)', '0');
  t.equal(draw(1), draw(1));
  t.not(draw(1), draw(2));
});

t.test('EVAL_RO refuses a script that declares writes', async (t) => {
  t.strictSame(new Runner(2).call('EVAL_RO', '#!lua\nreturn 1', '0'), {
    error: 'ERR Can not execute a script with write flag using *_ro command.',
  });
});
