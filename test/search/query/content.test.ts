import t from 'tap';
import { harnessWith } from '../aggregate/shop.ts';

const vector = (value: number): Buffer => Buffer.from(Float64Array.of(value).buffer);

/** A vector, and its distance from 0 as RediSearch 8.0 and as feature level 3 show it. */
const CASES = [
  [0, '0', '0'],
  [2 ** -12, '5.96046447754e-08', '5.96046447754e-8'],
  [0.003, '9e-06', '0.000009'],
  [0.5, '0.25', '0.25'],
  [1234567, '1524155677489', '1524155677490'],
  [1234567.3, '1.52415641823e+12', '1524156418230'],
  [2 ** 31, '4611686018427387904', '4611686018430000000'],
  [1e10, '1e+20', '1e+20'],
] as const;

function distanceAt(level: 3 | 4, value: number): unknown {
  const { h, run } = harnessWith([]);
  h.keyspace.level = level;
  run('FT.CREATE i SCHEMA v VECTOR FLAT 6 TYPE FLOAT64 DIM 1 DISTANCE_METRIC L2');
  h.call('HSET', 'a', 'v', vector(value));
  const words = ['FT.SEARCH', 'i', '*=>[KNN 1 @v $v AS d]', 'RETURN', '1', 'd', 'DIALECT', '2'];
  return h.call(...words, 'PARAMS', '2', 'v', vector(0));
}

t.test('distances have the digits of Redis, but keep their form at feature level 3', async (t) => {
  for (const [value, text, atLevel3] of CASES) {
    t.same(distanceAt(4, value), [1, 'a', ['d', text]]);
    t.same(distanceAt(3, value), [1, 'a', ['d', atLevel3]]);
  }
});
