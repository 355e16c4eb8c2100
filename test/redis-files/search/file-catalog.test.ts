import t from 'tap';
import { Prng } from '../../../src/base/prng.ts';
import { storedText } from '../../../src/commands/acl/stored-users.ts';
import { catalogItems } from '../../../src/commands/search/catalog.ts';
import type { ImportSetup } from '../../../src/redis-files/import.ts';
import { FileProblem } from '../../../src/redis-files/problem.ts';
import { RdbEnvelope } from '../../../src/redis-files/rdb-writer.ts';
import { SEED } from '../../support/seed.ts';
import { aof, imported } from '../fixture.ts';
import { type Item, rediSearchFile, savedIndex, UNSORTED } from '../redisearch-file.ts';

const ROUNDS = Number(process.env['ROUNDS'] ?? 1);
const commands = (...lines: string[]): Buffer => aof(...lines.map((line) => line.split(' ')));
const note = (line: string): string => JSON.stringify(line.split(' '));

function definitions(bytes: Buffer, setup: Partial<ImportSetup> = {}): string[] {
  const { keyspace } = imported(bytes, setup).data.scratch;
  return catalogItems(keyspace).map((item) => {
    const text = storedText(keyspace, item) ?? '';
    return `${item.split(':')[2]}: ${item.startsWith('search:index:') ? JSON.parse(text).join(' ') : text}`;
  });
}

function archive(): Buffer {
  const envelope = new RdbEnvelope();
  const indexes = ['FT.CREATE i SCHEMA t TAG', 'FT.CREATE j SCHEMA t TAG'].map(note);
  const later = ['FT.DROPINDEX j', 'FT.ALIASUPDATE a i'].map((line) => [
    'PING',
    `balsa-search ${note(line)}`,
  ]);
  const head = envelope.head({ version: 10, time: 0, libraries: [], indexes });
  return Buffer.concat([head, envelope.end().fill(0, 1), aof(...later, ['FLUSHALL'], ...later)]);
}

const vector = (...items: Item[]): Item[] => ['v\0', 0, 16, 0, UNSORTED, 12, ...items];
const SHAPE = 'TYPE FLOAT32 DIM 3 DISTANCE_METRIC COSINE';
const GRAPH = `${SHAPE} M 16 EF_CONSTRUCTION 200 EF_RUNTIME 10`;
const FIELDS: readonly (readonly [number, Item[], string])[] = [
  [26, ['n\0', 1, 'f\0', 1, 0x103, 0, 0, [1]], 'f AS n TEXT NOSTEM INDEXEMPTY SORTABLE'],
  [23, ['t\0', 0, 8, 0x200, UNSORTED, 7, ';'], 't TAG CASESENSITIVE SEPARATOR ; INDEXMISSING'],
  [20, vector(0, 0, 3, 2, 1024, 1024), `v VECTOR FLAT 6 ${SHAPE}`],
  [21, vector(1, 0, 3, 2, 0, 1024, 16, 200, 10), `v VECTOR HNSW 12 ${GRAPH}`],
  [24, vector(2, 1, 0, 0, 3, 2, 0, UNSORTED, 16, 200, 10), `v VECTOR HNSW 12 ${GRAPH}`],
  [25, vector(0, 0, 3, 2, 0), `v VECTOR FLAT 6 ${SHAPE}`],
  [
    27,
    vector(2, 1, 0, 0, 3, 2, 0, 16, 200, 10, [0.01], 1),
    `v VECTOR HNSW 14 ${GRAPH} EPSILON 0.01`,
  ],
];

t.test("RediSearch's record becomes definitions", async (t) => {
  for (const [version, field, schema] of FIELDS) {
    const bytes = rediSearchFile(version, savedIndex('i', field, version));
    t.same(definitions(bytes), ['i-alias: i', `i: ON HASH PREFIX 1  SCHEMA ${schema}`]);
  }
});

const SAVED_BY_REDIS = `
UkVESVMwMDE0+glyZWRpcy12ZXIFOC44LjD6CnJlZGlzLWJpdHPAQPoFY3RpbWXCxp45a/oIdXNlZC1tZW3CSOweAPoOcmVw
bC1zdHJlYW0tZGLAAPoHcmVwbC1pZChiNTU4YWQxNTkxMmUyMmViZTdiN2NjNjJhYmJlMDZmMWU2YmY5YzAy+gtyZXBsLW9m
ZnNldMGAAvoIYW9mLWJhc2XAAPeBft/index0BgCAQIDBQJtAAKAAAgAUwIBBQJ0AAIAAggCAAKB//////////8CBgUBLAUF
SEFTSAACAQUBAAIAAgACAAIABAAAAAAAAPA/AgACAAKB/////////BgCAAUCYQACgAAIwBoCCAUCdAACAAIIAiECAAIHBQE7
BQJ5AAIBBQJ4AAIBAkECAoH//////////wIABAAAAAAAAPA/BQJuAAIAAgICIQIBBQJnAAIAAgQCQgACgf//////////BQJ6
AAIAAgECBQICAoAAAP//BAAAAAAAAPA/BQJ2AAIAAhACAAKB//////////8CBgICAgECAAIDAgMCAgIAAkQAAgcCQMgCCgUC
dwACAAIQAgACgf//////////AgQCAAICAgICAQIAAkQAAkQABQJyAAIBBQJxAAIIAgACgf//////////AgYFASwFBUhBU0gA
AgIFA2Q6AAUDZToAAgACAAIAAgAEAAAAAAAA8D8CAAIAAgIFA2JhcgUDZm9vAoH////////8GAIABQQxMjMAAoAACABbAgEF
AnQAAgACCAIAAoH//////////wIGBQEsBQVIQVNIAAIBBQEAAgACAAIAAgAEAAAAAAAA8D8CAAIAAgACgf////////wYAgEF
A2FsAAD+APsCAAABawF2EANkOjEUFAAAAAQAgXQCg1g7eQSBbgIEAf//bXz9qJqDwh8=`;

t.test(
  'a file of Redis 8.8 with RediSearch 8.0.2 has the indexes that were created there',
  async (t) => {
    const parts = [
      'a: ON HASH PREFIX 2 d: e: NOOFFSETS NOHL STOPWORDS 2 bar foo SCHEMA',
      't TAG CASESENSITIVE SEPARATOR ; SORTABLE UNF x AS y TEXT NOSTEM INDEXEMPTY n NUMERIC SORTABLE UNF',
      'g GEO INDEXMISSING z TEXT SORTABLE NOINDEX',
      'v VECTOR HNSW 12 TYPE FLOAT16 DIM 3 DISTANCE_METRIC COSINE M 7 EF_CONSTRUCTION 200 EF_RUNTIME 10',
      'w VECTOR FLAT 6 TYPE BFLOAT16 DIM 2 DISTANCE_METRIC IP q AS r TAG SEPARATOR ,',
    ];
    t.same(definitions(Buffer.from(SAVED_BY_REDIS, 'base64')), [
      'al: 123',
      '123: ON HASH PREFIX 1  STOPWORDS 0 SCHEMA t TAG SEPARATOR ,',
      parts.join(' '),
      'm: ON HASH PREFIX 1  SCHEMA t TAG SEPARATOR ,',
    ]);
  },
);

t.test('an index that balsa lacks is refused by name, or left out on request', async (t) => {
  const bytes = rediSearchFile(
    26,
    savedIndex('heavy', ['t\0', 0, 1, 8, UNSORTED, 0, [5]]),
    savedIndex('i'),
  );
  t.throws(() => imported(bytes), {
    message: /"heavy".*PHONETIC.*--skip-unsupported.*replica-search-indexes/,
  });
  t.match(definitions(bytes, { skipsUnsupported: true }), [/^i-alias/, /^i:/]);
  t.same(definitions(bytes, { ignoresIndexes: true }), []);
  t.throws(() => imported(archive(), { level: 3 }), { message: /feature level 3/ });
  for (const line of [
    'FT.SUGADD s a 1',
    '_FT.SYNUPDATE i g a',
    'FT.DICTADD d a',
    'FT.DROP i',
    'FT.DROPINDEX i DD',
  ])
    t.throws(() => imported(commands(line)), { message: /does not support the command/ });
  t.throws(() => imported(commands('SELECT 1', 'FT.CREATE i SCHEMA t TAG')), {
    message: /database 1/,
  });
});

const OF_REDIS: Buffer = commands(
  ...['FT._CREATEIFNX flushed SCHEMA t TAG', 'FLUSHDB', '_FT._CREATEIFNX i SCHEMA t TAG'],
  ...[
    '_FT._CREATEIFNX j SCHEMA t TAG',
    '_FT._ALIASADDIFNX a j',
    '_FT._ALIASADDIFNX b j',
    '_FT.ALIASUPDATE a i',
  ],
  ...[
    '_FT._DROPINDEXIFX b _FORCEKEEPDOCS',
    '_FT._ALIASDELIFX c',
    '_FT._ALTERIFNX i SCHEMA ADD g GEO',
  ],
);

t.test('the commands of an append-only file change the definitions', async (t) => {
  t.same(definitions(OF_REDIS), ['a: i', 'i: SCHEMA t TAG g GEO']);
  t.same(definitions(archive()), ['a: i', 'i: SCHEMA t TAG']);
});

t.test('damaged definitions are refused by the check, or load', async (t) => {
  const random = new Prng(SEED, 1);
  const files = FIELDS.map(([version, field]) =>
    rediSearchFile(version, savedIndex('i', field, version)),
  );
  let refused = 0;
  for (const file of [...files, archive(), OF_REDIS]) {
    for (let round = 0; round < 20 * ROUNDS; round++) {
      const bytes = Buffer.from(file);
      bytes[random.below(bytes.length)] ^= 1 << random.below(8);
      try {
        imported(bytes, { skipsUnsupported: round % 2 === 0 });
      } catch (error) {
        if (!(error instanceof FileProblem)) throw error;
        refused++;
      }
    }
  }
  t.ok(refused > 0);
});

/** The names of the indexes that are loaded, and the warnings. */
function leniently(bytes: Buffer, setup: Partial<ImportSetup> = {}): [string[], string[]] {
  const warnings: string[] = [];
  const all = definitions(bytes, {
    ...setup,
    skipsUnsupported: true,
    warn: (text) => warnings.push(text),
  });
  return [all.filter((line) => !line.includes('-alias')).map((line) => line[0]), warnings];
}

t.test('what is unknown in one index costs only that index, which is named', async (t) => {
  const plain = savedIndex('x');
  for (const [version, odd, reason] of [
    [26, plain.with(-5, 99), /unknown language/],
    [26, plain.with(1, 0x10_0053), /unknown option/],
    [26, plain.with(6, 0x400), /unknown option/],
    [26, savedIndex('x', ['f\0', 0, 0x40, 0, UNSORTED, 'more', [1]]), /unknown type/],
    [26, savedIndex('x', vector(2, 9, 0, 0, 3, 2, 0, 'more')), /unknown kind of vector/],
    [28, [...plain, 7, 'more'], /unknown layout in encoding version 28/],
    [28, plain.toSpliced(3, 0, [2]), /unknown layout in encoding version 28/],
  ]) {
    const [a, b] = [savedIndex('a'), savedIndex('b')];
    for (const indexes of [
      [odd, a, b],
      [a, odd, b],
      [a, b, odd],
    ]) {
      const bytes = rediSearchFile(version, ...indexes);
      const [names, warnings] = leniently(bytes);
      t.same([names, warnings.length], [['a', 'b'], 1]);
      t.match(warnings[0], /left out the search index "x"/);
      t.match(warnings[0], reason);
      t.throws(() => imported(bytes), { message: /"x".*--skip-unsupported/ });
    }
  }
  t.match(leniently(rediSearchFile(28, savedIndex('a'), [1, 2, 3])), [[], [/"a"/, /1 of 2/]]);
});

t.test('FILTER, TEMPORARY and SVS-VAMANA are loaded, and all keys are scanned', async (t) => {
  const field = vector(2, 3, 2048, 0, 3, 2, 0, 0x1_0804, 40, 250, 2, 20, [0.01]);
  const rule: Item[] = ['HASH\0', 1, '\0', 1, '@n>1\0', 0, 0, 0, [1], 0, 0];
  const bytes = rediSearchFile(
    27,
    ['i\0', 0x9253, 1, ...field, ...rule, 60_000, 0],
    savedIndex('j'),
  );
  t.equal(
    definitions(bytes)[1],
    `i: ON HASH PREFIX 1  FILTER @n>1 TEMPORARY 60 SCHEMA v VECTOR SVS-VAMANA 20 ${SHAPE} GRAPH_MAX_DEGREE 40 ` +
      'CONSTRUCTION_WINDOW_SIZE 250 SEARCH_WINDOW_SIZE 20 COMPRESSION LeanVec4x8 TRAINING_THRESHOLD 2048 REDUCE 2 EPSILON 0.01',
  );
  t.match(leniently(bytes, { level: 4 }), [['j'], [/"i".*FILTER/]]);
  t.same(definitions(commands('FT.CREATE i SKIPINITIALSCAN SCHEMA t TAG')), ['i: SCHEMA t TAG']);
});
