import t from 'tap';
import {
  availableMemory,
  CurrentLimits,
  cgroupLimit,
  heapMegabytes,
  smallerOf,
  usableMemory,
} from '../../src/world/memory-limits.ts';

const GIGABYTE = 2 ** 30;

t.test('the memory is that of the machine, or of a container that has less', (t) => {
  t.equal(smallerOf(8 * GIGABYTE, 2 * GIGABYTE), 2 * GIGABYTE);
  t.equal(smallerOf(8 * GIGABYTE, 16 * GIGABYTE), 8 * GIGABYTE);
  t.equal(smallerOf(8 * GIGABYTE, 0), 8 * GIGABYTE, 'nothing is known of a limit');
  t.equal(smallerOf(8 * GIGABYTE, undefined), 8 * GIGABYTE);
  t.equal(
    smallerOf(8 * GIGABYTE, 2 ** 64),
    8 * GIGABYTE,
    'how some systems say that there is none',
  );
  t.ok(availableMemory() > GIGABYTE / 8);
  t.end();
});

t.test('heap and buffers leave room for the program on every machine', (t) => {
  for (const memory of [0.25, 0.5, 1, 2, 8, 24, 512].map((size) => size * GIGABYTE)) {
    const heap = heapMegabytes(memory) * 2 ** 20;
    t.ok(heap >= memory / 2 && heap < memory * 0.8, `${memory}: ${heap}`);
    t.ok(usableMemory(memory) >= memory / 2 && usableMemory(memory) <= memory * 0.9);
  }
  t.end();
});

t.test('the limit of a parent cgroup applies', async (t) => {
  const limit = (files: Readonly<Record<string, string>>): number =>
    cgroupLimit((file) => files[file] ?? '');
  t.equal(
    limit({
      '/proc/self/cgroup': '0::/a/b\n',
      '/sys/fs/cgroup/a/memory.max': '500\n',
      '/sys/fs/cgroup/a/b/memory.max': 'max\n',
    }),
    500,
  );
  t.equal(
    limit({
      '/proc/self/cgroup': '5:cpu:/\n4:memory:/a/b\n',
      '/sys/fs/cgroup/memory/a/memory.limit_in_bytes': '700\n',
    }),
    700,
  );
  t.equal(limit({}), Number.POSITIVE_INFINITY);
});

t.test('limits follow a resized container, but not beyond another bound', async (t) => {
  let read = (): number => 2e9;
  const [free, bounded] = [2e9, 1.5e9].map((bytes) => new CurrentLimits(bytes, 1e9, () => read()));
  const at = (now: number, next: () => number): number[] => {
    read = next;
    for (const limits of [free, bounded]) limits.refresh(now);
    return [free.machine, bounded.machine];
  };
  const shrunk = at(0, () => 1e9);
  t.same(shrunk, [1e9, 1e9]);
  t.equal(free.usable, 9e8 - 128 * 2 ** 20);
  const unreadable = at(5000, () => {
    throw new Error('EMFILE');
  });
  t.same(unreadable, shrunk);
  const grown = at(10_000, () => 4e9);
  t.same(grown, [4e9, 1.5e9]);
});
