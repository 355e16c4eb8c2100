import t from 'tap';
import { Prng } from '../../../src/base/prng.ts';
import { type Frame, FrameReader, frameHead } from '../../../src/replica/links/frame.ts';
import { SEED } from '../../support/seed.ts';

function bytesOf({ type, header, body }: Frame): Buffer {
  return Buffer.concat([frameHead(type, header, body.length), body]);
}

function drain(reader: FrameReader, into: Frame[]): void {
  for (let frame = reader.next(); frame !== null; frame = reader.next()) {
    if (frame === 'malformed') throw new Error('a malformed frame');
    into.push({ ...frame, header: Buffer.from(frame.header) });
  }
}

t.test('frames come out whole however their bytes arrive, and bodies never change', async (t) => {
  const random = new Prng(SEED, 2);
  const sizes = [0, 1, 8192, 8193, 65_536, 70_000, 300_000];
  const sent = Array.from({ length: 200 }, (_, i) => ({
    type: i,
    header: Buffer.alloc(random.below(random.chance(0.1) ? 100_000 : 100), `header ${i}`),
    body: Buffer.alloc(i === 100 ? 9_000_001 : (sizes[random.below(7)] as number), `body ${i}`),
  }));
  const stream = Buffer.concat(sent.map(bytesOf));
  const reader = new FrameReader();
  const read: Frame[] = [];
  for (let at = 0; at < stream.length; ) {
    const length = 1 + random.below(random.chance(0.5) ? 20 : 65_536);
    const chunk = Buffer.from(stream.subarray(at, at + length));
    reader.push(chunk);
    // A socket uses its buffer again.
    chunk.fill(0xee);
    at += length;
    if (random.chance(0.7)) drain(reader, read);
  }
  drain(reader, read);
  t.equal(read.length, sent.length);
  t.ok(Buffer.concat(read.map(bytesOf)).equals(stream));
  t.notOk(reader.isWaiting);
});

t.test('a body takes memory as it arrives, and not because a head announces it', async (t) => {
  const allocations = t.capture(Buffer, 'allocUnsafeSlow', Buffer.allocUnsafeSlow);
  const reader = new FrameReader();
  reader.push(frameHead(1, Buffer.alloc(0), 1_000_000_000));
  t.equal(reader.next(), null);
  reader.push(Buffer.alloc(65_536));
  t.equal(reader.next(), null);
  t.ok(reader.isWaiting);
  t.ok(allocations().reduce((sum, { returned }) => sum + returned.length, 0) < 5_000_000);
});
