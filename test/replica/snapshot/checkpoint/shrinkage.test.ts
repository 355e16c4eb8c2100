import t from 'tap';
import { Shrinkage } from '../../../../src/replica/snapshot/checkpoint/shrinkage.ts';

const MB = 1024 ** 2;

t.test('a dataset that has lost half its size is saved once', async (t) => {
  const shrinkage = new Shrinkage();
  let now = 0;
  const saves = [200, 120, 90, 90, 20, 0].map((megabytes) => {
    for (const end = now + 4000; now < end; now += 100) shrinkage.observe(megabytes * MB, now);
    const { isUnsaved } = shrinkage;
    shrinkage.isUnsaved = false;
    return isUnsaved;
  });
  t.same(saves, [false, false, true, false, true, false]);
});

t.test('garbage is collected a few times after such a loss, and not otherwise', async (t) => {
  const shrinkage = new Shrinkage();
  const times: number[] = [];
  for (let now = 0; now < 60_000; now += 100) {
    shrinkage.observe(now <= 10_000 ? 100 * MB : 0, now);
    if (shrinkage.takeCollection(now)) times.push(now);
  }
  t.same(times, [13_000, 19_000, 25_000, 31_000]);
});
