import t from 'tap';
import { Keyspace } from '../../../../src/keyspace/keyspace.ts';
import { RawString } from '../../../../src/keyspace/string/raw-string.ts';
import { MAX_STRING_BYTES } from '../../../../src/keyspace/string/value.ts';
import { MovedKeys } from '../../../../src/keyspace/transfer/moved-keys.ts';
import { OutgoingKeys } from '../../../../src/server/groups/moves/outgoing-keys.ts';

const PIECE_BYTES = 256 * 1024;

t.test('a string of 512 MB leaves in pieces of the usual size', async (t) => {
  const keyspace = new Keyspace();
  keyspace.database(0).set('b', RawString.ofZeros(MAX_STRING_BYTES));
  const outgoing = new OutgoingKeys(keyspace, [{ first: 3300, last: 3300 }]);
  const sizes = [];
  for (let isDone = false; !isDone; ) {
    const piece = new MovedKeys();
    isDone = outgoing.fill(piece, PIECE_BYTES);
    sizes.push(piece.size);
  }
  t.ok(Math.max(...sizes) < PIECE_BYTES + 1024);
  t.ok(sizes.reduce((sum, size) => sum + size) > MAX_STRING_BYTES);
});
