import t from 'tap';
import { entryBytesFor } from '../../../src/budget/budget.ts';
import { digest } from '../../../src/keyspace/digest.ts';
import { Store } from '../../keyspace/store.ts';
import { plain } from '../harness.ts';

const MB = 1024 ** 2;

function storeWith(entryBytes: number): Store {
  const store = new Store();
  store.keyspace.entryBytes = entryBytes;
  return store;
}

function repeat(count: number, ...lines: string[]): string[][] {
  return Array.from({ length: count }, (_, i) =>
    lines.map((line) => line.replace('#', String(i)).split(' ')),
  ).flat();
}

function withSet(store: Store): Store {
  store.run(['SADD', 's', ...repeat(2000, 'm#').flat()]);
  return store;
}

t.test('100,000 HSETs are applied whole with a heap of 512 MB', async (t) => {
  const store = storeWith(entryBytesFor(560 * MB));
  store.exec(repeat(100_000, 'HSET u:# a 1 b 2 c 3 d 4'));
  t.equal(store.keyspace.size, 100_000);
});

for (const line of ['SETRANGE r# 500000 x', 'COPY s c#', 'SUNIONSTORE u# s', 'SMEMBERS s']) {
  t.test(`a transaction with too many of ${line} changes nothing`, async (t) => {
    const store = withSet(storeWith(MB));
    const before = digest(store.keyspace);
    const reply = store.exec([['INCR', 'a'], ['SPOP', 's'], ...repeat(2000, line)]);
    t.match(plain(reply), { error: /^EXECABORT .* too much memory/ });
    t.equal(digest(store.keyspace), before);
  });
}

t.test('a transaction that would take too long changes nothing', async (t) => {
  const store = new Store();
  const sources = Array.from({ length: 20_000 }, () => 'b');
  const reply = store.exec([
    ['SETRANGE', 'b', '1000000', 'x'],
    ['BITOP', 'OR', 'c', ...sources],
  ]);
  t.match(plain(reply), { error: /^EXECABORT .* too long/ });
  t.equal(store.keyspace.size, 0);
});

t.test('temporary keys do not add up', async (t) => {
  const reply = withSet(storeWith(MB)).exec(repeat(50, 'SUNIONSTORE tmp s', 'DEL tmp'));
  t.strictSame(reply, Array.from({ length: 50 }, () => [2000, 1]).flat());
});

t.test('a script pays for the memory it keeps, not for arguments and replies', async (t) => {
  const store = withSet(storeWith(MB));
  const loop = (count: number, call: string): unknown =>
    plain(store.run(['EVAL', `for i=1,${count} do redis.call(${call}) end return 1`, '0']));
  t.equal(loop(20_000, "'HSET','h','f',i"), 1);
  t.equal(loop(100, "'SMEMBERS','s'"), 1);
  t.match(loop(100, "'COPY','s',i"), { error: /too much memory/ });
  t.match(loop(100_000, "'PUBLISH','c',i"), { error: /too much memory/ });
});

t.test('a few cheap commands finish however little memory is granted', async (t) => {
  const store = new Store();
  store.run(['SETRANGE', 'big', '99999', 'x']);
  store.keyspace.entryBytes = 1;
  const reply = store.exec(repeat(1, 'SET a 1 NX EX 9', 'GET big', 'XADD x 1-1 f v', 'INCR a'));
  t.strictSame(plain(reply), ['OK', 'x'.padStart(100_000, '\0'), '1-1', 2]);
});

t.test('at level 1 the step that is too much fails with all after it', async (t) => {
  const store = withSet(storeWith(40_000));
  store.keyspace.level = 1;
  const replies = store.exec([['INCR', 'a'], ...repeat(3, 'SRANDMEMBER s -1000'), ['INCR', 'a']]);
  const refused = { error: 'ERR the command would need too much memory: more than 40000 bytes' };
  t.match(plain(replies), [1, { length: 1000 }, { length: 1000 }, refused, refused]);
  t.equal(store.run(['GET', 'a']), '1');
});
