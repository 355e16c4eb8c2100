import { readFileSync } from 'node:fs';
import t from 'tap';
import { withSourceLines } from '../../../src/world/service/source-lines.ts';
import { inCheckout } from '../../checkout.ts';

t.test('a compiled location becomes the line of its source', async (t) => {
  const { stack } = new Error('This stands on the seventh line');
  t.match(withSourceLines(stack), /test\/world\/service\/source-lines\.test\.ts:7\b/);
});

t.test('a location without a map stays', async (t) => {
  t.equal(withSourceLines('at dist/src/gone.js:3:4'), 'at dist/src/gone.js:3:4');
});

t.test('a bundle leads to its sources, also when it is installed below another dist', async (t) => {
  const lines = (file) => readFileSync(inCheckout(file), 'utf8').split('\n');
  const place = (file) =>
    lines(file).findIndex((line) => line.includes('throw new AssertionError(message)'));
  const bundle = 'dist/bundle/server-script.js';
  const [line, source] = [place(bundle) + 1, place('src/base/assert.ts') + 1];
  t.equal(
    withSourceLines(`at /srv/dist/app/balsa/${bundle}:${line}:20`),
    `at /srv/dist/app/balsa/src/base/assert.ts:${source}`,
  );
});
