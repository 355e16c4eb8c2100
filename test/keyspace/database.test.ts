import t from 'tap';
import { asLogIndex, asUnixMs } from '../../src/base/ids.ts';
import { Keyspace } from '../../src/keyspace/keyspace.ts';

/** A keyspace whose entries are functions. */
class Log {
  readonly keyspace: Keyspace = new Keyspace();
  #index = 0;

  apply(change: (keyspace: Keyspace) => void, time = 0): void {
    this.keyspace.advance(asUnixMs(time), asLogIndex(++this.#index));
    change(this.keyspace);
  }

  /** Whether a key, watched now, is unchanged after some entries. */
  staysThrough(key: string, ...changes: ((keyspace: Keyspace) => void)[]): boolean {
    const version = this.keyspace.database(0).version(key);
    for (const change of changes) this.apply(change);
    return this.keyspace.database(0).isUnchanged(key, version);
  }
}

const put =
  (key: string, db = 0) =>
  (keyspace: Keyspace): void =>
    keyspace.database(db).set(key, 1);
const remove =
  (key: string) =>
  (keyspace: Keyspace): void =>
    void keyspace.database(0).delete(key);
const clear = (keyspace: Keyspace): void => void keyspace.clear();
const swap = (keyspace: Keyspace): void => keyspace.swap(0, 1);

t.test('a key that never was there is unchanged whatever is deleted', async (t) => {
  const log = new Log();
  for (let i = 0; i < 50_000; i++) log.apply(put(`k${i}`));
  t.ok(log.staysThrough('none', remove('k1'), remove('k2')));
  t.ok(log.staysThrough('none', swap));
  t.ok(log.staysThrough('none', swap));
  t.ok(log.staysThrough('none', clear));
  t.ok(log.staysThrough('none', clear, swap));
});

t.test('a key that came and went is changed, however it went', async (t) => {
  for (const ways of [
    [put('k'), remove('k')],
    [put('k'), clear],
    [put('k'), swap],
    [put('k', 1), swap, swap],
    [put('k', 1), swap, clear],
    [put('k', 1), swap, remove('k')],
    [put('k'), swap, clear],
  ]) {
    t.notOk(new Log().staysThrough('k', ...ways));
  }
  const log = new Log();
  log.apply(put('k', 1));
  t.notOk(log.staysThrough('k', swap, swap), 'it was under this number for a while');
});

t.test('a key that came and whose deadline came is changed, deleted or not', async (t) => {
  const log = new Log();
  const version = log.keyspace.database(0).version('k');
  const isUnchanged = (): boolean => log.keyspace.database(0).isUnchanged('k', version);
  log.apply((keyspace) => {
    put('k')(keyspace);
    keyspace.database(0).expireAt('k', 0);
  });
  t.equal(log.keyspace.database(0).has('k'), false);
  t.notOk(isUnchanged(), 'not deleted yet');
  const later = log.keyspace.database(0).version('k');
  log.apply(() => {}, 1);
  t.equal(log.keyspace.database(0).size, 0);
  t.notOk(isUnchanged(), 'deleted');
  t.ok(log.keyspace.database(0).isUnchanged('k', later), 'watched when it was gone');
});

t.test('a key that is there is changed by all that is done to it', async (t) => {
  for (const change of [put('k'), remove('k'), clear, swap]) {
    const log = new Log();
    log.apply(put('k'));
    t.notOk(log.staysThrough('k', change));
    t.notOk(log.staysThrough('k', put('k')));
  }
  const log = new Log();
  log.apply(put('k'));
  t.ok(log.staysThrough('k', put('other'), remove('other'), put('k', 1)));
  t.ok(log.staysThrough('k', (keyspace) => keyspace.database(0).touchAside('k')));
});

t.test('many keys that go at once are remembered as one, and nothing is missed', async (t) => {
  const log = new Log();
  log.apply((keyspace) => {
    for (let i = 0; i < 100_001; i++) keyspace.database(0).set(`k${i}`, 1);
  });
  t.notOk(log.staysThrough('k', put('k'), clear));
});

t.test(
  'from level 5 on, an eviction spares a key that SWAPDB has put in place of its victim',
  async (t) => {
    for (const [level, isEvicted] of [
      [4, true],
      [5, false],
    ] as const) {
      const log = new Log();
      const { keyspace } = log;
      const versionOfKey = () => {
        const { candidates } = keyspace.database(0);
        return candidates.version(candidates.find('k'));
      };
      log.apply(() => {
        keyspace.level = level;
        for (const db of [0, 1]) keyspace.database(db).set('k', 'v');
      });
      const chosen = versionOfKey();
      log.apply(() => keyspace.swap(0, 1));
      t.equal(keyspace.database(0).evict('k', chosen), isEvicted);
      t.equal(keyspace.database(0).evict('k', isEvicted ? chosen : versionOfKey()), !isEvicted);
    }
  },
);
