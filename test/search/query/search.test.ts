import { deepStrictEqual } from 'node:assert';
import t from 'tap';
import { Prng } from '../../../src/base/prng.ts';
import { Journal } from '../../../src/keyspace/undo/journal.ts';
import { indexesOf } from '../../../src/search/contents/indexes.ts';
import { Harness } from '../../commands/harness.ts';
import { SEED } from '../../support/seed.ts';
import { creation, pick, randomSearch, randomWrite, scan } from '../model.ts';

const CASES = Number(process.env['CASES'] ?? 400);
const TYPES = ['HASH', 'JSON'];

function randomChange(random: Prng, keys: number): string[] {
  const key = () => `${random.chance(0.9) ? 'd' : 'other'}:${random.below(keys)}`;
  if (random.chance(0.3 / keys)) return pick(random, [['SWAPDB', '0', '1'], ['FLUSHDB']]);
  if (random.chance(0.6)) return randomWrite(random, key());
  const field = pick(random, [...'tsnwgvx']);
  return pick(random, [
    ['DEL', key()],
    ['SET', key(), 'text'],
    ['RENAME', key(), key()],
    ['COPY', key(), key(), 'REPLACE'],
    ['MOVE', key(), '1'],
    ['HDEL', key(), field],
    ['HINCRBYFLOAT', key(), 'n', '0.5'],
    ['JSON.DEL', key(), `$.${field}`],
    ['JSON.ARRAPPEND', key(), '$.t', '"blue"'],
    ['PEXPIRE', key(), `${random.below(300)}`],
    ['HPEXPIRE', key(), `${random.below(300)}`, 'FIELDS', '1', field],
  ]);
}

/** Both nodes get the same commands. One works on its index now and then; the other starts over each time. */
function change(random: Prng, nodes: Harness[], keys: number): void {
  const journals = random.chance(0.2) ? nodes.map(({ keyspace }) => new Journal(keyspace)) : [];
  for (let left = random.below(keys / 2); left > 0; left--) {
    const words = randomChange(random, keys);
    for (const node of nodes) node.call(...words);
    if (random.chance(0.5)) indexesOf(nodes[0].keyspace).find(pick(random, TYPES))?.step();
  }
  for (const journal of journals) journal.rollBack();
  // While it follows, what has expired stays in the tables.
  const isFollowing = random.chance(0.3);
  for (const node of nodes) {
    node.keyspace.isFollowing = isFollowing;
    node.pass(50);
    for (const on of TYPES) node.call(...creation(on));
  }
  indexesOf(nodes[1].keyspace).clear();
}

for (const [keys, perRound, level] of [
  [40, 5, 3],
  [40, 5, 4],
  [40, 5, 5],
  [1200, 80, 5],
])
  t.test(
    `random queries on ${keys} keys at level ${level} agree with a scan, and cost the same on a rebuilt index`,
    async (t) => {
      const random = new Prng(keys, SEED);
      const nodes = [new Harness(), new Harness()];
      for (const { keyspace } of nodes) keyspace.level = level;
      const versionOf = (key) => nodes[0].keyspace.database(0).writtenAt(key);
      let found = 0;
      for (let done = 0; done < CASES; done += perRound) {
        change(random, nodes, keys);
        const on = pick(random, TYPES);
        const documents = scan((...words) => nodes[0].call(...words), on, versionOf);
        for (let i = 0; i < perRound; i++) {
          const { words, expected } = randomSearch(random, on, level);
          const reply = expected(documents);
          for (const node of nodes)
            deepStrictEqual({ words, reply: node.call(...words) }, { words, reply });
          deepStrictEqual([words, nodes[0].budget.spentSteps], [words, nodes[1].budget.spentSteps]);
          found += Math.sign(reply[0]);
        }
        deepStrictEqual(nodes[0].call('FT.INFO', on), nodes[1].call('FT.INFO', on));
        for (const { keyspace } of nodes) {
          keyspace.isFollowing = false;
          keyspace.advance(keyspace.clock, keyspace.index);
        }
      }
      t.ok(found > CASES / 3, `${found} queries had matches`);
    },
  );

const PIECES = [
  ...'()[]{}|-*@:$"\'\\%~;,= \0\xff',
  '=>',
  '@v',
  '$v',
  'KNN',
  '1e999',
  'inf',
  'AS',
  '=>{',
  '-1',
];

function damaged(random: Prng, given: string[]): string[] {
  const words = [...given];
  for (let left = random.below(3); left >= 0; left--) {
    const i = random.chance(0.6) ? 2 : 1 + random.below(words.length - 1);
    const at = random.below(words[i].length + 1);
    if (random.chance(0.2)) words.splice(i, random.below(3), pick(random, words));
    else
      words[i] =
        words[i].slice(0, at) + pick(random, PIECES) + words[i].slice(at + random.below(4));
  }
  return words;
}

t.test('damaged queries and definitions get a reply, and never throw', async (t) => {
  const random = new Prng(1, SEED);
  const h = new Harness();
  for (const on of TYPES) h.call(...creation(on));
  for (let i = 0; i < 10; i++) h.call(...randomWrite(random, `d:${i}`));
  let refused = 0;
  for (let i = 0; i < 5 * CASES; i++) {
    const on = pick(random, TYPES);
    const search = [...randomSearch(random, on).words, 'DIALECT', `${1 + (i % 3)}`].with(
      3,
      'WITHSORTKEYS',
    );
    if (h.call(...damaged(random, search)).error !== undefined) refused++;
    if (h.call(...damaged(random, creation(on)).with(1, 'new')) !== 'OK') continue;
    h.call(...search.with(1, 'new'));
    deepStrictEqual(h.call('FT.DROPINDEX', 'new'), 'OK');
  }
  t.ok(refused > CASES && refused < 5 * CASES, `${refused} were refused`);
});
