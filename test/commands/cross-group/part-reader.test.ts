import t from 'tap';
import { Prng } from '../../../src/base/prng.ts';
import { decodeHead, encodeHead } from '../../../src/commands/cross-group/format.ts';
import { commandsOfPart, readPart } from '../../../src/commands/cross-group/part-reader.ts';
import { wholeTable } from '../../../src/commands/whole-table.ts';
import { Args } from '../../../src/resp/args.ts';
import { isError } from '../../../src/resp/reply.ts';
import { sharedScripts } from '../../../src/world/lua-scripts.ts';

const table = wholeTable(sharedScripts);
const keys = [{ db: 1, key: 'k\xff"' }];
const TERMS = {
  checks: 1,
  keys,
  patterns: [{ db: -1, key: '*' }],
  ranges: [{ first: 0, last: 9 }],
  maxLoan: 5,
  loans: [{ group: 'g', keys, time: 7, size: 0, memory: 512, isShort: false }],
  scripts: { a: 'return 1', b: null },
  seed: 3,
  time: 7,
  guesses: true,
  original: ['del', 'k'],
};
const HEADS = [
  {
    call: 'prepare',
    id: 'x',
    mayWait: true,
    isShared: false,
    home: 'g',
    timeout: 1000,
    protocol: 3,
  },
  {
    call: 'decide',
    id: 'x',
    mayWait: false,
    isShared: false,
    since: 0,
    writers: ['g'],
    isChained: true,
  },
  { call: 'read', id: '', mayWait: true, isShared: true, since: 12 },
];
const REST = [
  '',
  '1',
  '0',
  '5',
  'w',
  '0',
  '2',
  'exists',
  'a',
  '1',
  '4',
  'eval',
  'return 1',
  '1',
  'b',
];
const ODD = [
  null,
  true,
  -1,
  0,
  1,
  3,
  0.5,
  1e300,
  '',
  'x',
  'mget',
  'raft.exec',
  [],
  [null],
  [[]],
  {},
  [{}],
];

t.test('a head is read as it was written', async (t) => {
  for (const head of HEADS) t.hasStrict(decodeHead(encodeHead(head, TERMS)), { ...head, ...TERMS });
});

t.test('a damaged part is refused, or has well-formed keys and commands', async (t) => {
  const random = new Prng(0, Number(process.env['SEED'] ?? 1));
  const any = (list) => list[random.below(list.length)];
  const damage = (value) => {
    const name = any(Object.keys(value));
    if (value[name] && typeof value[name] === 'object' && random.chance(0.8)) damage(value[name]);
    else value[name] = any(ODD);
  };
  const counts = { refused: 0, read: 0, malformed: 0 };
  for (let round = 0; round < 20_000; round++) {
    const head = JSON.parse(encodeHead(any(HEADS), TERMS));
    const rest = REST.slice(0, random.chance(0.1) ? 2 + random.below(REST.length) : undefined);
    damage(any([head, head[4], rest]));
    const args = Args.of(['raft.part', JSON.stringify(head), ...rest.map(String)]);
    const part = readPart(table, args);
    counts[isError(part) ? 'refused' : 'read']++;
    if (isError(part)) continue;
    const isSound =
      part.keys.every(
        ({ db, key }) => Number.isInteger(db) && db >= 0 && typeof key === 'string',
      ) && commandsOfPart(table, args).every(({ count }) => count > 0);
    if (!isSound) counts.malformed++;
  }
  t.equal(counts.malformed, 0);
  t.ok(counts.read > 2000 && counts.refused > 2000, JSON.stringify(counts));
});
