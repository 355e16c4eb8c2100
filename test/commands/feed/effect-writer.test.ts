import t from 'tap';
import { EffectWriter, MAX_EFFECT_BYTES } from '../../../src/commands/feed/effect-writer.ts';
import { textsOf } from './fed-dataset.ts';

t.test('what is taken back includes the choice of a database', async (t) => {
  const out = new EffectWriter();
  out.command(1, ['DEL', 'a']);
  const rewind = out.mark();
  out.command(2, ['SET', 'b', 'x'.repeat(300_000)]);
  rewind();
  out.command(2, ['DEL', 'c']);
  t.same(textsOf(out.buffer, out.length), ['SELECT 1', 'DEL a', 'SELECT 2', 'DEL c']);
  t.equal(out.count, 2);
});

t.test('it does not grow beyond its limit', async (t) => {
  const out = new EffectWriter();
  out.command(0, ['RPUSH', 'l', ...Array(MAX_EFFECT_BYTES / 2 ** 20).fill(Buffer.alloc(2 ** 20))]);
  t.same([out.isLost, out.length], [true, 0]);
});
