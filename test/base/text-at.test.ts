import t from 'tap';
import { textAt } from '../../src/base/text-at.ts';

t.test('every range gives what Node.js decodes', async (t) => {
  const bytes = Buffer.from(Array.from({ length: 300 }, (_, i) => i * 7));
  const wrong = [];
  for (let start = 0; start <= bytes.length; start++) {
    for (let end = start; end <= Math.min(start + 20, bytes.length); end++) {
      if (textAt(bytes, start, end) !== bytes.toString('latin1', start, end))
        wrong.push([start, end]);
    }
  }
  t.same(wrong, []);
});
