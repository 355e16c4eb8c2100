/** Damage to every region of a snapshot, as found at start: refused, or repaired from the log. */
import t from 'tap';
import { META_KEY } from '../../../src/replica/snapshot/store/meta.ts';
import type { SnapshotEntry } from '../../../src/world/snapshot-store.ts';
import { BY_HAND, CHANGE, compact, FILL, save, steps } from './crash-dataset.ts';
import { copyLog, putLog } from './disk-fixture.ts';
import { BATCHES, putEntries, SNAPSHOT, storedEntries } from './stored-snapshot.ts';
import { STRIDE } from './stride.ts';
import { Trial } from './trial.ts';

const REFUSED = /^the snapshot in redisraft\.db\.image cannot be (used|loaded): /;
const UNFIT = 'Cannot start: ';
/** The log shows that a snapshot is missing, or that it was a different one. */
const NOT_WITH_THE_LOG = /^Log (refers to snapshot|starts behind entry|and snapshot)/;

interface Stopped {
  readonly trial: Trial;
  /** What clients could read. */
  readonly contents: string;
  readonly log: ReadonlyMap<string, Buffer>;
  readonly snapshot: Buffer;
  readonly blobs: ReadonlyMap<string, Buffer>;
}

/** A stopped node with a snapshot and some later entries. */
function stopped(prepare: (trial: Trial) => void, options: readonly string[] = BY_HAND): Stopped {
  const trial = new Trial({ nodes: 1, seed: 1, options });
  trial.form();
  prepare(trial);
  trial.step(['SET', 'behind', 'the snapshot']);
  const contents = trial.contents();
  trial.pass(500);
  trial.stop(trial.subject);
  const { disk } = trial.subject.machine;
  disk.settle();
  const read = (path: string): Buffer => disk.contents(path) ?? Buffer.alloc(0);
  return {
    trial,
    contents,
    log: copyLog(trial.subject),
    snapshot: read(BATCHES),
    blobs: new Map(
      [...disk.names.folder(SNAPSHOT, 'list').names.keys()]
        .filter((name) => name.endsWith('.blob'))
        .map((name) => [`${SNAPSHOT}/${name}`, read(`${SNAPSHOT}/${name}`)]),
    ),
  };
}

/** Starts the node. Returns 'same', why it failed to start, or what differs. */
function start({ trial, contents }: Stopped): string {
  trial.start(trial.subject);
  try {
    const isUnfit = (): boolean => trial.subject.exitCode === 1;
    trial.cluster.until('it leads', () => trial.subject.leads || isUnfit(), 5000);
    if (isUnfit()) return trial.lines.findLast((line) => line.includes(UNFIT)).split(UNFIT)[1];
    trial.converge();
  } catch (error) {
    trial.stop(trial.subject);
    return error instanceof Error ? error.message : String(error);
  }
  const found = trial.contents();
  trial.stop(trial.subject);
  return found === contents ? 'same' : 'other contents';
}

/** Restores the original files. */
function restore({ trial, log, snapshot, blobs }: Stopped): void {
  const { disk } = trial.subject.machine;
  putLog(trial.subject, log);
  disk.put(BATCHES, snapshot);
  for (const [path, bytes] of blobs) disk.put(path, bytes);
  trial.watch.forget();
}

interface Tally {
  same: number;
  refused: number;
}

/** Damages the files with `spoil` and starts; returns what is wrong with the outcome. */
function tryDamage(state: Stopped, tally: Tally, spoil: () => void): string | null {
  restore(state);
  spoil();
  const found = start(state);
  if (found === 'same') tally.same++;
  else if (REFUSED.test(found) || NOT_WITH_THE_LOG.test(found)) tally.refused++;
  else return found;
  return null;
}

/** Key bytes to damage: tag, generation, id, part, snapshot and piece of the record. */
const KEY_BYTES = [0, 1, 4, 5, 10, 11, 14, 15, 18, 19, 20];

/** Value bytes to damage: checksum, pieces, and the first, middle and last byte of the contents. */
function valueBytes({ key, value }: SnapshotEntry): number[] {
  const isMeta = key.equals(META_KEY);
  const step = isMeta ? 1 : Math.max(1, Math.ceil(value.length / 3));
  const bytes = new Set([0, 3, 4, 5, 6, value.length - 1]);
  for (let at = 0; at < value.length; at += step) bytes.add(at);
  return [...bytes].filter((at) => at < value.length);
}

function flipped(bytes: Buffer, at: number, mask: number): Buffer {
  const copy = Buffer.from(bytes);
  copy[at] = (copy[at] ?? 0) ^ mask;
  return copy;
}

function tell(t: Tap, state: Stopped, damages: Iterable<Damage>, isRefused = true): void {
  const tally: Tally = { same: 0, refused: 0 };
  restore(state);
  t.equal(start(state), 'same', 'without damage');
  for (const { title, spoil } of damages) {
    const problem = tryDamage(state, tally, spoil);
    if (problem !== null) t.fail(`${title}: ${problem}`);
  }
  t.equal(
    tally.refused > 0,
    isRefused,
    `${tally.refused} starts were refused, ${tally.same} found everything`,
  );
}

type Tap = Pick<typeof t, 'fail' | 'ok' | 'equal'>;

interface Damage {
  readonly title: string;
  readonly spoil: () => void;
}

function* flips(state: Stopped): Generator<Damage> {
  const { disk } = state.trial.subject.machine;
  restore(state);
  const entries = storedEntries(disk);
  for (const [i, entry] of entries.entries()) {
    const put = (changed: SnapshotEntry): void =>
      putEntries(
        disk,
        entries.map((other) => (other === entry ? changed : other)),
      );
    const { key, value } = entry;
    for (const at of KEY_BYTES.filter((byte) => byte < key.length)) {
      for (const mask of [0x01, 0x40]) {
        const title = `entry ${i}, byte ${at} of its key`;
        yield { title, spoil: () => put({ key: flipped(key, at, mask), value }) };
      }
    }
    for (const at of valueBytes(entry)) {
      const title = `entry ${i}, byte ${at} of its value`;
      yield { title, spoil: () => put({ key, value: flipped(value, at, 0x40) }) };
    }
  }
}

function sample(damages: Iterable<Damage>): Damage[] {
  return [...damages].filter((_, i) => i % STRIDE === 0);
}

function* absences(state: Stopped): Generator<Damage> {
  const { disk } = state.trial.subject.machine;
  restore(state);
  const entries = storedEntries(disk);
  for (const [i, entry] of entries.entries()) {
    const others = entries.filter((other) => other !== entry);
    yield { title: `entry ${i} is gone`, spoil: () => putEntries(disk, others) };
    const short = { key: entry.key, value: entry.value.subarray(0, entry.value.length - 1) };
    yield { title: `entry ${i} is cut off`, spoil: () => putEntries(disk, [...others, short]) };
    const next = entries[(i + 1) % entries.length] ?? entry;
    const twice = { key: entry.key, value: next.value };
    yield { title: `entry ${i} is another`, spoil: () => putEntries(disk, [...others, twice]) };
  }
}

/** Damage to the store's file, which has checksums of its own. */
function* fileFlips(state: Stopped, step: number): Generator<Damage> {
  const { disk } = state.trial.subject.machine;
  for (let at = 0; at < state.snapshot.length; at += at < 40 ? 1 : step) {
    yield { title: `byte ${at} of the file`, spoil: () => disk.damage(BATCHES, at, 1) };
    if (at % 3 === 0) {
      const spoil = (): void => disk.damage(BATCHES, at, 512, 'zero');
      yield { title: `512 zeros from byte ${at} on`, spoil };
    }
  }
}

/** One snapshot, with nothing left of those it replaced. */
function oneSnapshot(trial: Trial): void {
  steps(trial, FILL);
  steps(trial, CHANGE);
  compact(trial);
}

/** Several batches in the file, the last one from the newest snapshot or from deleting what it replaced. */
function severalSnapshots(trial: Trial): void {
  steps(trial, FILL);
  compact(trial);
  steps(trial, CHANGE);
  compact(trial);
}

t.test('flipped bits in records and in the head of a snapshot', async (t) => {
  const state = stopped(oneSnapshot);
  tell(t, state, sample(flips(state)));
});

t.test('records that are gone, cut off, or in the place of others', async (t) => {
  const state = stopped(oneSnapshot);
  tell(t, state, absences(state));
});

t.test('flipped bits in a snapshot where the log has everything, too', async (t) => {
  const state = stopped((trial) => {
    steps(trial, FILL.slice(2));
    save(trial);
  }, []);
  tell(t, state, sample(flips(state)), false);
});

t.test('flipped bits in the file of the store', async (t) => {
  for (const prepare of [oneSnapshot, severalSnapshots]) {
    const state = stopped(prepare);
    tell(t, state, fileFlips(state, Math.ceil(state.snapshot.length / 60)));
  }
});

t.test('blob files that are flipped, cut or gone', async (t) => {
  const state = stopped(severalSnapshots);
  const { disk } = state.trial.subject.machine;
  const damages = [...state.blobs].flatMap(([path, bytes]) => [
    { title: `${path} is flipped`, spoil: () => disk.damage(path, bytes.length >> 1, 1) },
    { title: `${path} is cut`, spoil: () => disk.put(path, bytes.subarray(0, -1)) },
    { title: `${path} is gone`, spoil: () => disk.remove(path) },
  ]);
  tell(t, state, damages);
});
