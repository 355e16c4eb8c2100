import t from 'tap';
import { judgeLevel, type Resource } from './levels.ts';

function hour(resource: Resource, at: (minute: number) => number) {
  return judgeLevel(
    resource,
    Array.from({ length: 720 }, (_, i) => at(i / 12)),
  );
}

const log = (minute: number): number => 60 * (minute % 2.15);

t.test('a warm-up, brief peaks and the cycle of the log level off', async (t) => {
  t.ok(hour('memory', (minute) => 100 + 10 * Math.min(minute, 18)).isLevel);
  t.ok(hour('memory', (minute) => (minute > 57 ? 900 : 200)).isLevel);
  t.ok(hour('descriptors', (minute) => (minute % 3 < 0.5 ? 40 : 90)).isLevel);
  t.ok(hour('disk', log).isLevel);
});

t.test('steady growth is found, also beneath the cycle of the log', async (t) => {
  t.same(
    hour('memory', (minute) => 200 + 2 * minute),
    { isLevel: false, text: 'memory grows: 260, then 300 MB' },
  );
  t.notOk(hour('descriptors', (minute) => 90 + minute).isLevel);
  t.notOk(hour('disk', (minute) => log(minute) + 2 * minute).isLevel);
});

t.test('too few samples do not pass', async (t) => {
  t.notOk(judgeLevel('memory', [1, 1, 1]).isLevel);
});
