import t from 'tap';
import { Harness } from '../../commands/harness.ts';

t.test('many changed parts are written in the order of their numbers', async (t) => {
  const harness = new Harness();
  const save = (): number[] => {
    const parts: number[] = [];
    const { writing } = harness.keyspace.beginSnapshot({
      put: ({ part }) => parts.push(part),
      tombstone: () => {},
    });
    writing.step(() => false);
    writing.commit();
    return parts;
  };
  for (let i = 0; i < 800; i++) harness.call('SET', `key:${i}`, 'old');
  save();
  for (let i = 0; i < 800; i++) harness.call('SET', `key:${(i * 331) % 800}`, 'new');
  t.same(save(), [...new Array(100).keys()]);
});
