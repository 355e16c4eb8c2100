/** Each combination of log and snapshot that a start can find, created on a simulated disk. */
import t from 'tap';
import { asTerm } from '../../../src/base/ids.ts';
import { compact, FILL, save, steps } from './crash-dataset.ts';
import { copyLog, LOG_NAME, MARK_NAME } from './disk-fixture.ts';
import { BATCHES, changeMeta, metaOf } from './stored-snapshot.ts';
import { Trial } from './trial.ts';

const INDEX = `${LOG_NAME}.idx`;
const HELP =
  '. This node cannot start from these files. Remove it from the cluster (RAFT.NODE REMOVE), move its ' +
  'files away and join it again as a new node.';
const ALONE = '. No other node has a copy. Restore a backup';

type Files = ReadonlyMap<string, Buffer | null>;

/** A single node with some entries. */
function begun(clusterId?: string): Trial {
  const trial = new Trial({ nodes: 1, seed: 5 });
  trial.init(trial.subject, clusterId);
  trial.until('it leads', () => trial.subject.leads);
  steps(trial, FILL.slice(2));
  return trial;
}

function stop(trial: Trial): Files {
  trial.pass(300);
  trial.stop(trial.subject);
  const { disk } = trial.subject.machine;
  disk.settle();
  return new Map([...copyLog(trial.subject), [BATCHES, disk.contents(BATCHES)]]);
}

function put(trial: Trial, files: Files, paths: readonly string[]): void {
  const { disk } = trial.subject.machine;
  const names = paths.includes(LOG_NAME) ? [...copyLog(trial.subject).keys(), ...files.keys()] : [];
  for (const path of [...paths, ...names.filter((name) => name.endsWith('.seg'))]) {
    const bytes = files.get(path) ?? null;
    if (bytes !== null) disk.put(path, bytes);
    else if (disk.contents(path) !== null) disk.remove(path);
  }
  trial.watch.forget();
}

const LOG = [LOG_NAME, INDEX, MARK_NAME];
const SNAPSHOT = [BATCHES];
const NOTHING: Files = new Map();

/** Starts the node. Returns why it failed, or how it started. */
function start(trial: Trial): string {
  const known = trial.lines.length;
  trial.start(trial.subject);
  const node = (): string | undefined => trial.subject.server?.node.state;
  try {
    trial.until('it is up', () => trial.subject.leads || node() === 'uninitialized', 5000);
  } catch (error) {
    return error instanceof Error ? error.message : String(error);
  }
  const warned = trial.lines.slice(known).filter((line) => / # (?!no password)/.test(line));
  return [node(), ...warned.map((line) => line.slice(line.indexOf(' # ') + 3))].join('; ');
}

t.test('S1: neither: the node belongs to no cluster', async (t) => {
  const trial = begun();
  compact(trial);
  stop(trial);
  put(trial, NOTHING, [...LOG, ...SNAPSHOT]);
  t.match(start(trial), /^uninitialized; [^;]* answers NOCLUSTER\. [^;]*--standalone[^;]*$/);
});

t.test(
  'S2: a snapshot without a log belongs to no cluster, and is put aside by INIT',
  async (t) => {
    const trial = begun();
    compact(trial);
    stop(trial);
    put(trial, NOTHING, LOG);
    const { index, clusterId } = metaOf(trial.subject.machine.disk);
    t.match(
      start(trial),
      `uninitialized; redisraft.db.image holds a snapshot of entry ${index} of cluster ${clusterId}, but there is no log`,
    );
    trial.beginAnew();
    trial.init(trial.subject, 'e'.repeat(32));
    trial.until('it leads', () => trial.subject.leads);
    t.equal(trial.ask(trial.subject, ['DBSIZE']), '0');
    trial.step(['SET', 'a', '1']);
    const { disk } = trial.subject.machine;
    const aside = trial.subject.machine.world.files
      .list('.')
      .find((name) => /image\..*\.bak$/.test(name));
    t.ok(disk.contents(`${aside}/batches`), 'it is kept');
    stop(trial);
    t.match(start(trial), /^up/);
    t.equal(trial.ask(trial.subject, ['DBSIZE']), '2');
  },
);

t.test('S3: a log from the first entry on needs no snapshot', async (t) => {
  const trial = begun();
  save(trial);
  trial.step(['SET', 'behind', '1']);
  const contents = trial.contents();
  stop(trial);
  put(trial, NOTHING, SNAPSHOT);
  t.match(start(trial), /^up/);
  t.equal(trial.contents(), contents);
});

t.test('S4: a log that was cut is refused without its snapshot', async (t) => {
  const trial = begun();
  compact(trial);
  stop(trial);
  const { index } = metaOf(trial.subject.machine.disk);
  put(trial, NOTHING, SNAPSHOT);
  const text = `Log refers to snapshot ${index} which was not loaded: there is no snapshot${ALONE}`;
  t.equal(start(trial), text);
});

t.test('S5: the snapshot of another cluster is refused', async (t) => {
  const other = begun('f'.repeat(32));
  compact(other);
  const files = stop(other);
  const trial = begun();
  stop(trial);
  put(trial, files, SNAPSHOT);
  const ids = `${'c'.repeat(32)} and ${'f'.repeat(32)}`;
  t.equal(start(trial), `Log and snapshot have different dbids: ${ids}${HELP}`);
});

t.test('S6: an older snapshot is refused where the log begins behind it', async (t) => {
  const trial = begun();
  save(trial);
  trial.pass(300);
  trial.subject.machine.disk.settle();
  const older = trial.subject.machine.disk.contents(BATCHES);
  const { index } = metaOf(trial.subject.machine.disk);
  trial.step(['DEL', 'stream']);
  trial.step(['SET', 'more', '1']);
  compact(trial);
  stop(trial);
  const base = metaOf(trial.subject.machine.disk).index;
  put(trial, new Map([[BATCHES, older]]), SNAPSHOT);
  t.equal(
    start(trial),
    `Log starts behind entry ${base}, and the snapshot ends at ${index}: entries are missing${ALONE}`,
  );
});

t.test('S7: an older log begins anew behind the snapshot', async (t) => {
  const trial = begun();
  const older = stop(trial);
  trial.start(trial.subject);
  trial.step(['SET', 'more', '1']);
  trial.step(['HSET', 'hash', 'a', '1']);
  save(trial);
  const contents = trial.contents();
  stop(trial);
  const { index } = metaOf(trial.subject.machine.disk);
  put(trial, older, LOG);
  t.match(start(trial), new RegExp(`^up; .*The snapshot ends at entry ${index}, the log at \\d+`));
  t.equal(trial.contents(), contents);
  trial.beginAnew();
  t.match(trial.ask(trial.subject, ['SET', 'and', 'on']), 'OK');
  stop(trial);
  t.match(start(trial), /^up/);
  t.equal(trial.ask(trial.subject, ['GET', 'and']), 'on');
});

t.test(
  'S8: a log that has another entry where the snapshot ends begins anew behind it',
  async (t) => {
    const trial = begun();
    stop(trial);
    trial.start(trial.subject);
    trial.step(['SET', 'more', '1']);
    save(trial);
    const contents = trial.contents();
    trial.step(['SET', 'lost', '1']);
    stop(trial);
    changeMeta(trial.subject.machine.disk, { term: asTerm(1) });
    trial.watch.forget();
    t.match(start(trial), /^up; .*starting a new log after the snapshot/);
    t.equal(trial.contents(), contents);
  },
);

t.test('S9: an older snapshot and all entries behind it', async (t) => {
  const trial = begun();
  save(trial);
  trial.pass(300);
  trial.subject.machine.disk.settle();
  const older = trial.subject.machine.disk.contents(BATCHES);
  trial.step(['HSET', 'hash', 'a', '1']);
  trial.step(['DEL', 'bits']);
  save(trial);
  trial.step(['SET', 'more', '1']);
  const contents = trial.contents();
  stop(trial);
  put(trial, new Map([[BATCHES, older]]), SNAPSHOT);
  t.match(start(trial), /^up/);
  t.equal(trial.contents(), contents);
  save(trial);
  stop(trial);
  t.match(start(trial), /^up/);
  t.equal(trial.contents(), contents);
});
