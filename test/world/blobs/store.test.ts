import t from 'tap';
import { Prng } from '../../../src/base/prng.ts';
import { CATALOG } from '../../../src/world/blobs/catalog.ts';
import type { SnapshotEntry, SnapshotStore } from '../../../src/world/snapshot-store.ts';
import { putEntries, SNAPSHOT, storedEntries } from '../../sim/disks/stored-snapshot.ts';
import type { SimDisk } from '../../sim/machine/sim-disk.ts';
import type { SimMachine } from '../../sim/machine/sim-machine.ts';
import { Simulation } from '../../sim/machine/sim-world.ts';
import {
  all,
  bytes,
  type Changes,
  close,
  type Driver,
  get,
  good,
  open,
  read,
  write,
} from '../snapshot-store-driver.ts';

/** Four values fill a simulated file. */
const VALUE = 8192;
const FIRST_FILE = `${SNAPSHOT}/000001.blob`;
const EVERYTHING = { from: bytes(''), to: bytes('z') };

interface Scene extends Driver {
  readonly machine: SimMachine;
  readonly disk: SimDisk;
}

function scene(seed = 1): Scene {
  const simulation = new Simulation({ seed });
  const machine = simulation.machine('a');
  return {
    machine,
    disk: machine.disk,
    get stores() {
      return machine.world.snapshots;
    },
    folder: SNAPSHOT,
    level: 3,
    wait: async (until) => {
      if (simulation.run(until, { maxEvents: 100_000 }) !== 'reached') throw new Error('no answer');
    },
  };
}

function blobBytes({ disk }: Scene): number {
  return [...disk.names.folder(SNAPSHOT, 'list').names.keys()]
    .filter((name) => name.endsWith('.blob'))
    .reduce((sum, name) => sum + (disk.contents(`${SNAPSHOT}/${name}`)?.length ?? 0), 0);
}

const large = (keys: string): Changes =>
  Object.fromEntries([...keys].map((key) => [key, key.repeat(VALUE)]));
const without = (keys: string): Changes => Object.fromEntries([...keys].map((key) => [key, null]));
const listed = (changes: Changes): string[] =>
  Object.entries(changes)
    .flatMap(([key, value]) => (value === null ? [] : [`${key}=${value}`]))
    .sort();

function reclaim(at: Scene, store: SnapshotStore): Promise<unknown> {
  return good(at, (done) =>
    store.reclaim({ ...EVERYTHING, isThorough: true }, (error) => done(error, null)),
  );
}

/** Three files that are half garbage. */
async function halved(at: Scene): Promise<SnapshotStore> {
  const store = await open(at);
  await write(at, store, large('abcdefghijkl'));
  await write(at, store, without('bdfhjl'));
  return store;
}

function randomChanges(random: Prng): Changes {
  const change = (): [string, string | null] => {
    const value = `${100 + random.below(900)}`.repeat(random.chance(0.2) ? 1 : random.below(5000));
    return [`k${random.below(10)}`, random.chance(0.2) ? null : value];
  };
  return Object.fromEntries(Array.from({ length: 5 }, change));
}

t.test('blob files are written from feature level 3 on, and count in the size', async (t) => {
  const at = scene();
  const store = await open(at);
  for (const level of [undefined, 1, 2, 3]) {
    const batch = store.batch(level);
    batch.put(bytes(`${level}`), Buffer.alloc(VALUE));
    await good(at, (done) => batch.write((error) => done(error, null)));
    t.equal(blobBytes(at), level === 3 ? VALUE : 0);
    t.equal(
      storedEntries(at.disk).some(({ key }) => key.compare(CATALOG.from) >= 0),
      level === 3,
    );
  }
  t.equal(store.size(), at.disk.names.used());
});

t.test('the last change of a key in a batch counts, whatever its size', async (t) => {
  const at = scene();
  const store = await halved(at);
  const lookalike = storedEntries(at.disk)[0]?.value.latin1Slice() ?? '';
  const values = [null, 'small', 'l'.repeat(VALUE), lookalike];
  for (const pair of values.flatMap((first) => values.map((second) => [first, second]))) {
    const batch = store.batch(3);
    for (const value of pair) {
      if (value === null) batch.delete(bytes('a'));
      else batch.put(bytes('a'), bytes(value));
    }
    await good(at, (done) => batch.write((error) => done(error, null)));
    await reclaim(at, store);
    t.equal(await get(at, store, 'a'), pair[1]);
  }
});

t.test('the limits of a read apply to the values, not to their pointers', async (t) => {
  const at = scene();
  const view = (await halved(at)).view();
  t.same(await read(at, view, { maxBytes: 2 * VALUE }), listed(large('ac')));
  t.same(await read(at, view, { from: 'c\0', limit: 1 }), listed(large('e')));
  t.same(await read(at, view, { from: 'e\0', to: 'h' }), listed(large('g')));
  t.same(
    await read(at, view, { to: '\xff'.repeat(9), reverse: true, maxBytes: 1 }),
    listed(large('k')),
  );
});

t.test('a view keeps the files that it can see, and no later ones', async (t) => {
  const at = scene();
  const store = await halved(at);
  const view = store.view();
  await reclaim(at, store);
  await write(at, store, large('mnop'));
  await write(at, store, without('acegikmnop'));
  t.equal(blobBytes(at), 12 * VALUE);
  store.view();
  const reading = good<readonly SnapshotEntry[]>(at, (done) => {
    view.read({ ...EVERYTHING, limit: 9, maxBytes: 1e6 }, done);
    view.close();
  });
  t.same(
    (await reading).map(({ key, value }) => `${key}=${value}`),
    listed(large('acegik')),
  );
  await at.wait(() => blobBytes(at) === 0);
});

t.test(
  'a compaction needs room for the live values of one file, and harms nothing without',
  async (t) => {
    const at = scene();
    const store = await halved(at);
    for (const [room, left] of [
      [1, 12],
      [2.5, 6],
    ] as const) {
      at.disk.limitSpace(at.disk.names.used() + room * VALUE);
      await reclaim(at, store);
      t.equal(blobBytes(at), left * VALUE);
      t.same(await all(at, store), listed(large('acegik')));
    }
  },
);

t.test('a crash in any operation loses no acknowledged batch, and leaves no orphan', async (t) => {
  let crashes = 0;
  for (let seed = 1; seed <= 4; seed++) {
    for (let point = 1, isOver = false; !isOver; point++, crashes++) {
      const at = scene(1000 * seed + point);
      const random = new Prng(seed);
      let [stored, sent]: [Changes, Changes] = [{}, {}];
      let store = await open(at);
      const last = at.disk.operations + point;
      at.disk.crashInOperation(point, seed === 1 ? 'kill' : 'power');
      try {
        for (let round = 1; round <= 9; round++) {
          const changes = randomChanges(random);
          sent = { ...stored, ...changes };
          await write(at, store, changes);
          stored = sent;
          if (round % 3 === 0) await reclaim(at, store);
        }
        isOver = true;
        continue;
      } catch (error) {
        if (at.disk.operations < last) throw error;
      }
      at.machine.restart();
      store = await open(at);
      const found = (await all(at, store)).join();
      const where = `seed ${seed}, operation ${point}`;
      if (![stored, sent].some((state) => listed(state).join() === found)) t.fail(where);
      await write(at, store, Object.fromEntries(Object.keys(sent).map((key) => [key, null])));
      if (blobBytes(at) > 0) t.fail(`${where}: files are left`);
    }
  }
  t.ok(crashes > 300, `${crashes} crashes`);
});

function flipValue(disk: SimDisk, entry: number, at: number): void {
  const entries = storedEntries(disk);
  const { value } = entries.at(entry) as SnapshotEntry;
  value[at] = (value[at] ?? 0) ^ 1;
  putEntries(disk, entries);
}

const DAMAGES: readonly [RegExp, (disk: SimDisk) => void][] = [
  [/byte 0 of 000001.blob does not match/, (disk) => disk.damage(FIRST_FILE, 9, 1)],
  [/byte 0 of 000001.blob is cut short/, (disk) => disk.put(FIRST_FILE, bytes('aaa'))],
  [/000001.blob is missing/, (disk) => disk.remove(FIRST_FILE)],
  [/pointer at key 61 does not match/, (disk) => flipValue(disk, 0, 19)],
];

for (const [message, spoil] of DAMAGES) {
  t.test(
    `damage fails reads, but neither compacting nor deleting: ${message.source}`,
    async (t) => {
      const at = scene();
      await close(at, await halved(at));
      spoil(at.disk);
      const store = await open(at);
      const view = store.view();
      await t.rejects(read(at, view), { code: 'CORRUPT', message });
      await t.rejects(get(at, store, 'a'), { code: 'CORRUPT', message });
      const keys = await good<readonly SnapshotEntry[]>(at, (done) =>
        view.read({ ...EVERYTHING, limit: 9, maxBytes: 1e6, keysOnly: true }, done),
      );
      t.equal(keys.map(({ key }) => key).join(''), 'acegik');
      view.close();
      await reclaim(at, store);
      t.ok(blobBytes(at) <= 8 * VALUE);
      await write(at, store, without('acegik'));
      t.equal(blobBytes(at), 0);
    },
  );
}

t.test('a damaged catalog is rebuilt, and costs no value', async (t) => {
  for (const spoil of [
    (disk: SimDisk) => flipValue(disk, -1, 6),
    (disk: SimDisk) => putEntries(disk, storedEntries(disk).slice(0, -2)),
    (disk: SimDisk) => putEntries(disk, storedEntries(disk).slice(0, 6)),
  ]) {
    const at = scene();
    await close(at, await halved(at));
    const before = storedEntries(at.disk);
    spoil(at.disk);
    t.same(await all(at, await open(at)), listed(large('acegik')));
    t.same(storedEntries(at.disk), before);
  }
});

t.test('a store is not in place once a blob file is deleted', async (t) => {
  const at = scene();
  const store = await halved(at);
  t.ok(store.isInPlace());
  at.disk.remove(FIRST_FILE);
  t.notOk(store.isInPlace());
});

t.test('a compaction also takes files that are emptied while it runs', async (t) => {
  const at = scene();
  const store = await open(at);
  await write(at, store, large('abcdefgh'));
  await write(at, store, without('a'));
  let isOver = false;
  store.reclaim({ ...EVERYTHING, isThorough: true }, () => (isOver = true));
  await write(at, store, without('efg'));
  await at.wait(() => isOver);
  t.equal(blobBytes(at), 4 * VALUE);
});
