import { readFileSync } from 'node:fs';
import t from 'tap';
import { FIFTH_LEVEL, FOURTH_LEVEL } from '../../src/base/feature-level.ts';
import { missingTypeOf } from '../../src/commands/missing-types.ts';
import { wholeTable } from '../../src/commands/whole-table.ts';
import { Harness } from './harness.ts';
import { Runner } from './scripting/runner.ts';

const EXAMPLES: readonly (readonly [string, string])[] = [
  ['ARSET', 'array'],
  ['arLastItems', 'array'],
  ['VADD', 'vector set'],
  ['TS.ADD', 'time series'],
  ['cf.add', 'cuckoo filter'],
  ['CMS.INCRBY', 'count-min sketch'],
  ['TOPK.ADD', 'top-k'],
  ['TDIGEST.ADD', 't-digest'],
];

const reasonFor = (type: string) =>
  `Not supported: balsa has no ${type} type. See "Missing data types" in docs/commands.md.`;

t.test('a command of a missing type is told the type and the page', async (t) => {
  for (const [name, type] of EXAMPLES) {
    t.equal(missingTypeOf(name), type);
    t.same(new Harness().call(name, 'k', '1'), {
      error: `ERR unknown command '${name}'. ${reasonFor(type)}`,
    });
  }
  t.match(readFileSync('docs/commands.md', 'utf8'), /^## Missing data types$/m);
});

t.test('no other command belongs to a missing type', async (t) => {
  const names = wholeTable()
    .list()
    .map(({ name }) => name);
  const others = [...names, 'arsets', 'xvadd', 'ts', 'cfadd', ''];
  t.same(
    others.filter((name) => missingTypeOf(name) !== null),
    [],
  );
});

t.test('a script is told from level 5 on', async (t) => {
  const script = "return redis.pcall(ARGV[1], 'k', '1').err";
  const unknown = 'ERR Unknown Redis command called from script';
  for (const [name, type] of EXAMPLES) {
    t.equal(new Runner(FOURTH_LEVEL).call('EVAL', script, '0', name), unknown);
    t.equal(
      new Runner(FIFTH_LEVEL).call('EVAL', script, '0', name),
      `${unknown}. ${reasonFor(type)}`,
    );
  }
  t.equal(new Runner(FIFTH_LEVEL).call('EVAL', script, '0', 'NOSUCH'), unknown);
});
