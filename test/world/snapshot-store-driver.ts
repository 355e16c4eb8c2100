import assert from 'node:assert/strict';
import type t from 'tap';
import type {
  SnapshotEntry,
  SnapshotStore,
  SnapshotStores,
  StoreView,
} from '../../src/world/snapshot-store.ts';
import type { RecordQuery } from '../../src/world/sorted-records.ts';

/** Snapshot stores under test, and how time passes in their world. */
export interface Driver {
  readonly stores: SnapshotStores;
  /** An empty folder. */
  readonly folder: string;
  /** The feature level of what {@link write} writes. */
  readonly level?: number;
  /** Lets time pass until this holds. */
  wait(until: () => boolean): Promise<void>;
}

export type Tap = typeof t;

/** Creates empty stores for a test. */
export type Begin = (t: Tap) => Driver;

/** Keys and values as text; a value of null deletes. */
export type Changes = Readonly<Record<string, string | null>>;

type Callback<T> = (error: Error | null, value: T) => void;

/** Makes a call, checks that it calls back later and exactly once, and returns the result. */
export async function call<T = null>(
  driver: Driver,
  start: (done: Callback<T>) => void,
): Promise<{ readonly error: Error | null; readonly value: T }> {
  const answers: { readonly error: Error | null; readonly value: T }[] = [];
  start((error, value) => answers.push({ error, value }));
  assert.equal(answers.length, 0, 'calls back later');
  await driver.wait(() => answers.length > 0);
  const [answer] = answers;
  assert.equal(answers.length, 1, 'calls back once');
  assert(answer !== undefined);
  return answer;
}

/** The value with which a call is answered; throws its error. */
export async function good<T = null>(
  driver: Driver,
  start: (done: Callback<T>) => void,
): Promise<T> {
  const { error, value } = await call<T>(driver, start);
  if (error !== null) throw error;
  return value;
}

export async function open(driver: Driver, folder: string = driver.folder): Promise<SnapshotStore> {
  const store = await good<SnapshotStore | null>(driver, (done) =>
    driver.stores.open(folder, done),
  );
  assert(store !== null);
  return store;
}

export function close(driver: Driver, store: SnapshotStore): Promise<unknown> {
  return good(driver, (done) => store.close((error) => done(error, null)));
}

export function bytes(text: string): Buffer {
  return Buffer.from(text, 'latin1');
}

/** Starts writing changes, in one batch. */
export function writeLater(
  store: SnapshotStore,
  changes: Changes,
  done: (error: Error | null) => void,
  level?: number,
): void {
  const batch = store.batch(level);
  for (const [key, value] of Object.entries(changes)) {
    if (value === null) batch.delete(bytes(key));
    else batch.put(bytes(key), bytes(value));
  }
  batch.write(done);
}

export function write(driver: Driver, store: SnapshotStore, changes: Changes): Promise<unknown> {
  return good(driver, (done) =>
    writeLater(store, changes, (error) => done(error, null), driver.level),
  );
}

export async function get(
  driver: Driver,
  store: SnapshotStore,
  key: string,
): Promise<string | null> {
  const value = await good<Buffer | null>(driver, (done) => store.get(bytes(key), done));
  return value?.toString('latin1') ?? null;
}

export type Query = Partial<Omit<RecordQuery, 'from' | 'to'>> & {
  readonly from?: string;
  readonly to?: string;
};

/** Entries as `key=value`. Without limits: all. */
export async function read(driver: Driver, view: StoreView, query: Query = {}): Promise<string[]> {
  const { from = '', to = '\xff\xff', limit = 1e6, maxBytes = 1e8, reverse } = query;
  const whole = {
    from: bytes(from),
    to: bytes(to),
    limit,
    maxBytes,
    ...(reverse === undefined ? {} : { reverse }),
  };
  const found = await good<readonly SnapshotEntry[]>(driver, (done) => view.read(whole, done));
  return found.map(({ key, value }) => `${key.toString('latin1')}=${value.toString('latin1')}`);
}

/** Everything a store holds now. */
export async function all(driver: Driver, store: SnapshotStore): Promise<string[]> {
  const view = store.view();
  const found = await read(driver, view);
  view.close();
  return found;
}
