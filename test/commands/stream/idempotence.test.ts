/** The replies are those of Redis 8.8. */
import t from 'tap';
import { FIFTH_LEVEL, FOURTH_LEVEL } from '../../../src/base/feature-level.ts';
import { Prng } from '../../../src/base/prng.ts';
import { messageOfFields } from '../../../src/commands/stream/idempotence.ts';
import { Allowance, Malformed } from '../../../src/keyspace/rdb/malformed.ts';
import { Reader } from '../../../src/keyspace/rdb/reader.ts';
import { Writer } from '../../../src/keyspace/rdb/writer.ts';
import {
  buildProducers,
  encodeProducers,
  takeProducers,
} from '../../../src/keyspace/stream/producers-rdb.ts';
import type { Stream } from '../../../src/keyspace/stream/stream.ts';
import { Args } from '../../../src/resp/args.ts';
import { SEED } from '../../support/seed.ts';
import { Harness } from '../harness.ts';
import { Runner } from '../scripting/runner.ts';

type Caller = Pick<Harness, 'call'>;

const NOW = 1_700_000_000_000;

const run = (h: Caller, line: string): unknown =>
  h.call(...line.split(' ').map((word) => word.replace('""', '')));

/** Duration, most ids; producers and ids tracked; ids added, duplicates. */
function factsOf(h: Caller, key = 's'): unknown[] {
  const reply = h.call('XINFO', 'STREAM', key) as unknown[];
  return reply.filter((_, i) => /^(idmp|pids|iids)-/.test(String(reply[i - 1])));
}

t.test('a repeated message gets its first id, and changes no entry', async (t) => {
  const h = new Harness();
  t.equal(run(h, 'XADD s IDMP p 1 * a 1'), `${NOW}-0`);
  t.equal(run(h, 'XADD s IDMP q 1 * a 1'), `${NOW}-1`);
  t.equal(run(h, 'XADD s IDMP p 1 MAXLEN 0 * b 2'), `${NOW}-0`);
  t.equal(run(h, 'XLEN s'), 2);
  run(h, 'XTRIM s MAXLEN 0');
  t.equal(run(h, 'XADD s IDMP q 1 * a 1'), `${NOW}-1`, 'also after its entry is gone');
  t.same(factsOf(h), [100, 100, 2, 2, 2, 2]);
  t.equal(run(h, 'XADD none NOMKSTREAM IDMP p 1 * a 1'), null);
});

t.test('IDMPAUTO derives the ids that Redis derives', async (t) => {
  const hex = (...fields: string[]) =>
    Buffer.from(messageOfFields(Args.of(fields), 0), 'latin1').toString('hex');
  t.equal(hex('a', '1'), '034b44ffc743320ce2cb07999104fc02');
  t.equal(hex('a', '1', 'a', '1'), '7cd8847868842eaf3c2706c3f301a55b');
  t.equal(hex('b', '2', 'a', '1'), 'c5b282935f77a53123e1ff7a302a11f2');
  t.equal(hex('a', 'bc'), 'cd716045a670276ba36d448ef5da2ace');
  t.equal(hex('', ''), '1a9f7ebbaea1d61d30b6b8daa3e38da7');
});

t.test("ids expire by the log's time, and later writes free their memory", async (t) => {
  const h = new Harness();
  const memory = () => (h.keyspace.database(0).peek('s') as Stream).producers?.memory();
  run(h, 'XADD s 1 a 1');
  run(h, 'XCFGSET s IDMP-DURATION 5');
  const empty = memory() ?? 0;
  run(h, 'XADD s IDMP p 1 * a 1');
  t.ok(Number(memory()) > empty);
  h.pass(4999);
  t.equal(run(h, 'XADD s IDMP p 1 * a 1'), `${NOW}-0`, 'a duplicate does not renew it');
  h.pass(1);
  t.same(factsOf(h), [5, 100, 0, 0, 1, 1]);
  t.equal(run(h, 'XADD s IDMP p 1 * a 1'), `${NOW + 5000}-0`);
  h.pass(5000);
  run(h, 'XADD s * a 1');
  t.equal(memory(), empty);
});

t.test('a producer keeps its latest ids, and another limit forgets all', async (t) => {
  const h = new Harness();
  run(h, 'XADD s 1 a 1');
  t.equal(run(h, 'XCFGSET s IDMP-MAXSIZE 2'), 'OK');
  const sequences = [1, 2, 1, 3, 2, 1].map((n) =>
    String(run(h, `XADD s IDMP p ${n} * a 1`)).at(-1),
  );
  t.equal(sequences.join(''), '010213');
  run(h, 'XCFGSET s IDMP-MAXSIZE 2');
  t.same(factsOf(h), [100, 2, 1, 2, 4, 2]);
  run(h, 'XCFGSET s IDMP-DURATION 7');
  t.same(factsOf(h), [7, 2, 0, 0, 4, 2]);
});

t.test('a stream keeps the configured limits of its first use', async (t) => {
  const h = new Harness();
  run(h, 'XADD s IDMP p 1 * a 1');
  run(h, 'XADD plain * a 1');
  run(h, 'RAFT.DATA-LIMITS streamIdmpDuration=50,streamIdmpMaxsize=3');
  run(h, 'XADD later IDMP p 1 * a 1');
  t.same(
    ['s', 'plain', 'later'].map((key) => factsOf(h, key).slice(0, 2).join()),
    ['100,100', '50,3', '50,3'],
  );
});

t.test('XIDMPRECORD names an entry that exists', async (t) => {
  const h = new Harness();
  for (const seq of [1, 2]) run(h, `XADD s ${NOW}-${seq} a 1`);
  for (const _ of [1, 2]) t.equal(run(h, `XIDMPRECORD s p i ${NOW}-1`), 'OK');
  t.match(run(h, `XIDMPRECORD s p i ${NOW}-2`), { error: /^ERR IID already exists/ });
  t.same(run(h, 'XIDMPRECORD s p j 9-9'), { error: 'ERR No such message in stream' });
  t.equal(run(h, 'XADD s IDMP p i * a 1'), `${NOW}-1`);
  t.same(factsOf(h), [100, 100, 1, 1, 1, 1]);
});

t.test('XINFO STREAM FULL has the fields once the stream has producers', async (t) => {
  const h = new Harness();
  run(h, 'XADD s 1 a 1');
  t.match(run(h, 'XINFO STREAM s FULL'), { length: 18 });
  run(h, 'XADD s IDMP p 1 * a 1');
  t.match(run(h, 'XINFO STREAM s FULL'), { length: 30, 20: 'iids-tracked', 21: 1 });
});

t.test('bad arguments', async (t) => {
  const h = new Harness();
  run(h, 'XADD s 1 a 1');
  for (const [line, error] of Object.entries({
    'XADD s IDMP p j 5-* a 1':
      'syntax error, IDMP/IDMPAUTO can be used only with auto-generated IDs',
    'XADD s IDMP p "" * a 1': 'syntax error, IDMP requires a non-empty idempotent ID',
    'XADD s IDMPAUTO "" * a 1': 'syntax error, IDMPAUTO requires a non-empty producer ID',
    'XADD s IDMP p j IDMPAUTO p * a 1': 'syntax error, IDMP/IDMPAUTO specified multiple times',
    'XCFGSET s': 'At least one parameter must be specified',
    'XCFGSET none IDMP-DURATION 0': 'no such key',
    'XCFGSET s IDMP-DURATION 86401': 'IDMP-DURATION must be between 1 and 86400 seconds',
    'XCFGSET s IDMP-MAXSIZE 0': 'IDMP-MAXSIZE must be between 1 and 10000 entries',
    'XCFGSET s IDMP-MAXSIZE 5 IDMP-MAXSIZE 6': 'IDMP-MAXSIZE specified multiple times',
    'XIDMPRECORD none "" i 1-1': 'producer ID must be non-empty',
  }))
    t.same(run(h, line), { error: `ERR ${error}` }, line);
});

t.test('COPY, DUMP and RESTORE keep the ids; level 4 drops them', async (t) => {
  const h = new Harness();
  run(h, 'XADD s IDMP p 1 * a 1');
  run(h, 'COPY s copied');
  const payload = run(h, 'DUMP s') as string;
  h.call('RESTORE', 'restored', '0', Buffer.from(payload, 'latin1'));
  for (const key of ['copied', 'restored'])
    t.equal(run(h, `XADD ${key} IDMP p 1 * a 1`), `${NOW}-0`);
  t.same(factsOf(h), [100, 100, 1, 1, 1, 0], 'the original is apart');
  const old = new Runner(FOURTH_LEVEL);
  t.equal(old.call('RESTORE', 's', '0', payload), 'OK');
  t.equal((old.keyspace.database(0).peek('s') as Stream).producers, undefined);
});

t.test('level 4 takes IDMP for an id, at the same charge, and shows no new fields', async (t) => {
  const error = 'ERR Invalid stream ID specified as stream command argument';
  const [seen, other] = ['IDMP', 'NOPE'].map((word) => {
    const old = new Runner(FOURTH_LEVEL);
    const script = "return redis.pcall('XADD', 's', 'MAXLEN', 5, ARGV[1], 'p', 1, '*', 'a', 1).err";
    return [old.call('EVAL', script, '0', word), old.steps];
  });
  t.same(seen, [error, other?.[1]]);
  for (const [level, fields] of [
    [FOURTH_LEVEL, 0],
    [FIFTH_LEVEL, 6],
  ] as const) {
    const runner = new Runner(level);
    t.equal(run(runner, 'XADD s 1 IDMP p'), '1-0');
    t.equal(factsOf(runner as Caller).length, fields);
  }
});

t.test('damaged producers in RDB form are refused or sound', async (t) => {
  const h = new Harness();
  for (let i = 0; i < 12; i++) run(h, `XADD s IDMP p${i % 3} ${i} * a 1`);
  const writer = new Writer();
  encodeProducers((h.keyspace.database(0).peek('s') as Stream).producers, writer);
  const random = new Prng(SEED, 0);
  let refused = 0;
  for (let round = 0; round < 5000; round++) {
    const bytes = Buffer.from(writer.written());
    for (let n = random.below(3); n >= 0; n--)
      bytes[random.below(bytes.length)] = random.below(256);
    try {
      const taken = takeProducers(new Reader(bytes, 0, bytes.length, new Allowance()));
      const producers = buildProducers(taken);
      if ([...producers.from(0)].length !== producers.size) t.fail(bytes.toString('hex'));
    } catch (error) {
      if (!(error instanceof Malformed)) throw error;
      refused++;
    }
  }
  t.ok(refused > 100 && refused < 5000, `${refused} refused`);
});
