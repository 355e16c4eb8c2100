import { createRequire } from 'node:module';
import { runInThisContext } from 'node:vm';
import t from 'tap';
import { asFunction } from '../../tools/server-script.ts';

const MODULE = `import path, { posix as unix } from 'node:path';
import * as util from 'node:util';
const { EOL } = await import('node:os');
const results = [path === unix, util.format('%d µs', 1), EOL, import.meta.url, /é/.test('\\xe9')];
const text = 'import.meta; export { text }';
export { results, text };`;

t.test('the function gives what the module exports', async (t) => {
  const program = runInThisContext(asFunction(MODULE));
  t.same(await program(createRequire(import.meta.url), { url: 'file:///a.js' }), {
    results: [true, '1 µs', '\n', 'file:///a.js', true],
    text: 'import.meta; export { text }',
  });
});

t.test('its text is ASCII, and every line keeps its number', async (t) => {
  const lines = asFunction(MODULE).split('\n');
  t.match(lines.join(''), /^[ -~]*$/);
  t.equal(lines[4], MODULE.split('\n')[4]);
});
