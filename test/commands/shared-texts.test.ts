import t from 'tap';
import { keptBytes, SharedTexts } from '../../src/commands/shared-texts.ts';

const LONG: string = 'v'.repeat(8000);

t.test('long texts that differ in a single char stay different', async (t) => {
  const texts = new SharedTexts();
  const replies = Array.from({ length: 600 }, (_, i) =>
    `${LONG.slice(i % 300)}x`.padEnd(8100, 'v'),
  );
  t.ok(replies.every((reply) => texts.keep(reply) === reply));
});

t.test('only short texts that repeat are charged once', async (t) => {
  t.equal(keptBytes(['short', 'short', LONG, LONG], 2_000_000), 2_000_000 - 'short'.length);
});
