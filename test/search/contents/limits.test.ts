import t from 'tap';
import { MIN_ENTRY_BYTES } from '../../../src/budget/budget.ts';
import { beginEntry } from '../../../src/commands/entry-budget.ts';
import { indexesOf } from '../../../src/search/contents/indexes.ts';
import { Harness } from '../../commands/harness.ts';

const list = (count, item) => `{"t":[${`${item},`.repeat(count - 1)}${item}]}`;
const distinct = (count) => Array.from({ length: count }, (_, i) => `w${i}`).join();

/** A node whose leader has a heap of at most 512 MB. */
function small(definition: string) {
  const h = new Harness();
  h.keyspace.entryBytes = MIN_ENTRY_BYTES;
  h.call('FT.CREATE', 'i', ...definition.split(' '));
  const found = () => h.call('FT.SEARCH', 'i', '*', 'LIMIT', '0', '0');
  return { h, found, index: indexesOf(h.keyspace).find('i') };
}

t.test('a document whose values do not fit into a small heap is an indexing failure', async (t) => {
  const vector = 'VECTOR FLAT 6 TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2';
  for (const [field, value] of [
    ['$.t[*] AS t NUMERIC', list(5_000_000, 1)],
    ['$.t AS t NUMERIC', list(1_000_000, 1)],
    ['$.t AS t TAG', list(1_000_000, '"a"')],
    [`$.t[*] AS t ${vector}`, list(200_000, '[1]')],
    ['t TAG', distinct(400_000)],
    ['t TEXT', distinct(400_000)],
    ['t TEXT', 'Ä'.repeat(2_000_000)],
  ]) {
    const isJson = field[0] === '$';
    const { h, found, index } = small(`ON ${isJson ? 'JSON' : 'HASH'} SCHEMA ${field}`);
    h.call(...(isJson ? ['JSON.SET', 'd', '$'] : ['HSET', 'd', 't']), value);
    t.same([found(), index.count().failures], [[0], 1], field);
  }
});

t.test('a long text of few different words fits', async (t) => {
  const { h, found } = small('SCHEMA t TEXT');
  h.call('HSET', 'd', 't', 'red green '.repeat(200_000));
  t.same(found(), [1]);
});

t.test('the limit follows the leader, and holds for entries from level 4 on', async (t) => {
  const { h, found } = small('ON JSON SCHEMA $.t[*] AS t TAG');
  h.keyspace.level = 3;
  h.call('JSON.SET', 'd', '$', list(320_000, '"a"'));
  t.same(found(), [0], 'a read');
  h.budget.isForEntry = true;
  t.same(found(), [1], 'an entry of level 3');
  h.keyspace.raiseLevel(4);
  t.same(found(), [0]);
  h.keyspace.entryBytes = 2 * MIN_ENTRY_BYTES;
  t.same(found(), [1]);
  h.keyspace.entryBytes = MIN_ENTRY_BYTES;
  t.same(found(), [0]);
});

t.test('whether an index is too large does not depend on what a node has indexed', async (t) => {
  for (const steps of [0, 5, 20]) {
    const { h, index } = small('SCHEMA t TAG');
    for (let i = 0; i < 20; i++) h.call('HSET', `d${i}`, 't', distinct(100));
    for (let i = 0; i < steps; i++) index.step();
    t.equal(index.catchUp(MIN_ENTRY_BYTES, 66_000), false);
    t.equal(index.changedKeys > 0, steps < 20, 'it stops at the limit');
    for (let i = 10; i < 20; i++) h.call('DEL', `d${i}`);
    t.same([index.catchUp(MIN_ENTRY_BYTES, 66_000), index.weight], [true, 59_420]);
  }
});

t.test('the indexes of one entry share the limit, whatever a node has indexed', async (t) => {
  const names = Array.from({ length: 100 }, (_, i) => `i${i}`);
  for (const prebuilt of [0, 40]) {
    const h = new Harness();
    h.keyspace.entryBytes = MIN_ENTRY_BYTES;
    for (const name of names) h.call('FT.CREATE', name, 'SCHEMA', 't', 'TAG');
    // A long key is the cheapest way to a heavy index.
    h.call('HSET', 'k'.repeat(4_000_000), 't', 'a');
    const indexes = names.map((name) => indexesOf(h.keyspace).find(name));
    for (const index of indexes.slice(30, prebuilt)) index.catchUp(MIN_ENTRY_BYTES, Infinity);
    const search = (name) => h.call('FT.SEARCH', name, '@t:{b}', 'NOCONTENT');
    beginEntry(h.budget, h.keyspace);
    for (let i = 0; i < 40; i++) search('i0');
    const replies = names.map(search);
    t.same(replies.slice(0, 33), Array(33).fill([0]), 'each index counts once');
    t.match(replies.slice(33), Array(67).fill({ error: /^OOM the indexes/ }));
    t.equal(indexes.filter(({ keys }) => keys.size > 0).length, Math.max(34, prebuilt));
    h.keyspace.level = 3;
    t.same(search('i34'), [0], 'level 3 has no limit');
    h.keyspace.raiseLevel(4);
    beginEntry(h.budget, h.keyspace);
    t.same(search('i35'), [0], 'the next entry starts anew');
  }
});

t.test('RETURN and SORTBY cannot multiply a document beyond the limit', async (t) => {
  const { h } = small('ON JSON SCHEMA $.t AS t TAG NOINDEX');
  h.call('JSON.SET', 'd', '$', list(1_000_000, '"a"'));
  const refused = { error: /too much memory/ };
  const path = `$[${Array(200).fill('"t"')}]`;
  t.match(h.call('FT.SEARCH', 'i', '*', 'RETURN', '1', path, 'DIALECT', '3'), refused);
  t.match(h.call('FT.SEARCH', 'i', '*', 'NOCONTENT', 'SORTBY', 't'), refused);
});

t.test('the tables of many fields are made only within the limits', async (t) => {
  const h = new Harness();
  h.keyspace.entryBytes = MIN_ENTRY_BYTES;
  const names = Array.from({ length: 100 }, (_, i) => `i${i}`);
  const fields = Array.from({ length: 500 }, (_, i) => [`f${i}`, 'TAG']).flat();
  for (const name of names) h.call('FT.CREATE', name, 'SCHEMA', ...fields);
  const indexes = indexesOf(h.keyspace);
  t.equal(indexes.all().length, 100);
  t.ok(indexes.bytes < 1_000_000, `${indexes.bytes} bytes before the first document`);
  h.call('HSET', 'd', 'f0', 'a');
  beginEntry(h.budget, h.keyspace);
  const replies = names.map((name) => h.call('FT.SEARCH', name, '@f0:{a}', 'NOCONTENT'));
  t.same(replies.slice(0, 16), Array(16).fill([1, 'd']));
  t.match(replies.slice(16), Array(84).fill({ error: /^OOM the indexes/ }));
});
