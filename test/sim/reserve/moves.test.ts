import t from 'tap';
import { SEED } from '../../support/seed.ts';
import { sharded } from '../groups/sharded-cluster.ts';
import { CAPACITY, KEYS_PER_MB, sets, VALUE } from './small-volume.ts';

/** The slot of `{b}`, which the first of two groups has. */
const SLOT = 3300;

t.test('a slot stays where it is while its target is short of disk space', async (t) => {
  const s = sharded(SEED, [1, 1]);
  const [source, target] = [s.leader(0), s.leader(1)];
  const { volume } = target.machine.disk;
  const sizes = (): unknown[] => [s.call(source, 'DBSIZE'), s.call(target, 'DBSIZE')];
  volume.capacity = CAPACITY;
  for (const words of sets(8, (i) => `{b}${i}`)) s.must(source, ...words);
  t.match(s.move(0, 1, SLOT), /^-.*its disk space is low. Enlarge its volumes/);
  s.settle();
  s.pass(3000);
  t.same(sizes(), [8 * KEYS_PER_MB, 0]);
  t.equal(s.call(target, 'SET', 'foo', VALUE), 'OK', 'the half copy has given its space back');
  volume.capacity = 5 * CAPACITY;
  s.pass(100);
  t.equal(s.move(0, 1, SLOT), 'OK');
  s.settle();
  t.same(sizes(), [0, 8 * KEYS_PER_MB + 1]);
  t.equal(s.call(target, 'STRLEN', '{b}0'), VALUE.length);
});
