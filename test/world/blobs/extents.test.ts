import { writeFileSync } from 'node:fs';
import t from 'tap';
import { extentsOf, MAX_GAP_BYTES } from '../../../src/world/blobs/extents.ts';
import { BlobFiles } from '../../../src/world/blobs/files.ts';
import { blobName } from '../../../src/world/blobs/io.ts';
import { type Pointer, sumOf } from '../../../src/world/blobs/pointer.ts';
import { realBlobIo } from '../../../src/world/blobs/real-io.ts';
import { BlobUsage } from '../../../src/world/blobs/usage.ts';

const at = (file: number, offset: number): Pointer => ({ file, offset, length: 10, sum: 0 });

t.test('values share a read if they are in one file and close to each other', async (t) => {
  const far = 20 + 2 * MAX_GAP_BYTES + 1;
  const pointers = [at(2, 0), at(1, far), at(1, 10 + MAX_GAP_BYTES), at(1, 0), at(2, 0)];
  t.same(
    extentsOf(pointers).map(({ members }) => members.map(([place]) => place)),
    [[3, 2], [1], [0], [4]],
  );
});

/** A real file of `count` values with garbage between them, which are read from the last to the first. */
function scattered(folder: string, count: number) {
  const values = Array.from({ length: count }, (_, i) => Buffer.from(`value ${i}`.padEnd(20)));
  const garbage = Buffer.alloc(30, '-');
  const content = Buffer.concat(values.flatMap((value) => [value, garbage]));
  const pointers = values.map((value, i) => ({
    file: 1,
    offset: 50 * i,
    length: 20,
    sum: sumOf(value),
  }));
  const files = new BlobFiles(realBlobIo, folder, new BlobUsage(new Map(), new Map()), 0);
  const read = (bytes: Buffer): Promise<{ error: Error | null; found: Buffer[] }> => {
    writeFileSync(`${folder}/${blobName(1)}`, bytes);
    return new Promise((resolve) =>
      files.read([...pointers].reverse(), (error, found) => resolve({ error, found })),
    );
  };
  return { content, read, expected: values.reverse() };
}

t.test('a read returns more values than the system takes buffers in one call', async (t) => {
  const { content, read, expected } = scattered(t.testdir(), 1500);
  t.same(await read(content), { error: null, found: expected });
});

t.test('damage between values is ignored, and damage in one is reported', async (t) => {
  const { content, read, expected } = scattered(t.testdir(), 3);
  const flipped = (position: number): Buffer =>
    Buffer.from(content).fill(0, position, position + 1);
  t.same(await read(flipped(20)), { error: null, found: expected });
  t.match((await read(flipped(69))).error?.message, /byte 50 of 000001.blob does not match/);
  t.match((await read(content.subarray(0, 119))).error?.message, /byte 100 .* is cut short/);
  t.same(await read(content.subarray(0, 120)), { error: null, found: expected });
});
