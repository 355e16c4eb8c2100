import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import t from 'tap';
import { Store } from './store.ts';

setFlagsFromString('--expose-gc');
const collect: () => void = runInNewContext('gc');

function liveBytes(): number {
  // Twice, because buffers are freed after the collection that finds them dead.
  collect();
  collect();
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return heapUsed + arrayBuffers;
}

/** Commands with their number of rounds. `#`: the round; `%`: 10 KB. */
const SHAPES: readonly Readonly<Record<string, number>>[] = [
  { 'HSET k doc %': 1, 'HSET k # 1': 100 },
  { 'HSET k id 1 body % old %': 1, 'HSET k old 1': 1 },
  { 'SADD k %': 1, 'SADD k m#': 100 },
  { 'ZADD k # m#': 50, 'ZADD k 99 #%': 5, 'ZPOPMAX k 4': 1 },
  { 'RPUSH k # %': 10, 'LTRIM k 0 2': 1 },
  {
    'XGROUP CREATE k g 0 MKSTREAM': 1,
    'XADD k * f #': 20,
    'XREADGROUP GROUP g c# COUNT 1 STREAMS k >': 20,
  },
];

function fill(store: Store, shape: Readonly<Record<string, number>>, keys = 300): void {
  const commands = Object.entries(shape).flatMap(([line, rounds]) =>
    Array.from({ length: rounds }, (_, i) =>
      line.replaceAll('#', String(i)).replaceAll('%', 'x'.repeat(10_000)).split(' '),
    ),
  );
  for (let key = 0; key < keys; key++) {
    for (const words of commands) store.run(words.map((word) => (word === 'k' ? `k${key}` : word)));
  }
}

/** Live bytes for each byte that is counted. */
function measure(shape: Readonly<Record<string, number>>, keys?: number): number {
  const store = new Store();
  fill(store, shape, keys);
  const { bytes } = store.keyspace;
  const full = liveBytes();
  store.keyspace.clear();
  return (full - liveBytes()) / (bytes - store.keyspace.bytes);
}

for (const shape of SHAPES) {
  t.test(`the size is within a factor of two after ${Object.keys(shape).join(', ')}`, async (t) => {
    const ratio = measure(shape);
    t.ok(ratio > 0.5 && ratio < 2, `${ratio}`);
  });
}

t.test('the deadlines of a small hash are counted', async (t) => {
  const ratio = measure({ 'HSETEX k EX 900 FIELDS 1 f v': 1 }, 15_000);
  t.ok(ratio > 0.5 && ratio < 1.6, `${ratio}`);
});

t.test('a set that only changes its encoding has the same size after a restart', async (t) => {
  const store = new Store();
  store.run(['SADD', 's', 'a']);
  store.run(['SADD', 's', ...'a'.repeat(200)]);
  const { bytes } = store.keyspace;
  store.restart();
  t.equal(store.keyspace.bytes, bytes);
});
