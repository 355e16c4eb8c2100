import t from 'tap';
import { Prng } from '../../../src/base/prng.ts';
import { FrameWriter } from '../../../src/replica/links/frame-writer.ts';

t.test('bytes leave in order, and those that a socket keeps are never overwritten', async (t) => {
  const random = new Prng(3, 4);
  const added: Buffer[] = [];
  const sent: Uint8Array[] = [];
  const writev = (pieces: readonly Uint8Array[]): boolean => {
    const takes = random.chance(0.9);
    for (const piece of pieces) sent.push(takes ? Buffer.from(piece) : piece);
    return takes;
  };
  const write = (bytes: Uint8Array, length?: number): boolean =>
    writev([bytes.subarray(0, length)]);
  const writer = new FrameWriter();
  for (let i = 0; i < 5000; i++) {
    const piece = Buffer.alloc(random.below(random.chance(0.05) ? 40_000 : 2000), i);
    added.push(piece);
    writer.add(piece);
    if (random.chance(0.7)) writer.flush({ write, writev });
  }
  writer.flush({ write, writev });
  t.ok(Buffer.concat(sent).equals(Buffer.concat(added)));
});
