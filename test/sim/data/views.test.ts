import t from 'tap';
import { pass, pipeline, scene } from '../scene.ts';

/** Around the sizes at which a string is copied differently, or leaves its key's cell. */
const LENGTHS = [0, 1, 3, 16, 17, 256, 257, 512, 513, 8192, 8193];

function textOf(length, first) {
  return Array.from({ length }, (_, i) => String.fromCharCode((first + i) & 255)).join('');
}

t.test('a GET keeps its value while later writes change and move its cell', async (t) => {
  const { cluster, other, relayed } = scene(1);
  for (const client of [other, relayed]) {
    for (const length of LENGTHS) {
      const [a, b] = [textOf(length, 1), textOf(length, 200)];
      cluster.ask(client, ['MSET', 'a', a, 'b', b]);
      const commands = ['GET a', 'GET b', 'DEL a', 'GET a', 'GET b'].map((line) => line.split(' '));
      t.same(pipeline(cluster, client, ...commands), [a, b, 1, null, b]);
      const steps = [['MULTI'], ['GET', 'b'], ['SET', 'b', a], ['GET', 'b'], ['EXEC']];
      const [before, , after] = pipeline(cluster, client, ...steps).at(-1);
      t.same([before, after], [b, a]);
    }
  }
});

t.test('each GET is one hit or one miss, whatever its key holds', async (t) => {
  const { cluster, other } = scene(2);
  cluster.ask(other, ['MSET', 'text', 'x', 'number', '12', 'large', textOf(9000, 0)]);
  cluster.ask(other, ['HSET', 'hash', 'f', 'v']);
  cluster.ask(other, ['SET', 'expired', 'x', 'PX', '5']);
  pass(cluster, 10);
  cluster.ask(other, ['CONFIG', 'RESETSTAT']);
  for (const key of ['text', 'number', 'large', 'hash', 'expired', 'missing'])
    pipeline(cluster, other, ['GET', key]);
  t.match(cluster.ask(other, ['INFO', 'stats']), /keyspace_hits:4\r\nkeyspace_misses:2\r/);
});
