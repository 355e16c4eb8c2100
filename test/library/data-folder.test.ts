import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { DataFolder } from '../../src/library/data-folder.ts';
import { temporaryFolder } from '../support/real-cluster.ts';

const base = temporaryFolder('data-folder');
t.teardown(() => rmSync(base, { recursive: true, force: true }));

function putLog(folder: string): void {
  mkdirSync(folder, { recursive: true });
  writeFileSync(path.join(folder, 'redisraft.db'), '');
}

t.test('a number of nodes that would ignore data is refused', async (t) => {
  putLog(path.join(base, 'one'));
  t.throws(() => new DataFolder(path.join(base, 'one'), 3), /data of one node/);
  putLog(path.join(base, 'three', 'node3'));
  for (const count of [1, 2])
    t.throws(() => new DataFolder(path.join(base, 'three'), count), /Use nodes: 3 or more/);
  t.equal(new DataFolder(path.join(base, 'three'), 5).nodes.length, 5);
});

t.test('a failed start removes only directories that are new and hold no data', async (t) => {
  new DataFolder(path.join(base, 'a', 'b'), 1).undoCreation();
  t.notOk(existsSync(path.join(base, 'a')));
  new DataFolder(base, 1).undoCreation();
  t.ok(existsSync(base));
  const used = new DataFolder(path.join(base, 'used'), 1);
  putLog(used.path);
  used.undoCreation();
  used.removeIfTemporary();
  t.ok(existsSync(used.path));
});

t.test('a directory that cannot be created is refused with the code of the system', async (t) => {
  t.throws(() => new DataFolder('/proc/balsa', 1), { code: /^E/, message: /Cannot use \/proc/ });
});
