import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync, rmSync } from 'node:fs';
import path from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import t, { type Test } from 'tap';
import { type RealNode, ROOT, temporaryFolder } from '../../support/real-cluster.ts';
import { NEVER_PUSHED } from './dataset.ts';
import { ARCHIVES, open, Release } from './release.ts';
import { type Expected, readValues, type Values } from './values.ts';

const current = new Release(ROOT);

/** Unpacks an archive; the node has the directory `dir` in it. */
async function unpack(
  t: Test,
  archive: string,
  dir: string,
): Promise<{ node: RealNode; backup: string; expected: Expected }> {
  t.setTimeout(120_000);
  const folder = temporaryFolder('release');
  const node = await current.node(path.join(folder, dir));
  t.teardown(async () => {
    await node.stop('SIGKILL');
    rmSync(folder, { recursive: true });
  });
  execFileSync('tar', ['-xzf', path.join(ARCHIVES, archive), '-C', folder]);
  const expected = JSON.parse(readFileSync(path.join(folder, 'expected.json'), 'utf8'));
  if ((expected.level ?? 0) < 4)
    for (const values of [expected.snapshot, expected.end])
      values.probes = values.probes.map(inOldOrder);
  return { node, backup: path.join(folder, 'backup.balsa'), expected };
}

/** Release 0.3 lists matches by key. The node has reached feature level 4, where that must be asked for. */
function inOldOrder({ words, reply }: Values['probes'][number]): Values['probes'][number] {
  const isByKey = words[0] === 'FT.SEARCH' && !words.includes('SORTBY');
  return { words: isByKey ? [...words, 'SORTBY', '__key'] : words, reply };
}

async function holds(t: Test, node: RealNode, values: Values, when: string): Promise<boolean> {
  const found = await readValues(
    node,
    values.probes.map(({ words }) => words),
  );
  // tap takes seconds to compare this much, so it only shows differences.
  return isDeepStrictEqual(found, values) ? t.pass(when) : t.strictSame(found, values, when);
}

async function keeps(t: Test, node: RealNode, values: Values): Promise<void> {
  await open(node);
  if (!(await holds(t, node, values, 'after the first start'))) return;
  await node.call('RPUSH', NEVER_PUSHED, 'job');
  t.equal(
    await node.call('LPOP', NEVER_PUSHED),
    'job',
    'the client that was blocked takes nothing',
  );
  await node.call('RAFT.DEBUG', 'COMPACT');
  await node.stop('SIGKILL');
  await open(node);
  await holds(t, node, values, 'after a snapshot and a restart');
}

for (const archive of readdirSync(ARCHIVES)) {
  const name = path.basename(archive, '.tar.gz');

  t.test(`the snapshot and log of ${name} give the values that it had`, async (t) => {
    const { node, expected } = await unpack(t, archive, 'node');
    const { damages, snapshot, log } = current.verify('--dir', node.dir);
    t.same(damages, []);
    t.same([snapshot?.index, log?.last], expected.indexes);
    await keeps(t, node, expected.end);
  });

  t.test(`the backup of ${name} restores the values that it had`, async (t) => {
    const { node, backup, expected } = await unpack(t, archive, 'restored');
    t.same(current.verify(backup).damages, []);
    current.admin('restore', '--dir', node.dir, '--addr', `127.0.0.1:${node.port}`, backup);
    await keeps(t, node, expected.snapshot);
  });
}
