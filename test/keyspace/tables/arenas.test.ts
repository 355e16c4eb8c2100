import t from 'tap';
import { Block } from '../../../src/base/bytes.ts';
import { Arenas, FRAME_BYTES } from '../../../src/keyspace/tables/arenas.ts';

t.test('blocks leave the arenas, with their content, when older ones are freed', async (t) => {
  const arenas = new Arenas();
  const take = (i: number): Block =>
    arenas.take((frame) => new Block(frame.subarray(0, 99).fill(i)));
  const blocks = Array.from({ length: 200 }, (_, i) => take(i));
  const arena = blocks[199]?.bytes.buffer;
  t.equal(arena?.byteLength, 32 * 2 ** 20);
  for (const block of blocks.splice(0, 150)) arenas.release(block);
  t.ok(blocks.every(({ bytes }) => bytes.buffer.byteLength === FRAME_BYTES));
  const later = Array.from({ length: 100 }, () => take(0));
  t.ok(later[99]?.bytes.buffer !== arena, 'it was not kept');
  t.ok(blocks.every(({ bytes, view }, i) => bytes[0] === 150 + i && view.getUint8(98) === 150 + i));
});
