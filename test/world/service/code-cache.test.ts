import {
  chmodSync,
  chownSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { CodeCache, userCacheFolders } from '../../../src/world/service/code-cache.ts';
import { temporaryFolder } from '../../support/real-cluster.ts';

const base = temporaryFolder('code-cache');
t.teardown(() => rmSync(base, { recursive: true, force: true }));

const code = (): Buffer => Buffer.from('code');

/** A folder with cached code. `open` makes a cache on it, with changes to its setup. */
function filled() {
  const folder = path.join(mkdtempSync(`${base}/`), 'cache');
  const setup = { folders: [folder], source: 'source 1', sourceOwner: 0, hasOptions: false };
  const open = (changes = {}): CodeCache => new CodeCache({ ...setup, ...changes });
  const umask = process.umask(0o077);
  open().write(code);
  process.umask(umask);
  return { folder, file: path.join(folder, readdirSync(folder)[0]), open };
}

t.test('code is returned only undamaged, and only for its own source', async (t) => {
  const { file, open } = filled();
  t.same(open().read(), code());
  t.equal(open({ source: 'source 2' }).read(), undefined);
  for (const damaged of [readFileSync(file).fill('x', 0, 1), '']) {
    writeFileSync(file, damaged);
    t.equal(open().read(), undefined);
  }
});

t.test('other users can read it, and it is ignored if they can write it', async (t) => {
  const { folder, file, open } = filled();
  t.same([statSync(folder).mode & 0o777, statSync(file).mode & 0o777], [0o755, 0o644]);
  chmodSync(file, 0o664);
  t.equal(open().read(), undefined);
  open().write(code);
  t.same(open().read(), code());
  chmodSync(folder, 0o757);
  t.equal(open().read(), undefined);
  t.notOk(open().write(code));
});

const skip = process.getuid?.() !== 0 && 'only root can give a file away';

t.test("another user's file is read only if the program is theirs too", { skip }, async (t) => {
  const { file, open } = filled();
  chownSync(file, 4711, 0);
  t.equal(open().read(), undefined);
  t.same(open({ sourceOwner: 4711 }).read(), code());
});

t.test('a folder that cannot be written is passed over, at no cost', async (t) => {
  const { folder, file, open } = filled();
  const impossible = path.join(file, 'cache');
  t.notOk(open({ folders: [impossible] }).write(() => Buffer.from(`${t.fail('code was made')}`)));
  const cache = open({ folders: [impossible, folder], source: 'source 2' });
  t.ok(cache.write(code));
  t.same(cache.read(), code());
});

t.test("the user's code is preferred to the package's, which V8 may have rejected", async (t) => {
  const { folder, open } = filled();
  const ofUser = path.join(folder, 'user');
  open({ folders: [ofUser] }).write(() => Buffer.from('newer'));
  t.equal(String(open({ folders: [folder, ofUser] }).read()), 'newer');
});

t.test('a process with options tries the usual code, and does not replace it', async (t) => {
  const { open } = filled();
  const cache = open({ hasOptions: true });
  t.same(cache.read(), code());
  cache.write(() => Buffer.from('other'));
  t.same([cache.read(), open().read()].map(String), ['other', 'code']);
});

t.test("the user's folder is the first absolute one that the environment names", async (t) => {
  t.same(userCacheFolders({ CACHE_DIRECTORY: '/a:/b', HOME: '/h' }), ['/a']);
  t.same(userCacheFolders({ XDG_CACHE_HOME: '/x', HOME: '/h' }), ['/x/balsa']);
  t.same(userCacheFolders({ XDG_CACHE_HOME: 'x', HOME: '/h' }), ['/h/.cache/balsa']);
  t.same(userCacheFolders({ HOME: '' }), []);
});
