import t from 'tap';
import { BALLAST_STEP, Ballast } from '../../../src/replica/space/ballast.ts';

t.test('steps are synced as they come, and a sync does not keep the space', async (t) => {
  const syncs = [];
  let size = 0;
  const file = {
    write: ([bytes], at) => file.truncate(at + bytes.length),
    truncate(to) {
      size = to;
    },
    syncCallback: (done) => syncs.push(done),
    close() {},
  };
  const ballast = new Ballast({ open: () => file, remove() {} }, 'ballast');
  t.same([ballast.grow(), ballast.grow(), syncs.length], [true, true, 1]);
  syncs[0](null);
  t.same([ballast.grow(), syncs.length, size], [true, 2, 3 * BALLAST_STEP]);
  ballast.close();
  t.equal(size, 0);
});
