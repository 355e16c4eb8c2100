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
  t.throws(
    () => new DataFolder(path.join(base, 'one'), { groups: 1, nodes: 3 }),
    /data of one node/,
  );
  putLog(path.join(base, 'three', 'node3'));
  for (const count of [1, 2])
    t.throws(
      () => new DataFolder(path.join(base, 'three'), { groups: 1, nodes: count }),
      /Use nodes: 3 or more/,
    );
  t.equal(new DataFolder(path.join(base, 'three'), { groups: 1, nodes: 5 }).nodes.length, 5);
});

t.test('a sharded cluster opens only in its own shape, and with all its groups', async (t) => {
  const dir = path.join(base, 'groups');
  const shape = { groups: 2, nodes: 3 };
  t.throws(() => new DataFolder(path.join(base, 'one'), shape), /data of one group/);
  putLog(path.join(dir, 'group1', 'node1'));
  const interrupted = new DataFolder(dir, shape);
  for (const folder of interrupted.nodes) putLog(folder);
  interrupted.markFormed();
  for (const [groups, nodes] of [
    [1, 1],
    [1, 3],
    [3, 3],
    [2, 1],
    [2, 5],
  ])
    t.throws(() => new DataFolder(dir, { groups, nodes }), /Use groups: 2 and nodes: 3/);
  t.notOk(new DataFolder(dir, shape).isNew);
  rmSync(path.join(dir, 'group2'), { recursive: true });
  t.throws(() => new DataFolder(dir, shape), /data of group2 is missing/);
});

t.test('a failed start removes only directories that are new and hold no data', async (t) => {
  new DataFolder(path.join(base, 'a', 'b'), { groups: 1, nodes: 1 }).undoCreation();
  t.notOk(existsSync(path.join(base, 'a')));
  new DataFolder(base, { groups: 1, nodes: 1 }).undoCreation();
  t.ok(existsSync(base));
  const used = new DataFolder(path.join(base, 'used'), { groups: 1, nodes: 1 });
  putLog(used.path);
  used.undoCreation();
  used.removeIfTemporary();
  t.ok(existsSync(used.path));
});

t.test('a failed start leaves what others have put into its new directory', async (t) => {
  const shape = { groups: 1, nodes: 1 };
  const outer = new DataFolder(path.join(base, 'shared'), shape);
  const inner = new DataFolder(path.join(outer.path, 'inner'), shape);
  putLog(inner.path);
  outer.undoCreation();
  t.notOk(new DataFolder(inner.path, shape).isNew);
});

t.test('a directory that cannot be created is refused with the code of the system', async (t) => {
  t.throws(() => new DataFolder('/proc/balsa', { groups: 1, nodes: 1 }), {
    code: /^E/,
    message: /Cannot use \/proc/,
  });
});
