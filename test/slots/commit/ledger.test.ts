import t from 'tap';
import { LIMITS } from '../../../src/base/limits.ts';
import { Ledger } from '../../../src/slots/commit/ledger.ts';

const claim = (slots, isShared = false) => ({ slots, isShared });
const lockOf = (id, slots, isShared = false) => ({
  ...claim(slots, isShared),
  id,
  home: 'a',
  index: 1,
  time: 2,
  timeout: 3,
});
const decisionOf = (id, writers = ['b']) => ({ id, writers, time: 4 });

function empty() {
  const records = new Map();
  const save = (name, json) => (json === null ? records.delete(name) : records.set(name, json));
  return { records, ledger: new Ledger(save) };
}

t.test('a lock excludes other transactions until it is released', async (t) => {
  const { ledger, records } = empty();
  const lock = lockOf('t', [1, 2]);
  ledger.lock(lock);
  t.equal(ledger.hasLocks, true);
  t.equal(ledger.conflict(claim([2], true)), lock);
  t.same(
    ['t', 'u'].map((id) => ledger.mayDecide(id, claim([2]), 0)),
    ['ok', 'busy'],
  );
  t.throws(() => ledger.lock(lockOf('u', [2])), /never held together/);
  t.same([ledger.unlock('t'), ledger.unlock('t')], [lock, undefined]);
  t.same([ledger.hasLocks, ledger.mayLock('u', claim([2])), records.size], [false, true, 0]);
});

t.test('a lock is upgraded only if nobody shares it, and replaces the old one', async (t) => {
  const { ledger } = empty();
  ledger.lock(lockOf('t', [1, 2], true));
  ledger.lock(lockOf('u', [1], true));
  t.equal(ledger.mayLock('t', claim([1])), false);
  ledger.unlock('u');
  t.equal(ledger.hasLocks, true);
  ledger.lock(lockOf('t', [1, 3]));
  t.same(
    [1, 2, 3].map((slot) => ledger.mayLock('u', claim([slot]))),
    [false, true, false],
  );
});

t.test('locks pin their slots', async (t) => {
  const { ledger } = empty();
  const pinned = () => [
    ledger.locksAnyOf([{ first: 0, last: 5 }]),
    ledger.locksAnyOf([{ first: 6, last: 9 }]),
    ledger.locksAllSlots,
  ];
  ledger.lock(lockOf('t', [5], true));
  t.same(pinned(), [true, false, false]);
  ledger.lock(lockOf('u', 'all', true));
  t.same(pinned(), [true, true, true]);
});

t.test('an inquiry fences what has begun before it', async (t) => {
  const { ledger } = empty();
  t.equal(ledger.inquire('t', 7), false);
  t.same(
    [6, 7].map((since) => ledger.mayDecide('t', claim([1]), since)),
    ['fenced', 'ok'],
  );
  t.equal(ledger.mayDecide('u', claim([1]), 0), 'ok', 'another fence');
});

t.test('a commit unlocks the home, and is recorded only for writers', async (t) => {
  const { ledger, records } = empty();
  ledger.lock(lockOf('t', [1]));
  ledger.commit(decisionOf('t'));
  ledger.commit(decisionOf('u', []));
  t.equal(ledger.inquire('t', 7), true);
  t.same([...records.keys()], ['decision:t']);
  ledger.forget('t');
  t.same([ledger.decisions.size, records.size], [0, 0]);
});

t.test('a ledger is restored from its records, whatever the ids', async (t) => {
  const { ledger, records } = empty();
  ledger.lock(lockOf('node:1', [1]));
  ledger.commit(decisionOf('node:2'));
  ledger.fence('node:3', 7);
  const restored = new Ledger(() => t.fail('nothing is saved again'), records);
  t.same([restored.locks, restored.decisions], [ledger.locks, ledger.decisions]);
  t.same([restored.hasLocks, restored.conflict(claim([1]))?.id], [true, 'node:1']);
  t.equal(restored.mayDecide('node:3', claim([2]), 6), 'fenced');
});

t.test('locks, decisions and fences are bounded', async (t) => {
  const { ledger, records } = empty();
  for (let i = 0; i < 20_000; i++) ledger.fence(`f${i}`, 1);
  t.equal(records.size, 1024);
  for (let i = 0; i < LIMITS.locks; i++) ledger.lock(lockOf(`l${i}`, [i]));
  for (let i = 0; i < LIMITS.decisions; i++) ledger.commit(decisionOf(`d${i}`));
  const free = claim([LIMITS.locks]);
  t.same([ledger.mayLock('t', free), ledger.mayDecide('t', free, 1)], [false, 'busy']);
  t.equal(ledger.mayDecide('t', free, 1, false), 'ok', 'one that is not recorded');
  t.ok(ledger.mayLock('l0', free), 'a lock that replaces another needs no room');
  ledger.unlock('l0');
  ledger.forget('d0');
  t.same([ledger.mayLock('t', free), ledger.mayDecide('t', free, 1)], [true, 'ok']);
});

t.test('a restored group ends only its shared locks', async (t) => {
  const { ledger } = empty();
  ledger.lock(lockOf('reader', [1], true));
  ledger.lock(lockOf('writer', [2]));
  ledger.unlockReaders();
  t.same([...ledger.locks.keys()], ['writer']);
});

t.test('forgetting an unknown decision stores nothing', async (t) => {
  const saved = [];
  new Ledger((name) => saved.push(name)).forget('t');
  t.same(saved, []);
});

t.test(
  'the locks of a slot hold back their first deadline, and keep it from leaving',
  async (t) => {
    const { ledger } = empty();
    ledger.lock({ ...lockOf('t', [1, 2], true), until: 70 });
    ledger.lock({ ...lockOf('u', [2], true), until: 60 });
    t.same(
      [1, 2, 3].map((slot) => ledger.heldDeadline(slot)),
      [70, 60, Infinity],
    );
    t.ok(ledger.locksAnyOf([{ first: 0, last: 1 }]), 'although the lock has other slots too');
  },
);
