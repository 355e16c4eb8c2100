import t from 'tap';
import { Prng } from '../../../src/base/prng.ts';
import { DEFAULT_LIMITS } from '../../../src/keyspace/limits.ts';
import { buildValue } from '../../../src/keyspace/rdb/build.ts';
import type { Built } from '../../../src/keyspace/rdb/codec.ts';
import { decodeValue } from '../../../src/keyspace/rdb/decode.ts';
import { buildListpackHash } from '../../../src/keyspace/rdb/listpack-hash.ts';
import { ListpackWriter } from '../../../src/keyspace/rdb/listpack-writer.ts';
import { Allowance } from '../../../src/keyspace/rdb/malformed.ts';
import { RDB_HASH_LISTPACK } from '../../../src/keyspace/rdb/rdb-type.ts';
import { Reader } from '../../../src/keyspace/rdb/reader.ts';
import { Writer } from '../../../src/keyspace/rdb/writer.ts';
import { Dataset } from '../../redis-files/fixture.ts';
import { SEED } from '../../support/seed.ts';

function outcome(bytes: Buffer, build: (reader: Reader) => Built): string {
  let charged = 0;
  const allowance = new Allowance((more) => {
    charged += more;
  });
  try {
    const built = build(new Reader(bytes, 0, bytes.length, allowance));
    if (built.kind !== 'value') return built.kind;
    const { value } = built;
    const pairs: string[] = [];
    value.forEach((field, text) => {
      pairs.push(field, text);
    });
    return JSON.stringify([pairs, value.size, value.encoding(), value.packed, charged]);
  } catch (error) {
    return String(error);
  }
}

t.test('it builds, refuses and charges like the general way', async (t) => {
  const random = new Prng(SEED, 1);
  const { hash } = new Dataset().scratch.keyspace;
  const seen = new Set<string>();
  for (let round = 0; round < 500; round++) {
    const limits = {
      ...DEFAULT_LIMITS,
      hashMaxListpackEntries: [0, 4, 128][random.below(3)],
      hashMaxListpackValue: [3, 64, 255][random.below(3)],
    };
    const width = [1, 60, 300][random.below(3)];
    const listpack = new ListpackWriter();
    for (let left = random.chance(0.1) ? random.below(4) : 2 * random.below(20); left > 0; left--) {
      const number = random.below(200) - 50;
      const text = random.chance(0.5)
        ? `${number}`
        : `${number}`.padEnd(random.below(width), '\xff');
      listpack.text(Buffer.from(text, 'latin1'), 0, text.length);
    }
    const writer = new Writer();
    writer.bytes(listpack.finish());
    const context = { hash, now: 0, limits };
    const general = outcome(writer.written(), (reader) =>
      buildValue(decodeValue(RDB_HASH_LISTPACK, reader), context),
    );
    const direct = outcome(writer.written(), (reader) => buildListpackHash(reader, context));
    if (direct !== general) t.equal(direct, general, `round ${round}`);
    seen.add(/listpack|hashtable|malformed|half a pair/.exec(general)?.[0] ?? general);
  }
  t.same([...seen].sort(), ['half a pair', 'hashtable', 'listpack', 'malformed']);
});
