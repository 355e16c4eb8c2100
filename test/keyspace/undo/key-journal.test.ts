import t from 'tap';
import { Journal } from '../../../src/keyspace/undo/journal.ts';
import { Store } from '../store.ts';

const OLD: string = 'o'.repeat(3000);
const NEW: string = 'n'.repeat(3000);

function journaled(commands: readonly (readonly string[])[]): { store: Store; journal: Journal } {
  const store = new Store();
  store.run(['SET', 'k', OLD]);
  store.advance();
  const journal = new Journal(store.keyspace);
  for (const words of commands) store.run(words);
  return { store, journal };
}

const EXPIRE: readonly string[] = ['EXPIRE', 'k', '100'];
const SET: readonly string[] = ['SET', 'k', NEW];

for (const commands of [
  [EXPIRE],
  [EXPIRE, SET, ['SET', 'k', 'short']],
  [['DEL', 'k'], SET],
  [EXPIRE, ['FLUSHDB'], SET, ['DEL', 'k']],
  [['RENAME', 'k', 'j'], SET],
]) {
  t.test(`a long text is back after ${commands.map(([name]) => name).join(', ')}`, async (t) => {
    const { store, journal } = journaled(commands);
    journal.rollBack();
    t.same([store.run(['GET', 'k']), store.run(['TTL', 'k']), store.keyspace.size], [OLD, -1, 1]);
  });
}

t.test('a long text is charged only when its key loses it', async (t) => {
  t.ok(journaled([EXPIRE]).journal.bytes < 1000);
  t.ok(journaled([['SET', 'k', OLD]]).journal.bytes < 1000);
  t.ok(journaled([SET]).journal.bytes > 3000);
});
