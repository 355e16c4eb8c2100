import t from 'tap';
import { Pacing, WaitingShare } from '../../../src/replica/space/pacing.ts';

function allowances(startBytes: number, written: readonly number[]): number[] {
  const pacing = new Pacing();
  let bytes = startBytes;
  return written.map((done) => {
    bytes = pacing.allowed({ bytes: done, total: 10 }, { bytes, least: 100, most: 200 });
    return bytes;
  });
}

t.test('room follows the snapshot, also beyond its estimated size', async (t) => {
  t.same(allowances(90, [0, 5, 10, 20, 40]), [100, 140, 180, 190, 195]);
});

t.test('a snapshot that begins late spreads the room that is left', async (t) => {
  t.same(allowances(150, [0, 5, 10]), [150, 170, 190]);
  t.same(allowances(250, [0, 5]), [200, 200]);
});

t.test('without a snapshot all room is there', async (t) => {
  t.equal(new Pacing().allowed(null, { bytes: 0, least: 100, most: 200 }), 200);
});

t.test('writers outpace a snapshot if they wait for more than a quarter of it', async (t) => {
  const share = new WaitingShare();
  let now = 0;
  const after = (waits) => {
    for (const [i, waited] of [...waits].entries())
      share.poll(now + i + 1, true, { writes: waited === 'w' });
    now += 1000;
    share.poll(now, false, { writes: true });
    return share.isOutpaced;
  };
  t.same(['..w.....', 'w.w.w...', '', '........'].map(after), [false, true, true, false]);
});
