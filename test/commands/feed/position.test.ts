import t from 'tap';
import { parsePosition, positionText } from '../../../src/commands/feed/position.ts';

t.test('a position is read as it was written, with or without a cursor', async (t) => {
  const plain = { id: 'a'.repeat(40), offset: 12, db: 3 };
  for (const position of [plain, { ...plain, cursor: 'x-y' }])
    t.strictSame(parsePosition(positionText(position)), position);
  t.equal(parsePosition('short:12:3'), null);
});
