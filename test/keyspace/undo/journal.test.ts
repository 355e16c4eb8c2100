import { deepStrictEqual } from 'node:assert';
import t from 'tap';
import { Prng } from '../../../src/base/prng.ts';
import { digest } from '../../../src/keyspace/digest.ts';
import type { Keyspace } from '../../../src/keyspace/keyspace.ts';
import { Journal } from '../../../src/keyspace/undo/journal.ts';
import { encodingOf } from '../../../src/keyspace/value.ts';
import { keyBytes } from '../../../src/keyspace/weight.ts';
import { SEED } from '../../support/seed.ts';
import { Store } from '../store.ts';
import { WORKLOADS, workload } from '../workloads.ts';

const ROUNDS = Number(process.env['ROUNDS'] ?? 1);
t.setTimeout(0);

function describe(keyspace: Keyspace): unknown {
  const keys: string[] = [];
  for (const db of keyspace.databases()) {
    db.forEach((key, value, deadline) => {
      keys.push(
        [db.index, key, deadline, db.version(key), encodingOf(value), keyBytes(key, value)].join(),
      );
    });
  }
  return { digest: digest(keyspace), bytes: keyspace.bytes, keys: keys.sort() };
}

/** Returns what must be the same on all nodes. */
function transact(store: Store, commands: readonly string[][], isUndone: boolean): unknown {
  store.advance();
  const { keyspace } = store;
  const before = isUndone ? describe(keyspace) : null;
  const journal = new Journal(keyspace);
  const sizes = commands.map((words) => {
    store.run(words);
    return [words[0], keyspace.bytes, journal.bytes];
  });
  if (isUndone) journal.rollBack();
  else journal.commit();
  const after = describe(keyspace);
  if (isUndone) deepStrictEqual(after, before);
  return [sizes, after];
}

/** One node never takes a snapshot; the other writes them during transactions and restarts from them. */
function exercise(kind: number, random: Prng): void {
  const commands = workload(kind, random, 200);
  const stays = new Store();
  const restarts = new Store();
  while (commands.length > 0) {
    const batch = commands.splice(0, 1 + random.below(20));
    for (const isUndone of [true, false]) {
      const frozen = random.chance(0.3) ? describe(restarts.keyspace) : null;
      const finish = frozen === null ? null : restarts.beginSnapshot(random.below(4));
      deepStrictEqual(transact(restarts, batch, isUndone), transact(stays, batch, isUndone));
      if (finish !== null) deepStrictEqual(describe(finish()), frozen);
      if (random.chance(0.2)) restarts.restart();
    }
  }
}

for (let kind = 0; kind < WORKLOADS; kind++) {
  t.test(
    `workload ${kind}: a rollback restores all, and sizes are equal after a restart`,
    async (t) => {
      t.setTimeout(0);
      for (let seed = SEED; seed < SEED + ROUNDS; seed++) {
        t.doesNotThrow(() => exercise(kind, new Prng(seed, kind)), `SEED=${seed}`);
      }
    },
  );
}

t.test('a deleted value counts as retained, a renamed one does not', async (t) => {
  const store = new Store();
  store.run(['SETRANGE', 'a', '1000000', 'x']);
  const journal = new Journal(store.keyspace);
  store.run(['RENAME', 'a', 'b']);
  t.ok(journal.bytes < 2000);
  store.run(['DEL', 'b']);
  t.ok(journal.bytes > 1_000_000);
});
