import t from 'tap';
import { interruptedAt, interruption } from '../../../src/replica/outcomes/interruption.ts';
import { EncodedReply } from '../../../src/resp/reply.ts';

const encoded = (text) => new EncodedReply(Buffer.from(`${text}\r\n`));

t.test('an interruption keeps its position, also in encoded form', async (t) => {
  t.same(interruptedAt(interruption(['1-1', '2-2'])), ['1-1', '2-2']);
  t.same(interruptedAt(encoded('+INTERRUPTED 1-1')), ['1-1']);
});

t.test('no other reply is taken for one', async (t) => {
  const replies = [null, 'INTERRUPTED', encoded('-INTERRUPTED'), encoded('+OK')];
  t.same(replies.map(interruptedAt), [null, null, null, null]);
});
