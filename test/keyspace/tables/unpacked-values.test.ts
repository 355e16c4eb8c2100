import t from 'tap';
import type { HashValue } from '../../../src/keyspace/hash/value.ts';
import { HIGHEST_LIMITS } from '../../../src/keyspace/limits.ts';
import { KEPT_ENTRIES } from '../../../src/keyspace/tables/unpacked-values.ts';
import { Store } from '../store.ts';

/** Commands that make a small collection, and one that changes it. */
const SHAPES: readonly (readonly [make: string, change: string])[] = [
  ['HSET k a 1 b 2', 'HINCRBY k a 5'],
  ['RPUSH k a b', 'LPOP k'],
  ['SADD k 1 70000', 'SADD k 5'],
  ['SADD k a b', 'SREM k a'],
  ['ZADD k 1 a 2.5 b', 'ZINCRBY k 3 a'],
];

/** A later entry that writes another collection packs all of those before. */
function pack(store: Store): void {
  for (let i = 0; i < KEPT_ENTRIES; i++) store.advance();
  store.run(['RPUSH', 'other', 'x']);
}

/** Each read of a packed value makes a new object. */
function isPacked({ keyspace }: Store): boolean {
  const first = keyspace.database(0).peek('k');
  return keyspace.database(0).peek('k') !== first;
}

function describe(store: Store): unknown {
  const asked = ['DUMP k', 'OBJECT ENCODING k', 'MEMORY USAGE k', 'TYPE k'];
  return asked.map((line) => store.run(line.split(' ')));
}

for (const [make, change] of SHAPES) {
  t.test(`after ${make}, a value is the same in its cell as in the heap`, async (t) => {
    const [stays, moves] = [new Store(), new Store()];
    for (const line of [make, change]) {
      t.same(moves.run(line.split(' ')), stays.run(line.split(' ')));
      pack(moves);
      t.same([isPacked(moves), isPacked(stays)], [true, false]);
      t.same(describe(moves), describe(stays));
    }
    moves.restart();
    t.ok(isPacked(moves));
    t.same(describe(moves), describe(stays));
  });
}

t.test('the next entry leaves a few collections unpacked, but not many', async (t) => {
  for (const count of [3, 30]) {
    const store = new Store();
    pack(store);
    store.run(['EVAL', `for i = 1, ${count} do redis.call('SADD', ('k'):rep(i), 'a') end`, '0']);
    store.advance();
    store.run(['RPUSH', 'other', 'x']);
    t.equal(isPacked(store), count === 30);
  }
});

t.test('a collection is packed though its key has got another number', async (t) => {
  const store = new Store();
  for (const line of ['SET first 1', 'HSET k a 1', 'DEL first']) store.run(line.split(' '));
  pack(store);
  t.ok(isPacked(store));
});

t.test('a packed set that is named twice is charged as one in the heap', async (t) => {
  const store = new Store();
  store.run(['SADD', 'k', ...'abcdefgh']);
  const charges = (): number[] =>
    ['SUNION k k', 'SDIFF k k', 'ZUNION 2 k k'].map((line) => {
      store.run(line.split(' '));
      return store.budget.spentSteps;
    });
  const before = charges();
  pack(store);
  t.same(charges(), before);
});

t.test('a hash with elements of 128 bytes and more is saved from its cell', async (t) => {
  const store = new Store();
  const value = 'v'.repeat(200);
  store.run(['HSET', 'k', 'a', '1']);
  const db = store.keyspace.database(0);
  const hash = db.lookupWrite('k') as HashValue;
  hash.set('b', value, HIGHEST_LIMITS);
  db.touch('k');
  pack(store);
  t.ok(isPacked(store));
  store.restart();
  t.same(store.run(['HMGET', 'k', 'a', 'b']), ['1', value]);
});
