import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { CodeCache } from '../../../src/world/service/code-cache.ts';
import { temporaryFolder } from '../../support/real-cluster.ts';

const base = temporaryFolder('code-cache');
t.teardown(() => rmSync(base, { recursive: true, force: true }));

t.test('code is returned only undamaged, and only for its own source', async (t) => {
  const folder = path.join(base, 'cache');
  const cache = new CodeCache(folder, 'source 1');
  t.equal(cache.read(), undefined);
  t.ok(cache.write(Buffer.from('code')));
  t.equal(String(cache.read()), 'code');
  t.equal(new CodeCache(folder, 'source 2').read(), undefined);
  const file = path.join(folder, readdirSync(folder)[0]);
  writeFileSync(file, readFileSync(file).fill('x', 0, 1));
  t.equal(cache.read(), undefined);
});

t.test('a folder that cannot be written is no error', async (t) => {
  writeFileSync(path.join(base, 'file'), '');
  t.equal(new CodeCache(path.join(base, 'file', 'cache'), '').write(Buffer.from('code')), false);
});
