import { strictEqual } from 'node:assert';
import t from 'tap';
import { Prng } from '../../../src/base/prng.ts';
import { digest } from '../../../src/keyspace/digest.ts';
import { BooleanReply } from '../../../src/resp/reply.ts';
import { payload } from '../../keyspace/rdb/old-forms.ts';
import { aof, imported } from '../../redis-files/fixture.ts';
import { SEED } from '../../support/seed.ts';
import { FedDataset, replayed } from '../feed/fed-dataset.ts';
import { Harness } from '../harness.ts';

const bytes = (hex: string): string => Buffer.from(hex, 'hex').latin1Slice();
const numbers = (count: number, from = 0): string[] =>
  Array.from({ length: count }, (_, i) => `${from + i}`);

/** What Redis 8.8 with RedisBloom has made of `BF.RESERVE f 0.01 4` and these items. */
const ITEMS = ['', 'a', '12345678', 'a longer item than that', 'e', 'f'];
const DUMP = bytes(
  '07813016e5a289bef80402060202020502020204047b14ae47e17a743f020804e9862fb2350e2640024040020005081b5452dd4455253102040208047b14ae47e17a643f0209044af7d49edef02840024080020005100008c0008440080228800090000900880202000e00b5d3571d0b05ba67',
);
const CHUNKS = [
  [
    1,
    bytes(
      '06000000000000000200000005000000020000000800000000000000400000000000000004000000000000007b14ae47e17a743fe9862fb2350e2640080000000400000000000000001000000000000000800000000000000002000000000000007b14ae47e17a643f4af7d49edef0284009000000080000000000000000',
    ),
  ],
  [9, bytes('1b5452dd44552531')],
  [25, bytes('0008c000844008022880009000090088')],
] as const;
const FOOTER_BYTES = 10;

function setUp(): { h: Harness; say: (line: string, ...more: string[]) => unknown } {
  const h = new Harness();
  const say = (line: string, ...more: string[]): unknown => h.call(...line.split(' '), ...more);
  say('BF.RESERVE f 0.01 4');
  say('BF.MADD f', ...ITEMS);
  return { h, say };
}

t.test('a filter has the same bits, chunks and payload as in Redis', async (t) => {
  const { say } = setUp();
  t.same(
    [0, 1, 9, 25].map((at) => say(`BF.SCANDUMP f ${at}`)),
    [...CHUNKS, [0, '']],
  );
  t.equal((say('DUMP f') as string).slice(0, -FOOTER_BYTES), DUMP.slice(0, -FOOTER_BYTES));
  say('RESTORE restored 0', DUMP);
  for (const [at, chunk] of CHUNKS) say(`BF.LOADCHUNK loaded ${at}`, chunk);
  for (const key of ['restored', 'loaded']) t.equal(say('DUMP', key), say('DUMP f'));
});

t.test('a filter is described as in Redis', async (t) => {
  const { h, say } = setUp();
  t.equal(
    String(say('BF.INFO f')),
    'Capacity,12,Size,184,Number of filters,2,Number of items inserted,6,Expansion rate,2',
  );
  t.same(say('BF.DEBUG f'), [
    'size:6',
    'bytes:8 bits:64 hashes:8 hashwidth:64 capacity:4 size:4 ratio:0.005',
    'bytes:16 bits:128 hashes:9 hashwidth:64 capacity:8 size:2 ratio:0.0025',
  ]);
  t.same([say('BF.CARD f'), say('BF.CARD none'), say('BF.INFO f size')], [6, 0, [184]]);
  t.match(h.reply('BF.INFO', 'f', 'size'), { resp3: { pairs: [[{ text: 'Size' }, 184]] } });
  t.same(h.reply('BF.EXISTS', 'f', 'a'), new BooleanReply(true));
  for (const [rate, shown] of [
    ['0.0009765625', '0.000976562'],
    ['1e-7', '1e-07'],
    ['0.9', '0.25'],
  ]) {
    say(`BF.RESERVE ${rate} ${rate} 1 NONSCALING`);
    t.equal(String(say('BF.DEBUG', rate)).split('ratio:')[1], shown);
  }
});

t.test('no item is lost as a filter grows, and false positives stay near their rate', async (t) => {
  const { say } = setUp();
  const found = (items: string[]): number =>
    (say('BF.MEXISTS g', ...items) as number[]).filter(Boolean).length;
  say('BF.MADD g', ...numbers(10_000));
  t.same([found(numbers(10_000)), say('BF.INFO g FILTERS')], [10_000, [7]]);
  t.ok(found(numbers(10_000, 10_000)) < 130);
});

t.test('a full filter ends the replies with an error, which does not stop an import', async (t) => {
  const { say } = setUp();
  const full = { error: 'ERR non scaling filter is full' };
  const insert = 'BF.INSERT n CAPACITY 2 NONSCALING ITEMS a b a c d';
  t.same(
    [say(insert), say('BF.ADD n e'), say('BF.INFO n EXPANSION')],
    [[1, 1, 0, full], full, [null]],
  );
  t.equal(imported(aof(insert.split(' '), ['BF.ADD', 'n', 'e'])).data.call('BF.CARD', 'n'), 2);
});

t.test('a replica needs neither the same defaults nor COPY for filters', async (t) => {
  const data = new FedDataset();
  const names = (line: string): string[] => data.apply(line).map((effect) => effect.split(' ')[0]);
  t.same(names('BF.ADD k a'), ['MULTI', 'BF.LOADCHUNK', 'BF.ADD', 'EXEC']);
  t.same(['BF.ADD k a', 'BF.ADD k b', 'BF.RESERVE r 0.1 5', 'COPY k c'].map(names), [
    [],
    ['BF.ADD'],
    ['BF.LOADCHUNK'],
    ['RESTORE'],
  ]);
});

const REFUSALS: Readonly<Record<string, string>> = {
  'BF.RESERVE f 0.1 1': 'item exists',
  'BF.RESERVE k x 1': 'bad error rate',
  'BF.RESERVE k 1 1': 'error rate must be in the range',
  'BF.RESERVE k 0.1 0': 'capacity must be in the range',
  'BF.RESERVE k 0.1 1 EXPANSION': 'no expansion',
  'BF.RESERVE k 0.1 1 EXPANSION 32769': 'expansion must be in the range',
  'BF.RESERVE k 0.1 1 EXPANSION 2 NONSCALING': 'cannot expand',
  'BF.RESERVE k 0.1 1 NOSCALING': 'syntax error',
  'BF.RESERVE k 0.01 1000000000': 'at most 535822336 bytes',
  'BF.RESERVE k 0.01 100000000': 'too much memory',
  'BF.INSERT k NOCREATE ITEMS a': 'not found',
  'BF.INSERT k ERROR 0 ITEMS a': 'Bad error rate',
  'BF.INSERT k CAPACITY 5 ITEMS': 'wrong number',
  'BF.INSERT k SIZE 5 ITEMS a': 'Unknown argument',
  'BF.ADD text a': 'WRONGTYPE',
  'BF.CARD text': 'WRONGTYPE',
  'BF.INFO k': 'not found',
  'BF.INFO f x': 'Invalid information',
  'BF.SCANDUMP f x': 'must be numeric',
  'BF.LOADCHUNK k 1 x': 'bad data',
  'BF.LOADCHUNK k 2 x': 'not found',
  'BF.LOADCHUNK f 26 x': 'invalid offset',
  'BF.LOADCHUNK f 10 xx': 'invalid chunk',
};

t.test('a refused command changes nothing', async (t) => {
  const { h, say } = setUp();
  h.entryBytes = 2 ** 20;
  say('SET text a');
  say('BF.RESERVE costly 0.01 500 EXPANSION 32768');
  say('BF.RESERVE huge 1e-100 500 EXPANSION 32768');
  say('BF.RESERVE exact 1e-300 1 EXPANSION 1');
  const before = digest(h.keyspace);
  for (const [line, error] of Object.entries(REFUSALS)) t.match(say(line), { error }, line);
  t.match(say('BF.MADD costly', ...numbers(600)), { error: 'too much memory' });
  t.match(say('BF.MADD huge', ...numbers(600)), { error: 'at most 535822336 bytes' });
  t.match(say('BF.MADD exact', ...numbers(600)), { error: 'no more sub-filters' });
  t.same([say('BF.EXISTS text a'), digest(h.keyspace)], [0, before]);
});

t.test('a damaged header or payload is refused, or gives a filter that works', async (t) => {
  const { h, say } = setUp();
  const random = new Prng(SEED, 1);
  const damaged = (text: string): Buffer => {
    const copy = Buffer.from(text, 'latin1');
    do copy[random.below(copy.length)] = random.below(random.chance(0.5) ? 8 : 256);
    while (random.chance(0.4));
    return random.chance(0.1) ? copy.subarray(0, random.below(copy.length)) : copy;
  };
  h.entryBytes = 2 ** 20;
  let taken = 0;
  for (let i = 0; i < 2000 * Number(process.env['ROUNDS'] ?? 1); i++) {
    say('DEL k');
    const reply =
      i % 2 === 0
        ? h.call('BF.LOADCHUNK', 'k', '1', damaged(CHUNKS[0][1]))
        : h.call('RESTORE', 'k', '0', payload(7, damaged(DUMP.slice(1, -FOOTER_BYTES))));
    strictEqual(say('EXISTS k'), Number(reply === 'OK'));
    if (reply !== 'OK') continue;
    taken++;
    const added = say('BF.MADD k', ...numbers(20));
    if (Array.isArray(added) && added[0] === 1) strictEqual(say('BF.EXISTS k 0'), 1);
    strictEqual(say('RESTORE k 0', say('DUMP k') as string, 'REPLACE'), 'OK');
  }
  t.ok(taken > 100);
});

t.test('replicas get no item that a full filter has refused', async (t) => {
  const script = `
    BF.RESERVE b 0.01 2 NONSCALING =>
    BF.INSERT b NOCREATE ITEMS 1 2 3 4 => `;
  t.match(replayed(script), /=> BF.MADD b 1 2$/);
});
