import t from 'tap';
import { Pending } from '../scene.ts';
import { CAPACITY, onSmallVolume, RESERVE, sets } from './small-volume.ts';

t.test('a save fails before dbfilename takes the reserve, and keeps the last file', async (t) => {
  const { cluster, volume, ask, logged, leastAvailable } = onSmallVolume('--save', '900', '1');
  const { disk, world } = cluster.node(0).machine;
  ask('SET', 'first', '1');
  t.equal(ask('SAVE'), 'OK');
  const last = disk.contents('dump.rdb');
  for (const words of sets(3)) ask(...words);
  const save = new Pending(cluster.client(), 'SAVE');
  t.ok(leastAvailable(3000) > RESERVE);
  t.equal(save.reply, 'ERR');
  t.match(ask('SAVE'), /^ERR dump.rdb cannot be written: it does not fit beside raft.disk-reserve/);
  t.equal(logged(/dump.rdb cannot be written/), 1);
  t.same(disk.contents('dump.rdb'), last);
  t.notMatch(world.files.list('.').join(), /temp-/);
  t.same([ask('SET', 'more', '1'), ask('DEL', 'key0')], ['OK', '1']);
  volume.capacity = 3 * CAPACITY;
  leastAvailable(100);
  t.equal(ask('SAVE'), 'OK');
});
