import t from 'tap';
import { temporary, temporaryCopy, Workspace } from '../../../src/search/tables/workspace.ts';

const workspace = new Workspace();

/** Returns the distinct values of each array, after all of them were written. */
function search() {
  const marks = temporary(Uint8Array, 5001);
  const scores = temporary(Float64Array, 5000);
  const before = [...new Set([...marks, ...scores])];
  const copy = temporaryCopy(new Int32Array(6000).fill(3), 5000);
  const after = [marks.fill(1), scores.fill(2), copy].map((array) => [...new Set(array)]);
  return { values: [before, ...after], buffer: scores.buffer };
}

t.test('searches share memory, and each array is clean and apart from the others', async (t) => {
  const runs = [1, 2, 3].map(() => workspace.run(search));
  for (const { values } of runs) t.same(values, [[0], [1], [2], [3]]);
  t.ok(runs[1].buffer === runs[2].buffer);
});

t.test('an array from outside a search stays as it is, also after one that fails', async (t) => {
  t.throws(() => workspace.run(() => JSON.parse('{')));
  const lasting = temporary(Int32Array, 5000).fill(7);
  workspace.run(search);
  t.same([...new Set(lasting)], [7]);
});
