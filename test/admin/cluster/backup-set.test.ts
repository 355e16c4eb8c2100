import t from 'tap';
import { misfit } from '../../../src/admin/cluster/backup-set.ts';
import { merge } from '../../../src/slots/directory.ts';
import { handedTo, learn, release } from '../../../src/slots/hand-over.ts';
import { firstState } from '../../../src/slots/state.ts';

const [A, B] = ['a'.repeat(32), 'b'.repeat(32)];
const alone = [
  firstState(A, [{ first: 0, last: 99 }]),
  firstState(B, [{ first: 100, last: 16383 }]),
];
const [a, b] = [merge(alone[0], alone[1]), merge(alone[1], alone[0])];
const moving = [{ first: 0, last: 9, epoch: 1 }];
const released = release(a, B, moving, 0);
const taken = learn(b, handedTo(B, moving));
const swept = learn(released, handedTo(B, moving));

t.test('snapshots fit at every moment of a move', async (t) => {
  for (const pair of [
    [a, b],
    [released, b],
    [released, taken],
    [swept, taken],
  ])
    t.equal(misfit(pair), null);
  t.equal(misfit([null]), null);
});

t.test('snapshots from both sides of a move do not fit', async (t) => {
  t.equal(misfit([a, taken]), 'slots 0-9 left group aaaaaaaa after its snapshot');
  t.equal(misfit([swept, b]), 'no snapshot has slots 0-9');
});

t.test('every group must be there once', async (t) => {
  t.equal(misfit([a]), 'no snapshot has slots 100-16383');
  t.equal(misfit([released]), 'group bbbbbbbb is missing');
  t.equal(misfit([a, b, b]), 'group bbbbbbbb is there twice');
  t.equal(misfit([a, null]), 'one group is not sharded');
});
