import t from 'tap';
import { Prng } from '../../../../src/base/prng.ts';
import { Harness } from '../../../commands/harness.ts';
import { imported } from '../../../redis-files/fixture.ts';
import { SEED } from '../../../support/seed.ts';
import { FUZZ_ROUNDS } from '../mutate.ts';
import { hex, type Item, moduleValue, payload, sample } from './stored.ts';

const TEXT = '{"a":1}';
/** That document in each encoding version. */
const STORED: readonly [number, Item[]][] = [
  [0, [32, 1, 128, Buffer.from('a'), 8, 1]],
  [2, [Buffer.from(TEXT), 0]],
  [2, [Buffer.from(TEXT), 1, Buffer.from('index'), Buffer.from('$.a')]],
  [3, [Buffer.from(TEXT)]],
  [4, [hex('a1 6161 01')]],
];

/** The document, or the error of RESTORE. */
function restored(h: Harness, version: number, items: readonly Item[]): string {
  const reply = h.call('RESTORE', 'k', '0', payload(version, items), 'REPLACE');
  if (reply !== 'OK') return (reply as { error: string }).error;
  return Buffer.from(h.call('JSON.GET', 'k') as string, 'latin1').toString();
}

function file(version: number, items: readonly Item[]): Buffer {
  const start = Buffer.from('REDIS0014\x07\x01k');
  return Buffer.concat([start, moduleValue(version, items), hex('ff'), Buffer.alloc(8)]);
}

t.test('every encoding is restored and imported, and dumped as text', async (t) => {
  for (const [version, items] of STORED) {
    const h = new Harness();
    t.equal(restored(h, version, items), TEXT);
    t.match(h.call('DUMP', 'k'), moduleValue(3, [Buffer.from(TEXT)]).toString('latin1'));
    t.equal(imported(file(version, items)).data.call('JSON.GET', 'k'), TEXT);
  }
});

t.test('feature level 3 reads only text, and an import says so before it loads', async (t) => {
  const h = new Harness();
  h.keyspace.level = 3;
  for (const [version, items] of STORED.filter(([version]) => version !== 3)) {
    t.equal(restored(h, version, items), 'ERR Bad data format');
    t.throws(() => imported(file(version, items), { level: 3 }), {
      message: new RegExp(`key "k": .* encoding version ${version} needs feature level 4`),
    });
  }
  t.equal(restored(h, 3, [Buffer.from(TEXT)]), TEXT);
});

t.test('RESTORE says what is wrong with a document', async (t) => {
  const h = new Harness();
  t.match(restored(h, 5, [hex('01')]), /^ERR Bad data format: .* encoding version 5$/);
  t.match(restored(h, 4, [hex('61 ff')]), /expected UTF-8/);
  t.match(restored(h, 0, [3]), /unknown type 3/);
  t.match(restored(h, 0, [32, 1, 1]), /member that has no name/);
  t.match(restored(h, 0, [16, Buffer.from('yes')]), /boolean/);
  t.match(restored(h, 0, [...Array(5000).fill([64, 1]).flat(), 1]), /nested more than 512/);
  t.equal(h.call('EXISTS', 'k'), 0);
});

t.test(
  'RESTORE pays for the text of a document, which can be far longer than its CBOR',
  async (t) => {
    const h = new Harness();
    const halves = [Buffer.concat([hex('d854 59 8000'), Buffer.alloc(0x8000, 1)])];
    const { length } = restored(h, 4, halves);
    t.ok(length > 10 * 0x8000);
    h.entryBytes = length;
    t.match(restored(h, 4, halves), /too much memory/);
  },
);

t.test(`random documents keep their order, digits and kinds (seed ${SEED})`, async (t) => {
  const random = new Prng(SEED, 1);
  const h = new Harness();
  const wrong = Array.from({ length: FUZZ_ROUNDS / 10 }, () => sample(random)).filter(
    ({ text, cbor, tree }) => restored(h, 4, [cbor]) !== text || restored(h, 0, tree) !== text,
  );
  t.same(wrong, []);
});

t.test(`a damaged document gets an error, or is valid JSON (seed ${SEED})`, async (t) => {
  const random = new Prng(SEED, 2);
  const h = new Harness();
  const rounds = FUZZ_ROUNDS / 10;
  let refused = 0;
  for (let i = 0; i < rounds; i++) {
    const { cbor, tree } = sample(random);
    const bytes = Buffer.from(cbor);
    bytes[random.below(bytes.length)] = random.below(256);
    const items = tree.with(random.below(tree.length), 1 << random.below(9));
    for (const result of [restored(h, 4, [bytes]), restored(h, 0, items)]) {
      if (result.startsWith('ERR Bad data format: ')) refused++;
      else JSON.parse(result);
    }
  }
  t.ok(refused > rounds / 2 && refused < 2 * rounds);
});
