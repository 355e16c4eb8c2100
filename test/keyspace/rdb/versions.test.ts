/**
 * Files and payloads of Redis 8.10 and 8.12, Valkey 9.2, and later ones. No such server is packaged, so
 * they are handmade, after the layouts that other readers of the format document.
 */
import t from 'tap';
import { FOURTH_LEVEL } from '../../../src/base/feature-level.ts';
import { Prng } from '../../../src/base/prng.ts';
import { BAD_FOOTER } from '../../../src/commands/keys/dump.ts';
import { wholeTable } from '../../../src/commands/whole-table.ts';
import { FileProblem } from '../../../src/redis-files/problem.ts';
import { Args } from '../../../src/resp/args.ts';
import { Dataset, FAR, imported, LIBRARY } from '../../redis-files/fixture.ts';
import { file, type Item, int64, length, listpack, payload } from '../../redis-files/handmade.ts';
import { SEED } from '../../support/seed.ts';

const TEMPLATE: Item[] = [242, 7, 2, 'age', 'name'];
/** The type and the value of one hash in each form. The first four bring their field names. */
const FORMS: Item[][] = [
  [29, 0, listpack('age', 'name'), listpack(3, 42, 'Ann')],
  [29, 1, 2, 'age', 'name', listpack(3, 42, 'Ann')],
  [31, 0, listpack('age', 'name'), 0xc0, 42, 'Ann'],
  [31, 1, 2, 'age', 'name', '42', 'Ann'],
  [30, listpack(7, 42, 'Ann')],
  [32, 7, 0xc0, 42, 'Ann'],
];
const HASHES: Item[] = FORMS.flatMap(([type = 0, ...value], i) => [type, `h${i}`, ...value]);

t.test('known records load from any later version', async (t) => {
  for (const header of ['REDIS0015', 'REDIS0017', 'REDIS0099', 'VALKEY081', 'VALKEY200'])
    t.equal(imported(file(header, 0, 'k', 'v')).data.call('GET', 'k'), 'v', header);
  const { data } = imported(file('VALKEY081', 22, 'h', 1, 'f', 'v', int64(Number(FAR))));
  t.same(data.call('HPEXPIRETIME', 'h', 'FIELDS', '1', 'f'), [Number(FAR)]);
});

t.test('hashes that share their field names load as plain ones, at any level', async (t) => {
  const bytes = file('REDIS0015', ...TEMPLATE, 252, int64(Number(FAR)), ...HASHES, 0, 'k', 'v');
  const { data, warnings } = imported(bytes, { level: FOURTH_LEVEL });
  const expected = new Dataset([
    ...FORMS.map((_, i) => ['HSET', `h${i}`, 'age', '42', 'name', 'Ann']),
    ['PEXPIREAT', 'h0', FAR],
    ['SET', 'k', 'v'],
  ]);
  t.equal(data.digest, expected.digest);
  t.same(warnings, []);
});

t.test('a large one is cut into parts', async (t) => {
  const fields = Array.from({ length: 5000 }, (_, i) => `field ${i}`);
  const values = fields.map((field) => field.repeat(50));
  const template = [242, 1, length(fields.length), ...fields];
  const { data, pieces } = imported(file('REDIS0015', ...template, 32, 'h', 1, ...values));
  const pairs = fields.flatMap((field, i) => [field, values[i] ?? '']);
  t.equal(data.digest, new Dataset([['HSET', 'h', ...pairs]]).digest);
  t.ok(pieces.length > 5);
});

t.test('a bad one is refused with its key', async (t) => {
  const refuses = (items: Item[], message: RegExp) =>
    t.throws(() => imported(file('REDIS0015', ...TEMPLATE, ...items)), { message });
  refuses([32, 'h', 8, 'a', 'b'], /key "h": .* the template 8, which the file does not define/);
  refuses([30, 'h', listpack(7, 'a')], /key "h": .* more or fewer values/);
  refuses([31, 'h', 1, 2, 'f', 'f', 'a', 'b'], /key "h": .* an element twice/);
  refuses([31, 'h', 1, 0], /key "h": .* an empty hash/);
  refuses(TEMPLATE, /the hash template 7 twice/);
});

t.test('a damaged file with templates gets an error, or loads', async (t) => {
  const random = new Prng(SEED, 1);
  const good = file('REDIS0015', ...TEMPLATE, ...HASHES);
  let refused = 0;
  for (let round = 0; round < 300; round++) {
    const bytes = Buffer.from(good);
    bytes[9 + random.below(bytes.length - 18)] = random.below(256);
    try {
      imported(bytes);
    } catch (error) {
      if (!(error instanceof FileProblem)) throw error;
      refused++;
    }
  }
  t.ok(refused > 100);
});

t.test('a key of a missing type is refused by name, or skipped', async (t) => {
  const cases: [string, number, Item[], string][] = [
    ['REDIS0015', 28, [1, 0, 5, 0, 'x'], 'an array'],
    ['REDIS0017', 33, [9, 'bits'], 'a compressed bitmap'],
    ['REDIS0017', 34, [int64(1), listpack('m', 1)], 'a set whose members expire'],
    ['REDIS0017', 35, [int64(1), 2, 1, 'm', 0, 'n'], 'a set whose members expire'],
    ['REDIS0017', 36, [length(2 ** 40)], 'a rate limiter'],
    ['VALKEY081', 23, [2, 'a', 1, 'f', 'v', 'b', 2, 'f', 'v', 'g', 'w'], 'a path hash'],
  ];
  for (const [header, type, value, what] of cases) {
    const bytes = file(header, 252, int64(1), type, 'odd', ...value, 0, 'k', 'v');
    t.throws(() => imported(bytes), { message: `key "odd": balsa does not support ${what}` });
    const { data, warnings } = imported(bytes, { skipsUnsupported: true });
    t.same(data.call('KEYS', '*'), ['k']);
    t.match(warnings, [`key "odd": left out ${what}`]);
  }
});

t.test('the first unknown record is refused by name', async (t) => {
  const setup = { skipsUnsupported: true };
  t.throws(() => imported(file('REDIS0019', 0, 'k', 'v', 47, 'odd', 'x'), setup), {
    message: /key "odd": .* unknown record type 47 of RDB version 19. Upgrade balsa/,
  });
  t.throws(() => imported(file('REDIS0019', 230, 1), setup), {
    message: /offset 9: .* unknown record type 230 of RDB version 19/,
  });
  for (const type of [29, 242, 243])
    t.throws(() => imported(file('VALKEY081', type, 'odd', 'x')), {
      message: `unknown record type ${type} of RDB version 81`,
    });
});

t.test('what Redis keeps with a key is left out, with a warning', async (t) => {
  const metadata = [243, 1, Buffer.alloc(4), 2, 5, 5, 'text', 0];
  const { data, warnings } = imported(file('REDIS0017', 241, ...metadata, 0, 'k', 'v'));
  t.equal(data.call('GET', 'k'), 'v');
  t.match(warnings, [/protection from eviction/, /data that a module keeps with the next key/]);
});

t.test('RESTORE reads later versions, and payloads without a checksum', async (t) => {
  const data = new Dataset();
  const restore = (text: string) => data.call('RESTORE', 'k', '0', text, 'REPLACE');
  for (const version of [15, 17, 79, 81, 200]) t.equal(restore(payload(version, [0, 'v'])), 'OK');
  for (const form of FORMS.slice(0, 4)) {
    t.equal(restore(payload(15, form, false)), 'OK');
    t.same(data.call('HMGET', 'k', 'age', 'name'), ['42', 'Ann']);
  }
  t.equal(restore(payload(81, [22, 1, 'f', 'v', int64(Number(FAR))])), 'OK');
  t.same(data.call('HPEXPIRETIME', 'k', 'FIELDS', '1', 'f'), [Number(FAR)]);
  t.equal(data.call('FUNCTION', 'RESTORE', payload(15, [245, LIBRARY])), 'OK');

  const errorOf = (text: string) => JSON.stringify(restore(text));
  t.match(errorOf(payload(81, [23, 0])), /holds a path hash/);
  t.match(errorOf(payload(19, [47, 'x'])), /does not know its type 47 of RDB version 19/);
  t.match(errorOf(payload(15, FORMS[4] ?? [])), /Bad data format/);
  t.match(errorOf(payload(14, FORMS[0] ?? [])), /Bad data format/);
  t.match(errorOf(payload(15, [0, 'v']).replace('v', 'w')), /checksum are wrong/);
});

t.test('level 4 refuses those payloads, as release 0.4 does', async (t) => {
  const table = wholeTable(undefined, undefined, () => FOURTH_LEVEL);
  const parsed = (...words: string[]) => table.resolve(Args.of(words)).parse(Args.of(words));
  const data = new Dataset([['SET', 'busy', 'v']]);
  data.scratch.keyspace.level = FOURTH_LEVEL;
  for (const text of [payload(15, [0, 'v']), payload(81, [23, 0]), payload(10, [0, 'v'], false)]) {
    t.equal(parsed('RESTORE', 'k', '0', text, 'REPLACE'), BAD_FOOTER);
    t.equal(parsed('FUNCTION', 'RESTORE', text), BAD_FOOTER);
    t.match(JSON.stringify(data.call('RESTORE', 'k', '0', text)), BAD_FOOTER.text);
    t.match(JSON.stringify(data.call('RESTORE', 'busy', '0', text)), 'BUSYKEY');
  }
});
