import t from 'tap';
import { FIFTH_LEVEL, FOURTH_LEVEL } from '../../../src/base/feature-level.ts';
import { Harness } from '../harness.ts';
import { Runner } from '../scripting/runner.ts';

const WRONG_TYPE = {
  error: 'WRONGTYPE Operation against a key holding the wrong kind of value',
};
const SYNTAX = { error: 'ERR syntax error' };
const BAD_DIGEST = { error: 'ERR The digest must be exactly 16 hexadecimal characters' };

t.test('DIGEST shows the XXH3 hash of a string', async (t) => {
  const h = new Harness();
  h.call('SET', 'k', 'Hello world');
  h.call('SET', 'n', '12');
  h.call('SET', 'text', '1');
  h.call('APPEND', 'text', '2');
  t.equal(h.call('DIGEST', 'k'), 'b6acb9d84a38ff74');
  t.equal(h.call('DIGEST', 'n'), h.call('DIGEST', 'text'), 'numbers hash as their text');
  t.equal(h.call('DIGEST', 'none'), null);
  h.call('RPUSH', 'l', 'a');
  t.same(h.call('DIGEST', 'l'), WRONG_TYPE);
});

t.test('DELEX deletes a key if its value is the one given, or is not', async (t) => {
  const h = new Harness();
  h.call('SET', 'k', 'v');
  t.equal(h.call('DELEX', 'k', 'IFEQ', 'V'), 0);
  t.equal(h.call('DELEX', 'k', 'IFNE', 'v'), 0);
  t.equal(h.call('DELEX', 'k', 'ifeq', 'v'), 1);
  t.equal(h.call('EXISTS', 'k'), 0);
  t.equal(h.call('DELEX', 'k', 'IFNE', 'x'), 0, 'nothing to delete');
  h.call('SET', 'k', 'v');
  t.equal(h.call('DELEX', 'k', 'IFNE', 'x'), 1);
});

t.test('DELEX compares digests in either case of letters', async (t) => {
  const h = new Harness();
  h.call('SET', 'k', 'Hello world');
  t.equal(h.call('DELEX', 'k', 'IFDNE', 'b6acb9d84a38ff74'), 0);
  t.equal(h.call('DELEX', 'k', 'IFDEQ', 'b6acb9d84a38ff75'), 0);
  t.equal(h.call('DELEX', 'k', 'IFDEQ', 'B6ACB9D84A38FF74'), 1);
  h.call('SET', 'k', 'v');
  t.same(h.call('DELEX', 'k', 'IFDEQ', 'b6acb9'), BAD_DIGEST);
  t.same(h.call('DELEX', 'k', 'IFDEQ', 'b6acb9d84a38ffxx'), BAD_DIGEST);
});

t.test('DELEX without a condition deletes any type, with one only strings', async (t) => {
  const h = new Harness();
  h.call('RPUSH', 'l', 'a');
  t.same(h.call('DELEX', 'l', 'IFEQ', 'a'), {
    error: 'ERR Key should be of string type if conditions are specified',
  });
  t.equal(h.call('DELEX', 'l'), 1);
  t.equal(h.call('DELEX', 'l'), 0);
  t.same(h.call('DELEX', 'l', 'NX', 'a'), SYNTAX);
  t.same(h.call('DELEX', 'l', 'IFEQ'), {
    error: "ERR wrong number of arguments for 'delex' command",
  });
});

t.test('SET compares the value or its digest first', async (t) => {
  const h = new Harness();
  t.equal(h.call('SET', 'k', 'a', 'IFEQ', 'x'), null);
  t.equal(h.call('EXISTS', 'k'), 0);
  t.equal(h.call('SET', 'k', 'a', 'IFNE', 'x'), 'OK', 'a missing key differs');
  t.equal(h.call('SET', 'k', 'b', 'IFEQ', 'a', 'EX', '10'), 'OK');
  t.equal(h.call('TTL', 'k'), 10);
  t.equal(h.call('SET', 'k', 'c', 'GET', 'IFNE', 'b'), 'b');
  t.equal(h.call('GET', 'k'), 'b');
  const digest = String(h.call('DIGEST', 'k'));
  t.equal(h.call('SET', 'k', 'c', 'IFDNE', digest), null);
  t.equal(h.call('SET', 'k', 'c', 'IFDEQ', digest, 'GET'), 'b');
  t.equal(h.call('GET', 'k'), 'c');
});

t.test('SET takes one condition, for strings', async (t) => {
  const h = new Harness();
  t.same(h.call('SET', 'k', 'a', 'NX', 'IFEQ', 'x'), SYNTAX);
  t.same(h.call('SET', 'k', 'a', 'IFEQ', 'x', 'XX'), SYNTAX);
  t.same(h.call('SET', 'k', 'a', 'IFEQ', 'x', 'IFEQ', 'x'), SYNTAX);
  t.same(h.call('SET', 'k', 'a', 'IFEQ'), SYNTAX);
  h.call('RPUSH', 'l', 'a');
  t.same(h.call('SET', 'l', 'a', 'IFNE', 'x'), WRONG_TYPE);
});

t.test('SET compares long values byte by byte', async (t) => {
  const h = new Harness();
  const long = 'x'.repeat(20_000);
  h.call('SET', 'k', long);
  t.equal(h.call('SET', 'k', 'a', 'IFEQ', `${long.slice(1)}y`), null);
  t.equal(h.call('SET', 'k', 'a', 'IFEQ', long), 'OK');
});

t.test('a malformed digest matters only for a string, from level 5 on', async (t) => {
  const script = "return redis.pcall('DELEX', 'k', 'IFDEQ', 'digest')";
  const refusal = { error: /exactly 16 hexadecimal/ };
  t.match(new Runner(FOURTH_LEVEL).call('EVAL', script, '0'), refusal);
  const runner = new Runner(FIFTH_LEVEL);
  t.equal(runner.call('EVAL', script, '0'), 0);
  runner.call('SET', 'k', 'v');
  t.match(runner.call('EVAL', script, '0'), refusal);
});
