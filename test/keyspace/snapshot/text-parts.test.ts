import { deepStrictEqual } from 'node:assert';
import t from 'tap';
import { Prng } from '../../../src/base/prng.ts';
import { digest } from '../../../src/keyspace/digest.ts';
import type { Keyspace } from '../../../src/keyspace/keyspace.ts';
import { Journal } from '../../../src/keyspace/undo/journal.ts';
import { SEED } from '../../support/seed.ts';
import { Store } from '../store.ts';

const ROUNDS = Number(process.env['ROUNDS'] ?? 1);
const LENGTHS: readonly number[] = [3, 512, 513, 600, 600, 2500, 2500, 8192, 8193];
const KEYS = 64;

function sessions(level: number): Store {
  const store = new Store();
  store.keyspace.level = level;
  for (let i = 0; i < KEYS; i++) store.run(['SET', `k${i}`, `${i}:`.padEnd(2000, 'v')]);
  store.restart();
  return store;
}

/** The records of a snapshot after this command; it is then given up. */
function recordsAfter(store: Store, ...words: string[]): Buffer[] {
  store.advance();
  store.run(words);
  const records: Buffer[] = [];
  const { writing } = store.keyspace.beginSnapshot({
    put: (_, payload) => records.push(Buffer.from(payload)),
    tombstone: () => {},
  });
  writing.step(() => false);
  writing.abort();
  return records;
}

function textsAfter(store: Store, ...words: string[]): number {
  return Math.floor(Buffer.concat(recordsAfter(store, ...words)).length / 2000);
}

t.test('a long text is written only when it changes', async (t) => {
  t.equal(textsAfter(sessions(2), 'EXPIRE', 'k3', '100'), 0);
  t.equal(textsAfter(sessions(2), 'DEL', 'k3'), 0);
  t.equal(textsAfter(sessions(2), 'SET', 'k3', 'w'.repeat(2000)), 1);
});

t.test('at level 1 long texts stay among their keys', async (t) => {
  const store = sessions(1);
  const [page, ...others] = recordsAfter(store, 'SET', 'k3', 'w'.repeat(2000));
  t.same(others, []);
  t.ok(page?.includes('w'.repeat(2000)) && page.includes('7:vvv'));
  t.equal(store.keyspace.database(0).pages.texts, null);
});

t.test('after the level has risen, the first change of a page moves its texts out', async (t) => {
  const store = sessions(1);
  store.keyspace.raiseLevel(2);
  t.equal(textsAfter(store, 'EXPIRE', 'k3', '100'), 8);
  const before = digest(store.keyspace);
  store.restart();
  t.equal(digest(store.keyspace), before);
  t.equal(textsAfter(store, 'EXPIRE', 'k4', '100'), 0);
});

t.test('a flush leaves no record of a text', async (t) => {
  const store = sessions(2);
  store.run(['FLUSHALL']);
  store.restart();
  t.ok(store.keyspace.changes.totals.bytes < 2000 * KEYS * 0.5);
  t.equal(store.keyspace.database(0).pages.texts, null);
});

t.test('the memory for the parts of deleted texts is returned', async (t) => {
  const store = sessions(2);
  const { pages } = store.keyspace.database(0);
  const names = Array.from({ length: 10_000 }, (_, i) => `k${i}`);
  for (const name of names) store.run(['SET', name, name.padEnd(600, 'v')]);
  store.beginSnapshot(0)();
  t.ok(pages.capacity >= names.length / 8 && Number(pages.texts?.capacity) >= names.length);
  store.run(['DEL', ...names]);
  store.run(['SET', 'late', 'w'.repeat(600)]);
  store.beginSnapshot(0)();
  t.same([pages.capacity, pages.texts?.capacity], [4, 4]);
  for (const name of names.slice(0, 100)) store.run(['SET', name, name.padEnd(600, 'x')]);
  const before = digest(store.keyspace);
  store.restart();
  t.equal(digest(store.keyspace), before);
});

function anyCommand(random: Prng): string[] {
  const key = (): string => `k${random.below(40)}`.padEnd(random.chance(0.05) ? 600 : 0, 'k');
  const length = LENGTHS[random.below(LENGTHS.length)] ?? 0;
  const text = `${random.below(1e6)}:`.padEnd(length, `${random.below(1e6)}`);
  const commands = [
    ...Array.from({ length: 5 }, () => ['SET', key(), text]),
    ['DEL', key()],
    ['DEL', key()],
    ['PEXPIRE', key(), `${1 + random.below(300)}`],
    ['RENAME', key(), key()],
    ['COPY', key(), key(), 'REPLACE'],
    ['MOVE', key(), '1'],
    ['APPEND', key(), 'x'],
    ['HSET', key(), 'f', 'v'],
    random.chance(0.2) ? ['FLUSHDB'] : ['SWAPDB', '0', '1'],
  ];
  return commands[random.below(commands.length)] ?? [];
}

function change(store: Store, random: Prng): void {
  for (let entries = random.below(8); entries > 0; entries--) {
    store.advance();
    const before = random.chance(0.2) ? describe(store.keyspace) : null;
    const journal = before === null ? null : new Journal(store.keyspace);
    for (let i = random.below(6); i >= 0; i--) store.run(anyCommand(random));
    journal?.rollBack();
    if (before !== null) deepStrictEqual(describe(store.keyspace), before);
  }
}

function describe(keyspace: Keyspace): unknown {
  return [digest(keyspace), keyspace.bytes];
}

function exercise(random: Prng): void {
  const store = new Store();
  store.keyspace.level = 1;
  for (let round = 0; round < 60; round++) {
    if (round === 10) store.keyspace.raiseLevel(2);
    change(store, random);
    if (random.chance(0.3)) {
      const { writing } = store.keyspace.beginSnapshot({ put: () => 1, tombstone: () => {} });
      writing.step(() => random.chance(0.1));
      change(store, random);
      writing.abort();
    }
    const frozen = describe(store.keyspace);
    const finish = store.beginSnapshot(random.below(12));
    change(store, random);
    deepStrictEqual(describe(finish()), frozen);
    if (random.chance(0.2)) store.restart();
  }
}

t.test('every snapshot shows one moment, whatever happens to texts meanwhile', async (t) => {
  for (let seed = SEED; seed < SEED + ROUNDS; seed++) {
    t.doesNotThrow(() => exercise(new Prng(seed, 28)), `SEED=${seed}`);
  }
});
