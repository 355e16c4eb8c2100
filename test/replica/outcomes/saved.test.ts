import t from 'tap';
import { areSound } from '../../../src/replica/outcomes/saved.ts';

t.test('saved outcomes are sound only if every value has its type', async (t) => {
  const saved = {
    node: 1,
    incarnation: 7,
    droppedUpTo: 0,
    outcomes: [
      [1, 1, null],
      [2, 2, Buffer.alloc(1)],
    ],
  };
  t.ok(areSound(saved));
  t.notOk(areSound({ ...saved, node: '1' }));
  for (const outcomes of [
    {},
    [['1', 1, null]],
    [[1, '1', null]],
    [
      [1, 1, null],
      [2, 2, 'OK'],
    ],
  ])
    t.notOk(areSound({ ...saved, outcomes }));
});
