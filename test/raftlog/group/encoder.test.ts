import t from 'tap';
import { GroupEncoder } from '../../../raftlog/group/encoder.ts';
import { BATCH_HEADER_BYTES } from '../../../raftlog/layout.ts';

t.test('a group of up to 64 KB is written as one piece, with zeros behind it', async (t) => {
  const encoder = new GroupEncoder(7, 4096);
  const shapeOf = (bytes: number) => {
    const body = Buffer.alloc(bytes - BATCH_HEADER_BYTES);
    const head = {
      hardState: { term: 1, vote: 0 },
      first: 1,
      count: 1,
      truncates: false,
      chain: 0,
    };
    const batches = [{ ...head, pieces: [body], bytes: body.length }];
    const pieces = encoder.encode({ batches, bytes, offset: 0, watermark: 0 });
    return [pieces.length, encoder.zerosAfter(bytes, bytes).length];
  };
  t.same(shapeOf(65_536), [1, 4096]);
  t.same(shapeOf(65_537), [2, 0]);
});
