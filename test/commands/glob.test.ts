import t from 'tap';
import { Budget } from '../../src/budget/budget.ts';
import { Glob, globMatches } from '../../src/commands/glob.ts';
import { Meter } from './twin-keyspaces.ts';

const CASES: readonly [string, readonly string[], readonly string[]][] = [
  ['hello', ['hello'], ['hell', 'helloo', 'Hello', '']],
  ['h?llo', ['hello', 'hxllo'], ['hllo', 'heello']],
  ['h*llo', ['hllo', 'heeeello'], ['hell', 'xhllo']],
  ['h[ae]llo', ['hello', 'hallo'], ['hillo']],
  ['h[^e]llo', ['hallo', 'hbllo'], ['hello']],
  ['h[a-b]llo', ['hallo', 'hbllo'], ['hcllo']],
  ['h[b-a]llo', ['hallo', 'hbllo'], ['hcllo']],
  ['\\*', ['*'], ['x', '\\*']],
  ['[\\]]', [']'], ['\\']],
  ['a\\', ['a\\'], ['a']],
  ['[', [], ['[', 'a']],
  ['[^', ['a', '['], ['', 'ab']],
  ['[a', ['a'], ['b', '[a']],
  ['*', ['a', 'abc'], ['']],
  ['', [''], ['a']],
  ['a**b*', ['ab', 'axb', 'abc'], ['a', 'ba']],
  ['*a*b', ['ab', 'xaxb', 'aabb'], ['ba', 'abx']],
  ['[a-\xe9]', ['a', 'A', '\xe9'], ['b', '\x80']],
];

t.test('patterns match what Redis matches', async (t) => {
  for (const [pattern, yes, no] of CASES) {
    for (const text of yes) t.equal(globMatches(pattern, text), true, `${pattern} and ${text}`);
    for (const text of no) t.equal(globMatches(pattern, text), false, `${pattern} and ${text}`);
  }
});

t.test('hostile patterns take fewer steps than pattern times text', async (t) => {
  const text = 'a'.repeat(20_000);
  for (const pattern of [`${'a*'.repeat(500)}b`, `${'*a'.repeat(1000)}c`]) {
    const budget = new Budget();
    t.equal(new Glob(pattern, budget).matches(text), false);
    t.ok(budget.spentSteps < pattern.length * text.length, `${budget.spentSteps} steps`);
  }
});

t.test('more than a thousand stars match nothing', async (t) => {
  t.equal(globMatches('*a'.repeat(1000), 'a'.repeat(1000)), true);
  t.equal(globMatches('*a'.repeat(1001), 'a'.repeat(1001)), false);
});

t.test('what a match costs depends on its chars alone, and is counted', async (t) => {
  // Reading the class again for each char would take hours.
  const glob = new Glob(`*[${'b'.repeat(2_000_000)}]`, new Budget());
  t.equal(glob.matches(`${'a'.repeat(1_000_000)}b`), true);
  const limits = { steps: 20_000_000, bytes: Number.POSITIVE_INFINITY };
  const worst = new Glob(`*${'a'.repeat(100_000)}b`, new Meter(limits));
  t.throws(() => worst.matches('a'.repeat(1_000_000)), { message: /no steps/ });
});
