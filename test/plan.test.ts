import { existsSync } from 'node:fs';
import t from 'tap';
import { EARLY, ISOLATED, isListed, LINGERING, LONG, WAITING } from './plan.ts';

t.test('every entry names a test file or a directory', async (t) => {
  const missing = [...LONG, ...WAITING, ...ISOLATED, ...LINGERING, ...EARLY]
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
