const writes = (...slots) => ({ slots, isShared: false });
const reads = (...slots) => ({ slots, isShared: true });
const ALL = { slots: 'all', isShared: false };

const WRITE_BOTH = { a: writes(0), b: writes(1) };
const READ_BOTH = { a: reads(0), b: reads(1) };

/** Each transaction with each of its groups as the home, unordered and ordered. */
export function variants({ transactions, ...rest }) {
  const choices = transactions.map((one, i) =>
    Object.keys(one.parts).flatMap((home) =>
      [false, true].map((isOrdered) => ({ id: `t:${i}`, ...one, home, isOrdered })),
    ),
  );
  return choices
    .reduce((lists, choice) => lists.flatMap((list) => choice.map((one) => [...list, one])), [[]])
    .map((chosen) => ({ ...rest, transactions: chosen }));
}

/** See search.ts. `reaches`: answers and outcomes without which the scenario has missed its point. */
export const SCENARIOS = {
  'one writer': {
    holders: 'ab',
    transactions: [{ parts: WRITE_BOTH }],
    budget: { faults: 2, recoveries: 2, writes: 1 },
    reaches: ['committed', 'aborted', 'in doubt'],
  },
  'three groups': {
    holders: 'abc',
    transactions: [{ parts: { ...WRITE_BOTH, c: reads(2) } }],
    budget: { faults: 1, recoveries: 2 },
    reaches: ['committed', 'aborted', 'in doubt'],
  },
  'two writers': {
    holders: 'ab',
    transactions: [{ parts: WRITE_BOTH }, { parts: WRITE_BOTH }],
    budget: { faults: 1, recoveries: 1 },
    reaches: ['committed', 'busy', 'in doubt'],
  },
  'write skew, under one fence': {
    holders: 'ab',
    transactions: [
      { id: '{t}0', parts: { a: reads(0), b: writes(1) } },
      { id: '{t}1', parts: { a: writes(0), b: reads(1) } },
    ],
    budget: { recoveries: 1 },
    reaches: ['committed', 'busy'],
  },
  'a writer and a locking reader of three groups': {
    holders: 'abc',
    transactions: [
      { parts: { ...WRITE_BOTH, c: reads(2) } },
      { parts: { ...READ_BOTH, c: reads(2) } },
    ],
    budget: { faults: 1 },
    reaches: ['committed', 'busy'],
  },
  'growing parts': {
    holders: 'abb',
    transactions: [{ first: READ_BOTH, parts: { a: writes(0), b: writes(1, 2) } }],
    budget: { faults: 1, recoveries: 1, writes: 1 },
    reaches: ['committed', 'refused', 'in doubt'],
  },
  'two upgrades of shared locks': {
    holders: 'ab',
    transactions: [
      { first: READ_BOTH, parts: WRITE_BOTH },
      { first: READ_BOTH, parts: WRITE_BOTH },
    ],
    budget: { recoveries: 1 },
    reaches: ['committed', 'refused', 'busy'],
  },
  'a read without locks': {
    holders: 'ab',
    transactions: [{ parts: WRITE_BOTH }],
    read: READ_BOTH,
    budget: { recoveries: 1, writes: 1 },
    reaches: ['committed', 'read', 'changed'],
  },
  'a read under locks': {
    holders: 'ab',
    transactions: [{ parts: READ_BOTH }],
    budget: { faults: 1, recoveries: 1, writes: 1 },
    reaches: ['committed', 'fenced', 'aborted'],
  },
  'a lease and a key that expire': {
    holders: 'ab',
    deadlines: [1, 1],
    transactions: [{ parts: { a: reads(0), b: writes(1) } }],
    budget: { faults: 1, recoveries: 1 },
    reaches: ['committed', 'expired', 'fixed time', 'in doubt'],
  },
  'keys that expire one after the other': {
    holders: 'abc',
    deadlines: [1, 2, 1],
    transactions: [{ parts: { ...READ_BOTH, c: writes(2) } }],
    budget: {},
    reaches: ['committed', 'expired', 'fixed time'],
  },
  'reads of keys with one deadline': {
    holders: 'ab',
    deadlines: [1, 1],
    transactions: [{ parts: READ_BOTH }],
    read: READ_BOTH,
    budget: {},
    reaches: ['read', 'repeated', 'fixed time'],
  },
  'a read during moves': {
    holders: 'ab',
    transactions: [],
    read: READ_BOTH,
    budget: { writes: 2, moves: 2 },
    reaches: ['read', 'changed', 'moved'],
  },
  'a writer during moves': {
    holders: 'ab',
    transactions: [{ parts: WRITE_BOTH }],
    budget: { faults: 1, recoveries: 1, moves: 2 },
    reaches: ['committed', 'moved'],
  },
  'a flush during moves': {
    holders: 'ab',
    transactions: [{ parts: { a: ALL, b: ALL } }],
    budget: { recoveries: 1, writes: 1, moves: 1 },
    reaches: ['committed', 'aborted'],
  },
};
