import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { cpSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { sha1 } from '../../../src/base/sha1.ts';
import type { Words } from '../../conformance/generator.ts';
import { eventually, type RealNode, temporaryFolder } from '../../support/real-cluster.ts';
import { additionsFor } from './additions.ts';
import { BLOCKED, CHANGES, DATA, lines, PROGRAM_CHANGES, PROGRAMS } from './dataset.ts';
import { levelOf } from './previous.ts';
import { ARCHIVES, open, Release, SETTLE_MS, send } from './release.ts';
import { sensitiveEntries } from './sensitive-entries.ts';
import { type Expected, readValues } from './values.ts';

/** Has a release write a data directory and a backup, and records what it reads from them. See README.md. */
const [checkout, name] = process.argv.slice(2);
assert(checkout !== undefined && name !== undefined, 'Usage: generate.js CHECKOUT NAME');
const release = new Release(checkout);
const folder = temporaryFolder('release');
const sensitive = sensitiveEntries();

// A small heap makes the memory budget of an entry small enough to exceed quickly.
process.env['NODE_OPTIONS'] = '--max-old-space-size=512';

/** Commands that show the scripts, functions and users made under these names. */
function probes(...names: readonly string[]): Words[] {
  const run = [...PROGRAMS, ...PROGRAM_CHANGES, ...sensitive].filter(([name]) => name === 'EVAL');
  return [
    ['SCRIPT', 'EXISTS', ...run.map(([, source = '']) => sha1(source))],
    ['FUNCTION', 'LIST', 'WITHCODE'],
    ['ACL', 'LIST'],
    ...names.flatMap((name) =>
      lines(`
        EVALSHA ${sha1(`return 'loaded in the ${name}'`)} 0
        FCALL ${name} 1 ttl
        AUTH ${name} secret
        GET ttl
        RESET`),
    ),
  ];
}

async function write(node: RealNode): Promise<Expected> {
  await node.start();
  await node.call('RAFT.CLUSTER', 'INIT');
  const hasPrograms = Array.isArray(await node.say('FUNCTION', 'LIST'));
  await send(node, hasPrograms ? [...DATA, ...PROGRAMS] : DATA);
  const level = await levelOf(node);
  const added = await additionsFor(node);
  await send(node, added.data);
  for (const [i, words] of BLOCKED.entries()) {
    (await node.client()).call(...words).catch(() => {});
    const isBlocked = async () => (await node.info('clients'))['blocked_clients'] === `${i + 1}`;
    await eventually(`${words[0]} to block`, async () => (await isBlocked()) || undefined);
  }
  const snapshot = await readValues(
    node,
    hasPrograms ? [...probes('snapshot'), ...added.probes] : [],
  );
  await node.call('RAFT.DEBUG', 'COMPACT');
  const backup = path.join(folder, 'backup.balsa');
  release.admin('backup', '--from', `127.0.0.1:${node.port}`, backup);

  await send(node, [...CHANGES, ...added.changes]);
  if (hasPrograms) {
    await send(node, sensitiveEntries(added.recorded), true);
    await send(node, PROGRAM_CHANGES);
  }
  await sleep(SETTLE_MS);
  const end = await readValues(
    node,
    hasPrograms ? [...probes('snapshot', 'log'), ...added.probes] : [],
  );
  await node.stop('SIGKILL');

  const stored = release.verify('--dir', node.dir);
  assert(stored.snapshot !== null && stored.log !== null);
  assert.equal(
    stored.snapshot.index,
    release.verify(backup).snapshot?.index,
    'a later snapshot took the log tail',
  );
  return { snapshot, end, indexes: [stored.snapshot.index, stored.log.last], level };
}

const node = await release.node(path.join(folder, 'node'));
const copy = await release.node(path.join(folder, 'copy'));
try {
  const expected = await write(node);
  // What the release does not replay itself cannot be asked of a later one.
  cpSync(node.dir, copy.dir, { recursive: true });
  await open(copy);
  assert.deepEqual(
    await readValues(
      copy,
      expected.end.probes.map(({ words }) => words),
    ),
    expected.end,
  );

  writeFileSync(path.join(folder, 'expected.json'), JSON.stringify(expected));
  const archive = path.join(ARCHIVES, `${name}.tar.gz`);
  execFileSync('tar', ['-czf', archive, '-C', folder, 'node', 'backup.balsa', 'expected.json']);
  console.log(`Wrote ${archive}`);
} finally {
  await Promise.all([node.stop('SIGKILL'), copy.stop('SIGKILL')]);
  rmSync(folder, { recursive: true });
}
