/** The files of `backup --all` belong together. */
import t from 'tap';
import { addressOf, sharded } from '../groups/sharded-cluster.ts';
import { copyFolder } from '../swarm/actions/backups.ts';
import { adminOn } from './sim-admin.ts';

const RESTORE = ['restore', '--dir', 'new', '--addr', 'a:1,b:1,c:1', 'monday'];

async function twoBackups(seed: number) {
  const s = sharded(seed, [1, 1, 1]);
  const { run, machine } = adminOn(s.groups[0]);
  for (const day of ['monday', 'tuesday'])
    await run('backup', '--all', '--from', addressOf(s.leader(0)), day);
  for (const node of s.nodes) node.crash('kill');
  const restored = async (...args: string[]) => {
    const node = s.start(1).node(0);
    const { name } = node.machine;
    node.crash('kill');
    node.machine.disk.erase();
    node.machine.restart();
    await run('restore', '--dir', name, '--addr', addressOf(node), ...args);
    copyFolder(machine, name, node.machine.world.files, '');
    node.machine.crash({ kind: 'kill' });
    node.restart();
    s.pass(1000);
    return node;
  };
  const link = (...nodes) => run('cluster', 'create', '--copies', '1', ...nodes.map(addressOf));
  return { s, run, files: machine.world.files, restored, link };
}

t.test('verify and restore name a file that is missing, or of another backup', async (t) => {
  const { run, files } = await twoBackups(1);
  t.match(await run('verify', 'monday'), /^0 .*part 2 of 3 of backup set \d{8}T\d{6}Z-\w{8}\n/s);
  files.remove('monday/group-2.bak');
  const missing = /^1 .*lacks group-2.bak, with group \w+ \(slots 5461-10922\)/s;
  t.match([await run('verify', 'monday'), await run(...RESTORE)], [missing, missing]);
  t.match(await run(...RESTORE, '--allow-mixed'), /^1 .*no snapshot has slots 5461-10922/);
  files.rename('tuesday/group-2.bak', 'monday/group-2.bak');
  const mixed = /^1 .*group-3.bak from backup set \S+; monday\/group-2.bak from backup set/s;
  t.match([await run('verify', 'monday'), await run(...RESTORE)], [mixed, mixed]);
  t.notOk(files.exists('new'));
  t.match(await run(...RESTORE, '--allow-mixed'), /^0/);
});

t.test('groups that are restored one at a time are linked only as one whole set', async (t) => {
  const { s, restored, link } = await twoBackups(2);
  const [a, b] = [await restored('monday/group-1.bak'), await restored('monday/group-2.bak')];
  const foreign = await restored('tuesday/group-3.bak');
  const meet = (node, { address }) => s.call(node, 'CLUSTER', 'MEET', address.host, address.port);
  t.match(await link(a, b), /^1 .*lack group \w+ \(slots 10923-16383\) of backup set/);
  t.match(await link(a, b, foreign), new RegExp(`^1 .*; ${addressOf(foreign)} from backup set`));
  t.equal(meet(a, b), 'OK');
  t.match(
    [meet(foreign, a), meet(b, foreign)],
    [/^-.*restored from backup set/, /^-.*--allow-mixed/],
  );
  const c = await restored('monday/group-3.bak');
  t.match(await link(a, b, c), /^0/);
  c.crash('kill');
  t.match(await link(a, foreign), /^0/, 'any backup replaces the lost group of a working cluster');
});

t.test('an operator may mix backups on purpose', async (t) => {
  const { restored, link } = await twoBackups(3);
  const nodes = [await restored('monday/group-1.bak'), await restored('monday/group-2.bak')];
  t.match(await link(...nodes, await restored('--allow-mixed', 'tuesday/group-3.bak')), /^0/);
});
