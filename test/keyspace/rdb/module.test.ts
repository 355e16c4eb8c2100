import t from 'tap';
import { PieceLoader } from '../../../src/commands/load/piece.ts';
import { encodeRecord } from '../../../src/keyspace/rdb/encode-record.ts';
import { ITEM_END, moduleId } from '../../../src/keyspace/rdb/module.ts';
import { Writer } from '../../../src/keyspace/rdb/writer.ts';
import { Dataset, FAR, imported } from '../../redis-files/fixture.ts';
import { payload } from './old-forms.ts';

const MB = 1024 * 1024;

t.test('large values of modules are imported in parts, with their deadlines', async (t) => {
  const source = new Dataset([
    ['BF.INSERT', 'filter', 'CAPACITY', '7000000', 'ITEMS', 'a', 'b'],
    ['JSON.SET', 'document', '$', JSON.stringify(Array(5000).fill('x'.repeat(1000)))],
    ['PEXPIREAT', 'filter', FAR],
  ]);
  const file = source.rdb();
  const { data, pieces, contents } = imported(file);
  t.same([data.digest, contents.keys], [source.digest, 2]);
  t.ok(Math.max(...pieces) < 4.5 * MB);
  t.same(
    [contents.sizes[0].bytes, contents.sizes[0].heapBytes].map((n) => Math.round(n / MB)),
    [14, 5],
  );
  file.write('x"}', file.indexOf('x"]'));
  t.throws(() => imported(file), { name: 'FileProblem', message: /key "document".*bad JSON/ });
});

t.test('only the last value of a piece may exceed the memory of an entry', async (t) => {
  const { scratch } = new Dataset([['JSON.SET', 'k', '$', `"${'x'.repeat(MB)}"`]]);
  const writer = new Writer();
  const loadOneMore = (): unknown => {
    const record = { key: 'copy', value: scratch.db.peek('k'), deadline: undefined };
    Array.from(encodeRecord(record, 10, writer));
    scratch.budget.begin(MB / 2);
    return new PieceLoader(scratch, scratch.table, { version: 10, bytes: writer.written() }).load();
  };
  t.equal(loadOneMore(), null);
  t.throws(loadOneMore, { name: 'Overspent' });
});

t.test('a file is refused for a cluster below the level of a type', async (t) => {
  const file = new Dataset([['BF.ADD', 'k', 'a']]).rdb();
  t.throws(() => imported(file, { level: 2 }), {
    message: /key "k": the type MBbloom-- needs feature level 3/,
  });
});

t.test('RESTORE names a module that balsa lacks', async (t) => {
  const writer = new Writer();
  writer.length(moduleId('MBbloomCF', 4));
  writer.byte(ITEM_END);
  t.match(new Dataset().call('RESTORE', 'k', '0', payload(7, writer.written()).latin1Slice()), {
    error: /of the type MBbloomCF, which balsa does not support/,
  });
});
