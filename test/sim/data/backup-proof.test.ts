/** `backup` succeeds only with what `restore` loads. */
import t from 'tap';
import { everyType } from '../../redis-files/fixture.ts';
import { SEED } from '../../support/seed.ts';
import { sharded } from '../groups/sharded-cluster.ts';
import { adminOn } from './sim-admin.ts';

function filled() {
  const s = sharded(SEED, [1, 1]);
  const node = s.leader(0);
  for (const words of everyType(300)) for (const i of [0, 1]) s.call(s.leader(i), ...words);
  s.must(node, 'SET', '{b}apart', 'x'.repeat(1000));
  s.must(node, 'SETRANGE', '{b}large', 600_000, 'x');
  const { run, machine } = adminOn(s.groups[0]);
  const backup = (...args) => run('backup', '--from', `${node.address.host}:6379`, ...args);
  return { s, node, run, machine, backup };
}

t.test('a snapshot that does not load fails the backup, and an older one stays', async (t) => {
  const { s, node, run, machine, backup } = filled();
  t.match(await backup('--all', 'all'), /^0 all/);
  // Each record is intact, but the snapshot claims one too few.
  const { changes } = node.server.node.replica.keyspace;
  changes.totals = { ...changes.totals, records: changes.totals.records - 1 };
  s.must(node, 'SET', 'b', 'later');
  const refused = /^1 [^\n]*could not be restored.*records of/;
  t.match(await backup('one'), refused);
  t.match(await backup('--all', '--force', 'all'), refused);
  t.same(machine.world.files.list('.'), ['all']);
  t.match(await run('verify', 'all'), /^0 /);
});

t.test('a value that does not fit into the memory of the job is named as unread', async (t) => {
  const { run, machine, backup } = filled();
  const { process } = machine.world;
  process.memory = () => ({ heap: process.limits.heap, total: 0 });
  t.match(await backup('--all', 'all'), /^0 .*only the checksums of \d+ large value/);
  t.match(await run('verify', 'all'), /^0 /);
});
