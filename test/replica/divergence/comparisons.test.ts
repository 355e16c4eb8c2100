import t from 'tap';
import { asLogIndex, asNodeId } from '../../../src/base/ids.ts';
import { Comparisons, MAX_COMPARISONS } from '../../../src/replica/divergence/comparisons.ts';

/** The verdict on node 1 after these samples: node, checksum, and index. */
function verdict(voters: number[], ...samples: number[][]) {
  const comparisons = new Comparisons(asNodeId(1));
  const verdicts = samples.map(([node = 0, checksum = 0, index = 1]) => {
    const sample = { index: asLogIndex(index), round: 1, checksum };
    return comparisons.add(asNodeId(node), sample, voters.map(asNodeId));
  });
  return verdicts.at(-1)?.kind;
}

t.test('only a majority of the voters outvotes a node', async (t) => {
  t.equal(verdict([1, 2, 3], [1, 7], [2, 8], [3, 8]), 'diverged');
  t.equal(verdict([1, 2, 3], [2, 8], [3, 8], [1, 7]), 'diverged');
  t.equal(verdict([1, 2, 3], [1, 7], [2, 8], [3, 7]), 'agrees');
  t.equal(verdict([1, 2, 3], [1, 7], [2, 8], [3, 9]), 'disputed');
  t.equal(verdict([1, 2, 3, 4], [1, 7], [2, 8], [3, 8]), 'disputed');
  t.equal(verdict([1, 2, 3], [1, 7], [2, 8], [4, 8]), 'disputed', 'a learner has no say');
  t.equal(verdict([2], [1, 7], [2, 8]), 'diverged', 'but it is judged');
});

t.test('samples of other indexes are not compared, and old ones are dropped', async (t) => {
  t.equal(verdict([1, 2, 3], [2, 8, 2], [3, 8, 2], [1, 7]), 'unknown');
  const later = Array.from({ length: MAX_COMPARISONS }, (_, i) => [1, 7, i + 2]);
  t.equal(verdict([1, 2, 3], [1, 7], ...later, [2, 7]), 'unknown');
});
