import t from 'tap';
import { withSourceLines } from '../../src/world/source-lines.ts';

t.test('a compiled location becomes the line of its source', async (t) => {
  const { stack } = new Error('This stands on the fifth line');
  t.match(withSourceLines(stack), /test\/world\/source-lines\.test\.ts:5\b/);
});

t.test('a location without a map stays', async (t) => {
  t.equal(withSourceLines('at dist/src/gone.js:3:4'), 'at dist/src/gone.js:3:4');
});
