import t from 'tap';
import { Prng } from '../../src/base/prng.ts';
import { slotEntry } from '../../src/commands/slots/slot-entry.ts';
import { Keyspace } from '../../src/keyspace/keyspace.ts';
import { assertChange } from '../../src/slots/invariants.ts';
import { normalized } from '../../src/slots/ranges.ts';
import { firstState } from '../../src/slots/state.ts';
import { held, slots, stateWith } from './fixture.ts';

const GROUPS = ['a', 'b', 'c'];
const SLOTS = 4;

/** Any operation that the schemas of messages and the parsers of commands let through. */
function operationOf(random, { level, slots: { state } }) {
  const pick = (list) => list[random.below(list.length)];
  const epoch = (slot) => {
    const known = state.ranges.find(({ first, last }) => first <= slot && slot <= last)?.epoch ?? 1;
    return Math.max(1, known + pick([-1, 0, 0, 0, 0, 1, 2]));
  };
  const some = Array.from({ length: SLOTS }, (_, slot) => slot).filter(() => random.below(3) === 0);
  const slots = (some.length > 0 ? some : [0]).map((n) => ({ first: n, last: n, epoch: epoch(n) }));
  const [group, attempt] = [pick(GROUPS), [1, random.below(2)]];
  const piece = { source: group, attempt, number: random.below(2), slots, clock: 0 };
  const ranges = slots.map((range) => ({ ...range, group: pick(GROUPS) }));
  return pick([
    { kind: 'news', news: { ranges, groups: [] } },
    { kind: 'claim', slots: normalized(slots) },
    { kind: 'seize', group: pick(['a', 'c']) },
    { kind: 'release', target: group, slots },
    { kind: 'piece', piece: { ...piece, isLast: false } },
    { kind: 'piece', piece: { ...piece, isLast: true } },
    { kind: 'drop', source: group, attempt },
    { kind: 'sweep', db: 0, keys: [] },
    level > 2 ? { kind: 'decline', slots } : { kind: 'fence' },
  ]);
}

t.test('no input fails an assertion, whatever level 2 has left', async (t) => {
  const random = new Prng(Number(process.env['SEED'] ?? 1), 1);
  let changes = 0;
  for (let round = 0; round < 1000; round++) {
    const keyspace = new Keyspace(1);
    keyspace.setSlots(firstState('b', [{ first: 0, last: 1 }]));
    for (let step = 0; step < 30; step++) {
      keyspace.level = step < 12 ? 2 : 3;
      const before = keyspace.slots;
      const keys = Buffer.from(random.below(8) === 0 ? [99] : []);
      slotEntry.run({ keyspace }, { operation: operationOf(random, keyspace), keys });
      if (keyspace.level === 3 && keyspace.slots !== before) changes++;
    }
  }
  t.ok(changes > 5000, `${changes} changes`);
});

t.test('a change that breaks an invariant does', async (t) => {
  const slot = (n, more = {}) => ({ first: n, last: n, epoch: 2, ...more });
  const [own, leaving, other] = ['b', 'b', 'a'].map((group, n) => slot(n, { group }));
  const before = {
    ...firstState('b', []),
    ranges: [own, leaving, other],
    departure: { target: 'a', slots: [slot(1)], clock: 0 },
    declined: [slot(2)],
  };
  const arrival = { source: 'a', attempt: [1, 1], slots: [slot(2)], next: 1 };
  const mistakes = [
    [/H2: an epoch never falls/, { ranges: [own, leaving, { ...other, epoch: 1 }] }],
    [/H2: within an epoch/, { ranges: [own, leaving, { ...other, group: 'c' }] }],
    [/H1: a group serves only/, { ranges: [own, leaving, slot(2, { group: 'b', epoch: 3 })] }],
    [/H1: only a release/, { departure: { ...before.departure, slots: [slot(0), slot(1)] } }],
    [/H1: declined slots/, { declined: [] }],
    [/H6/, { stale: [slot(0)] }],
    [/H9/, { arrivals: [arrival, arrival] }],
  ];
  const nothing = { gains: [], releases: [] };
  for (const [message, change] of mistakes)
    t.throws(() => assertChange(before, { ...before, ...change }, nothing), { message });
  const resumed = { ...before, departure: null };
  t.throws(() => assertChange(before, resumed, { ...nothing, gains: [slot(1)] }), {
    message: /H4/,
  });
});

t.test("a promise may not be weakened, and an orchestrator's map is not checked", async (t) => {
  const nothing = { gains: [], releases: [] };
  const before = stateWith({ declined: [slots(0, 0, 2)] });
  t.throws(
    () => assertChange(before, stateWith({ declined: [slots(0, 0)] }), nothing),
    /H1: declined/,
  );
  t.doesNotThrow(() =>
    assertChange({ ...before, external: {} }, stateWith({ ranges: [held('c', 0, 9)] }), nothing),
  );
});
