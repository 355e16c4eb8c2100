import t from 'tap';
import { OutgoingKeys } from '../../../../src/features/sharding/moves/outgoing-keys.ts';
import { Keyspace } from '../../../../src/keyspace/keyspace.ts';
import { RawString } from '../../../../src/keyspace/string/raw-string.ts';
import { MAX_STRING_BYTES } from '../../../../src/keyspace/string/value.ts';
import { MovedKeys } from '../../../../src/keyspace/transfer/moved-keys.ts';
import { Harness } from '../../../commands/harness.ts';
import { contentsOf, receive, SLOTS } from './fixture.ts';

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

const LARGE = `${2 * PIECE_BYTES}`;
const BEFORE = [
  'SET {b}s v',
  'SET {b}t v EX 100',
  'RPUSH {b}l x',
  `SETRANGE {b}large ${LARGE} x`,
  'EXPIRE {b}large 100',
];
const CHANGES = [
  ['SET {b}s w', 'SET {b}new v'],
  ['DEL {b}s'],
  ['LPOP {b}l'],
  ['RENAME {b}s {b}r'],
  ['EXPIRE {b}s 50', 'PERSIST {b}t'],
  ['SET {b}t w'],
  ['MOVE {b}s 1'],
  ['SETRANGE {b}large 5 y'],
  ['PERSIST {b}large'],
  ['DEL {b}large'],
  ['SET {b}large small'],
  ['RENAME {b}large {b}s'],
  [`SETRANGE {b}t ${LARGE} x`],
];

for (const lines of CHANGES) {
  t.test(`the target gets ${lines.join(' and ')}, however far the copy has come`, async (t) => {
    for (const pieces of [0, 1, 2, 100]) {
      const [source, target] = [new Harness(), new Harness()];
      const call = (line) => source.call(...line.split(' '));
      BEFORE.forEach(call);
      const outgoing = new OutgoingKeys(source.keyspace, SLOTS);
      source.keyspace.observer = outgoing;
      const send = (mayBeLast: boolean): boolean => {
        const piece = new MovedKeys();
        const isComplete = outgoing.fill(piece, PIECE_BYTES);
        if (isComplete && mayBeLast) outgoing.addDeadlines(piece);
        receive(target, piece.bytes);
        return isComplete;
      };
      for (let i = 0; i < pieces; i++) if (send(false)) break;
      [...lines, 'SET stays v'].forEach(call);
      while (!send(true));
      call('DEL stays');
      t.same(contentsOf(target), contentsOf(source), `after ${pieces} pieces`);
    }
  });
}

t.test('changes that do not fit in one piece follow in the next', async (t) => {
  const [source, target] = [new Harness(), new Harness()];
  const outgoing = new OutgoingKeys(source.keyspace, SLOTS);
  source.keyspace.observer = outgoing;
  for (let i = 0; i < 20; i++) source.call('SET', `{b}${i}`, 'x'.repeat(100));
  for (let isComplete = false; !isComplete; ) {
    const piece = new MovedKeys();
    isComplete = outgoing.fill(piece, 500);
    receive(target, piece.bytes);
  }
  t.same(contentsOf(target), contentsOf(source));
});
