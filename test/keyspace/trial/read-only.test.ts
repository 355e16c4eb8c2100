import { isDeepStrictEqual } from 'node:util';
import t from 'tap';
import { asUnixMs } from '../../../src/base/ids.ts';
import { Prng } from '../../../src/base/prng.ts';
import { Budget } from '../../../src/budget/budget.ts';
import { arityError, CommandTable } from '../../../src/commands/command-table.ts';
import { dataCommands } from '../../../src/commands/data-commands.ts';
import { mayBeTried } from '../../../src/commands/trial/rules.ts';
import { digest } from '../../../src/keyspace/digest.ts';
import { NEEDS_ENTRY } from '../../../src/keyspace/trial/trial.ts';
import { Args } from '../../../src/resp/args.ts';
import { isError, WaitReply } from '../../../src/resp/reply.ts';
import { Harness, plain } from '../../commands/harness.ts';
import { SEED } from '../../support/seed.ts';
import { WORKLOADS, workload } from '../workloads.ts';

const table = new CommandTable(dataCommands);
const ROUNDS = Number(process.env.ROUNDS ?? 1);

/** Returns the reply of a trial, or undefined if the command needs an entry. */
function tryOut(h, words, { now = h.now, isLastResort = false } = {}) {
  const args = Args.of(words);
  const command = table.resolve(args);
  if (isError(command) || command.kind !== 'write' || arityError(command, args)) return undefined;
  const request = command.parse(args);
  if (isError(request) || !mayBeTried(command)) return undefined;
  const { keyspace } = h;
  const random = () => new Prng(1, 2);
  const db = keyspace.database(0);
  const context = { keyspace, db, now, random, budget: new Budget(), isAnswered: true };
  try {
    const reply = keyspace.inTrial({ time: now, isLastResort }, () =>
      command.run(context, request),
    );
    return reply instanceof WaitReply ? undefined : plain(reply);
  } catch (error) {
    if (error !== NEEDS_ENTRY) throw error;
    return undefined;
  }
}

function stateOf({ keyspace }) {
  const { checksum, dirty, bytes, interests } = keyspace;
  const { revision } = keyspace.database(0);
  return [digest(keyspace), checksum.value, dirty, bytes, revision, interests.isMuted].join(' ');
}

t.test('a trial changes nothing, and one that completes has the reply of the entry', async (t) => {
  const problems = [];
  let completed = 0;
  for (let round = 0; round < ROUNDS * (WORKLOADS + 8); round++) {
    const random = new Prng(SEED, round);
    const kind = round % (WORKLOADS + 8) < WORKLOADS ? round % (WORKLOADS + 8) : WORKLOADS - 1;
    const h = new Harness();
    // Most commands change nothing when they are repeated.
    for (const words of workload(kind, random, 150).flatMap((one) => [one, one])) {
      // A consumer's time of last contact is exact only to a tenth of a second.
      h.pass(100);
      const before = stateOf(h);
      const tried = tryOut(h, words);
      if (stateOf(h) !== before)
        problems.push(`the trial of ${words.slice(0, 6)} has changed data`);
      const data = digest(h.keyspace);
      const reply = h.reply(...words);
      if (tried === undefined) continue;
      completed++;
      if (!isDeepStrictEqual(tried, plain(reply)))
        problems.push(`${words.slice(0, 6)} gave ${tried}, and as an entry ${plain(reply)}`);
      if (digest(h.keyspace) !== data) problems.push(`the entry of ${words.slice(0, 6)} writes`);
    }
  }
  t.same(problems.slice(0, 5), []);
  t.ok(completed > 500, `${completed} trials have completed`);
});

const members = (count) => Array.from({ length: count }, (_, i) => `m${i}`);
const pairs = (count) => members(count).flatMap((member, i) => [`${i}`, member]);

function filled(size) {
  const h = new Harness();
  h.call('SET', 'string', 'x'.repeat(size * 100));
  h.call('HSET', 'hash', ...pairs(size));
  h.call('SADD', 'set', ...members(size));
  h.call('ZADD', 'zset', ...pairs(size));
  h.call('RPUSH', 'list', ...members(size));
  h.call('PFADD', 'hll', ...members(size));
  h.call('BF.ADD', 'bloom', 'a');
  h.call('JSON.SET', 'json', '$', JSON.stringify({ a: members(size) }));
  for (let i = 1; i <= size; i++) h.call('XADD', 'stream', `${i}-0`, 'f', 'v');
  h.call('XGROUP', 'CREATE', 'stream', 'g', '$');
  h.call('XGROUP', 'CREATECONSUMER', 'stream', 'g', 'c');
  return h;
}

const UNCHANGING =
  `SET string y NX EX 30|SET absent y XX|SET string y IFEQ z|SETNX string y|MSETNX string y
  |GETDEL absent|GETEX string|GETEX string PERSIST|DELEX string IFEQ z|INCR hash|APPEND hash x|DEL absent
  |UNLINK absent|EXPIRE absent 5|EXPIRE string 5 XX|PERSIST string|RENAMENX string hash|COPY string hash
  |RENAME absent other|SORT list ALPHA LIMIT 0 1|BITFIELD string GET u8 0|HSETNX hash 0 y|HDEL hash absent
  |HEXPIRE hash 5 FIELDS 1 absent|HPERSIST hash FIELDS 1 0|HGETDEL hash FIELDS 1 absent|HGETEX hash FIELDS 1 0
  |HSETEX hash FNX FIELDS 1 0 y|SADD set m1|SREM set absent|SPOP absent|SMOVE set other absent
  |ZADD zset NX 5 m1|ZADD zset 1 m1|ZADD zset XX 1 absent|ZADD zset GT 0 m1|ZREM zset absent|ZPOPMIN absent
  |ZMPOP 1 absent MIN|ZREMRANGEBYSCORE zset -9 -1|ZREMRANGEBYRANK zset 9000 9001|LPOP absent|RPOP absent 2
  |LPUSHX absent a|LMOVE absent list LEFT LEFT|RPOPLPUSH absent list|LMPOP 1 absent LEFT|LREM list 0 absent
  |LINSERT list BEFORE absent a|LTRIM absent 0 1|PFADD hll m1|BF.ADD bloom a|JSON.SET json $ 1 NX
  |JSON.DEL json $.absent|XACK stream g 1-0|XDEL stream 9000-0|XTRIM stream MAXLEN 9000|XTRIM stream MINID 1
  |XTRIM stream MAXLEN ~ 9000|XADD absent NOMKSTREAM * f v|XADD stream 1-0 f v|XGROUP CREATE stream g $
  |XGROUP CREATECONSUMER stream g c|XREADGROUP GROUP g c STREAMS stream >|XREADGROUP GROUP g c STREAMS stream 0
  |XAUTOCLAIM stream g c 1000 0|XCLAIM stream g c 1000 1-0|GEORADIUS absent 0 0 1 km`
    .split('|')
    .map((line) => line.trim().split(' '));

t.test(
  'conditional writes and polls complete their trials, on small and large values',
  async (t) => {
    for (const size of [3, 2000]) {
      const h = filled(size);
      const data = digest(h.keyspace);
      const tried = UNCHANGING.map((words) => [words.join(' '), tryOut(h, words)]);
      t.strictSame(
        tried,
        UNCHANGING.map((words) => [words.join(' '), h.call(...words)]),
      );
      t.equal(digest(h.keyspace), data);
    }
  },
);

t.test('a key that has expired by the time of the trial needs an entry', async (t) => {
  const h = new Harness();
  h.call('SET', 'lock', 'a', 'PX', '100');
  h.call('HSET', 'hash', 'f', 'v');
  h.call('HPEXPIRE', 'hash', '100', 'FIELDS', '1', 'f');
  const results = (after) =>
    [
      ['SET', 'lock', 'b', 'NX'],
      ['HSETNX', 'hash', 'f', 'w'],
    ].map((words) => tryOut(h, words, { now: asUnixMs(h.now + after) }));
  t.strictSame(results(99), [null, 0]);
  t.strictSame(results(100), [undefined, undefined]);
});

t.test(
  'a consumer that polls in vain is seen again every 100 ms, if the log has room',
  async (t) => {
    const h = filled(3);
    const poll = (after, isLastResort = false) =>
      tryOut(h, 'XREADGROUP GROUP g c STREAMS stream >'.split(' '), {
        now: asUnixMs(h.now + after),
        isLastResort,
      });
    t.strictSame([poll(99), poll(100), poll(100, true)], [null, undefined, null]);
  },
);
