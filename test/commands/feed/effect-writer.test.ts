import t from 'tap';
import { EffectWriter, MAX_EFFECT_BYTES } from '../../../src/commands/feed/effect-writer.ts';
import { Recorder } from '../../../src/commands/feed/recorder.ts';
import { Keyspace } from '../../../src/keyspace/keyspace.ts';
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

t.test('from level 4 on, effects are limited by the memory that the leader grants', async (t) => {
  for (const [level, commandBytes, isLost] of [
    [3, 10, false],
    [4, 10, true],
    [4, 3000, false],
  ]) {
    const recorder = new Recorder(Object.assign(new Keyspace(), { level, entryBytes: 1000 }));
    recorder.begin(Buffer.alloc(commandBytes), 0, commandBytes);
    recorder.out.command(0, ['SET', 'k', 'v'.repeat(3000)]);
    t.equal(recorder.out.isLost, isLost);
  }
});
