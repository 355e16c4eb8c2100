import { existsSync, readdirSync } from 'node:fs';
import t from 'tap';
import {
  ALWAYS_QUICK,
  EXCLUSIVE,
  ISOLATED,
  isListed,
  quickSet,
  REWRITTEN,
  WAITING,
} from './plan.ts';
import { readCosts } from './support/runner/costs.ts';

t.test('every entry names a test file or a directory', async (t) => {
  const missing = [...ALWAYS_QUICK, ...WAITING, ...EXCLUSIVE, ...ISOLATED, ...REWRITTEN]
    .map((entry) => `test/${entry.replace(/^!/, '')}${entry.endsWith('/') ? '' : '.test.ts'}`)
    .filter((place) => !existsSync(place));
  t.same(missing, []);
});

t.test('a file matches by its whole name or its directory, unless it is excepted', async (t) => {
  const listed = ['a/x', 'a/y', 'a/b/y', 'ab/x', 'c', 'cd'].filter((name) =>
    isListed(['a/', '!a/y', 'c'], `dist/test/${name}.test.js`),
  );
  t.same(listed, ['a/x', 'a/b/y', 'c']);
});

t.test('the quick set has cheap and new files, and the cheapest of a costly area', async (t) => {
  const costs = {
    'a/cheap': 0.3,
    'a/dear': 9,
    'a/b/dear': 2,
    'a/b/c/dearer': 3,
    'a/d/x': 9,
    tidy: 15,
  };
  const quick = quickSet([...Object.keys(costs), 'a/new', 'system/new'], costs);
  t.same([...quick].sort(), ['a/b/dear', 'a/cheap', 'a/new', 'tidy']);
});

t.test('every directory of test/ that has tests is in the quick set', async (t) => {
  const files = readdirSync('test', { recursive: true }).filter((f) => f.endsWith('.test.ts'));
  const directories = (some) => [...new Set([...some].map((file) => file.split('/')[0]))].sort();
  t.same(directories(quickSet(files, readCosts())), directories(files));
});
