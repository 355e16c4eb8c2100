/** Scripts at level 1 see and pay what they did in balsa 0.1. */
import t from 'tap';
import { Runner } from '../scripting/runner.ts';

const NOT_ALLOWED = { error: 'ERR This Redis command is not allowed from script' };
/** Command, reply and steps, recorded from that release. */
const RECORDED: readonly (readonly [string, unknown, number])[] = [
  ['MSET b 1 a 2', 'OK', 6101],
  ['ZADD z 1 y 2 x', 2, 6905],
  ['SCAN 0 COUNT 1', ['0', ['a', 'b', 'z']], 4440],
  ['SCAN 7', ['0', []], 2330],
  ['ZSCAN z 0 MATCH x NOSCORES', ['0', ['x', '2', 'y', '1']], 4550],
  ['TIME', ['1700000000', '123000'], 2325],
  ['TIME', ['1700000000', '123000'], 2325],
  ['PING a b', 'a', 1935],
  ['PUBLISH c x', 0, 4493],
  ['OBJECT IDLETIME a', 0, 4508],
  ['BLPOP q 0', NOT_ALLOWED, 1935],
  ['WAIT 0 0', NOT_ALLOWED, 1935],
  ['INFO', NOT_ALLOWED, 1925],
  ['PUBSUB NUMPAT', NOT_ALLOWED, 1930],
];

t.test('commands answer and are charged as recorded', async (t) => {
  const runner = new Runner(1);
  for (const [line, reply, steps] of RECORDED) {
    const got = runner.call('EVAL', 'return redis.pcall(unpack(ARGV))', '0', ...line.split(' '));
    t.strictSame([got, runner.steps], [reply, steps], line);
  }
});

t.test('a script that has written is still refused memory', async (t) => {
  const runner = new Runner(1);
  runner.call('RPUSH', 'a', 'job');
  runner.call('raft.sparing', 'EVAL', "redis.call('RPUSH', 'b', redis.call('LPOP', 'a'))", '0');
  t.equal(runner.call('EXISTS', 'a', 'b'), 0);
});
