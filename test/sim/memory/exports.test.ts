import t from 'tap';
import { adminOn } from '../data/sim-admin.ts';
import { scene } from '../scene.ts';

t.test('an export fails if its copy of a value does not fit, but not for garbage', async (t) => {
  const { cluster } = scene(1);
  const { address, machine } = cluster.leader();
  const { process } = machine.world;
  cluster.ask(cluster.client(), ['SETRANGE', 'large', '3000000', 'x']);
  const { run } = adminOn(cluster);
  const save = () => run('export', '--from', `${address.host}:6379`, 'dump.rdb');
  const { heap } = process.limits;
  const use = { ...process.memory(), heap, liveHeap: heap };
  process.memory = () => ({ ...use });
  process.collectGarbage = () => use.collections++;
  t.match(await save(), /^1 .*OOM cannot export/);
  use.liveHeap = 0;
  t.match(await save(), /^0 /);
});
