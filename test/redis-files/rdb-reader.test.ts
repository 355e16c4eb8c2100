import t from 'tap';
import { moduleId } from '../../src/keyspace/rdb/module.ts';
import { Writer } from '../../src/keyspace/rdb/writer.ts';
import { RdbReader } from '../../src/redis-files/rdb-reader.ts';
import { Dataset, everyType, imported, NOW } from './fixture.ts';
import { file, int64 } from './handmade.ts';

const STRICT = { skipsUnsupported: false, warn: () => {} };

function records(bytes: Buffer, chunk: number): string[] {
  let at = 0;
  const read = (into: Buffer, offset: number, length: number): number => {
    const count = bytes.copy(into, offset, at, at + Math.min(chunk, length));
    at += count;
    return count;
  };
  const reader = new RdbReader({ name: 'file', size: Number.POSITIVE_INFINITY, read }, STRICT);
  const found: string[] = [];
  while (reader.next()) {
    const { db, deadline, part, start, end } = reader;
    found.push(`${db} ${deadline} ${part} ${reader.bytes.latin1Slice(start, end)}`);
  }
  return found;
}

t.test('the records do not depend on how many bytes arrive at once', async (t) => {
  const bytes = new Dataset(everyType(400, 800)).rdb();
  const whole = records(bytes, bytes.length);
  t.ok(
    whole.some((record) => /^0 undefined 3 /.test(record)),
    'some values come in parts',
  );
  for (const chunk of [1, 7, 4096, 1_000_003]) t.ok(records(bytes, chunk).join() === whole.join());
});

t.test('a file that is cut anywhere is refused with an offset', async (t) => {
  const bytes = new Dataset(everyType(3)).rdb();
  const accepted: number[] = [];
  for (let length = 9; length < bytes.length; length++) {
    try {
      records(bytes.subarray(0, length), 100);
      accepted.push(length);
    } catch (error) {
      if (!/^FileProblem: file, offset \d+.*truncated/.test(String(error))) throw error;
    }
  }
  t.same(accepted, []);
});

t.test('a changed byte is found by the checksum, unless that is zero', async (t) => {
  const bytes = new Dataset([['SET', 'key', 'value']]).rdb();
  bytes[bytes.indexOf('value')] = 0x56;
  t.throws(() => imported(bytes), { message: /offset \d+: the file is damaged: its checksum/ });
  t.equal(imported(bytes.fill(0, bytes.length - 8)).data.call('GET', 'key'), 'Value');
});

t.test('unknown versions and types are named', async (t) => {
  for (const header of ['REDIS0000', 'VALKEY012', 'REDIS001x'])
    t.throws(() => imported(file(header)), { message: /not an RDB file/ });
  t.throws(() => imported(file('REDIS0010', 99, 'k')), {
    message: /offset 9, key "k": .* record type 99$/,
  });
  t.throws(() => imported(file('REDIS0010', 2, 'k', 2, 'a', 'a')), {
    message: /offset 9, key "k": .* an element twice/,
  });
  t.throws(() => imported(file('REDIS0010', 254, 16, 0, 'k', 'v')), {
    message: /key "k": it uses database 16, and the cluster has only 16/,
  });
});

t.test(
  'a deadline belongs to the next key only, and a key that has expired is left out',
  async (t) => {
    const seconds = Buffer.alloc(4);
    seconds.writeInt32LE(NOW / 1000 + 5);
    const { data, contents } = imported(
      file('REDIS0009', 252, int64(NOW), 0, 'gone', 'v', 253, seconds, 0, 'a', 'v', 0, 'b', 'v'),
    );
    t.same(
      ['gone', 'a', 'b'].map((key) => data.call('PTTL', key)),
      [-2, 5000, -1],
    );
    t.match(contents, { keys: 2, expired: 1 });
  },
);

function idOf(module: string): Buffer {
  const writer = new Writer();
  writer.length(moduleId(module, 3));
  return writer.written();
}

t.test('the data of a search module is reported only if it defines an index', async (t) => {
  t.equal(idOf('ReJSON-RL').toString('hex'), '8145e25238df912c03');
  const unused = [247, idOf('scdtype00'), 2, 1, 2, 0, 0, 247, idOf('ft_index0'), 2, 1, 2, 0, 0];
  t.same(imported(file('REDIS0012', ...unused, 0, 'k', 'v')).warnings, []);
  const index = [247, idOf('ft_index0'), 2, 1, 2, 1, 5, 'books', 0];
  const { data, warnings } = imported(file('REDIS0012', ...index, 0, 'k', 'v'), {
    skipsUnsupported: true,
  });
  t.match(warnings, [/left out the search indexes .*encoding version 3/]);
  t.equal(data.call('GET', 'k'), 'v');
});

t.test('values that balsa lacks are refused by key, or listed and left out', async (t) => {
  // A string, an integer and the end.
  const module = [idOf('TSDB-TYPE'), 5, '{}', 2, 9, 0];
  const array = [2, 1, 1, 0, 3, 'x', 1, 1, int64(7)];
  const bytes = file(
    'REDIS0014',
    ...[247, ...module, 252, int64(NOW + 1), 7, 'series', ...module, 28, 'array', ...array],
    ...[0, 'k', 'v'],
  );
  t.throws(() => imported(bytes), { message: /key "series": .* module type TSDB-TYPE/ });
  const { data, warnings } = imported(bytes, { skipsUnsupported: true });
  t.same([data.call('KEYS', '*'), data.call('PTTL', 'k')], [['k'], -1]);
  t.match(warnings, [
    /beside the keys/,
    /"series": left out a value/,
    /"array": left out an array/,
  ]);
});

t.test('compressed bytes that do not unpack are found before anything is loaded', async (t) => {
  const packed = (length: number): Buffer => Buffer.from([0xc3, 4, length, 0, 97, 0x40, 0]);
  t.equal(imported(file('REDIS0010', 0, 'k', packed(5))).data.call('GET', 'k'), 'aaaaa');
  t.throws(() => imported(file('REDIS0010', 0, 'k', packed(6))), { name: 'FileProblem' });
  t.throws(() => imported(file('REDIS0010', 0, packed(6), 'v')), { name: 'FileProblem' });
});
