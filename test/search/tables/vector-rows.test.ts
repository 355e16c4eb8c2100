import t from 'tap';
import { Prng } from '../../../src/base/prng.ts';
import { MAX_SMALL_BYTES, VectorRows } from '../../../src/search/tables/vector-rows.ts';
import { METRICS } from '../../../src/search/vectors.ts';
import { SEED } from '../../support/seed.ts';

const random = new Prng(4, SEED);
const vector = (dimensions: number) =>
  Array.from({ length: dimensions }, () => random.float() - 0.5);
const bitsOf = (distances: Float64Array) => Buffer.from(distances.buffer).toString('hex');

t.test('distances keep their bits when a field outgrows its plain buffer', async (t) => {
  for (const element of ['FLOAT32', 'FLOAT64'] as const) {
    for (const metric of METRICS) {
      const rows = new VectorRows({ bytes: 0 }, { element, dimensions: 1001, metric });
      const query = vector(1001);
      const ids = Int32Array.from({ length: 20 }, () => rows.add(vector(1001)));
      const small = bitsOf(rows.distances(query, ids));
      while (rows.add(query) * rows.rowBytes <= MAX_SMALL_BYTES);
      t.equal(bitsOf(rows.distances(query, ids)), small, `${element} ${metric}`);
    }
  }
});

t.test('a small field sees nothing of the last one in the shared kernel', async (t) => {
  const distance = (stored: number[], query: number[]) => {
    const shape = { element: 'FLOAT32', dimensions: stored.length, metric: 'L2' } as const;
    const rows = new VectorRows({ bytes: 0 }, shape);
    return rows.distances(query, Int32Array.of(rows.add(stored)))[0];
  };
  t.same([distance([1, 2, 3, 4], [9, 9, 9, 9]), distance([1], [3])], [174, 4]);
});

t.test('small fields make no WebAssembly memory, and count only their rows', async (t) => {
  const meter = { bytes: 0 };
  const search = () => {
    const rows = new VectorRows(meter, { element: 'FLOAT32', dimensions: 4, metric: 'IP' });
    rows.distances(vector(4), Int32Array.of(rows.add(vector(4))));
  };
  search();
  const { Instance } = WebAssembly;
  let instances = 0;
  t.teardown(() => Object.assign(WebAssembly, { Instance }));
  Object.assign(WebAssembly, {
    Instance: class extends Instance {
      constructor(module: WebAssembly.Module) {
        super(module, {});
        instances++;
      }
    },
  });
  for (let i = 1; i < 1000; i++) search();
  t.same([instances, meter.bytes], [0, 16_000]);
});
