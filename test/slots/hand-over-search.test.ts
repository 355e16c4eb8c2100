import t from 'tap';
import { decline, handedTo, receive, sweepable } from '../../src/slots/hand-over.ts';
import { newest } from '../../src/slots/state.ts';
import { RULES, search } from './hand-over-search.ts';

/** ROUNDS=, as `make sim` sets it, searches the larger spaces too. */
const SMALL = { writes: 1, attempts: 2, elections: 1, drops: 1 };
const WAY_BACK = { writes: 1, attempts: 2, elections: 0, drops: 0, withdrawals: 1 };
const LARGE = [
  { writes: 1, attempts: 2, elections: 1, drops: 1, withdrawals: 2 },
  { writes: 2, attempts: 2, elections: 2, drops: 1 },
  { writes: 1, attempts: 3, elections: 0, drops: 0 },
];

for (const budget of process.env['ROUNDS'] === undefined ? [SMALL, WAY_BACK] : LARGE) {
  t.test(`no order of ${JSON.stringify(budget)} breaks an invariant`, async (t) => {
    const { problem, path, states, thereAndBack } = search(budget);
    t.same([problem, path], [null, []], `${states} states`);
    t.ok(thereAndBack > 0, `in ${thereAndBack} the slot has gone there and back`);
  });
}

/** The target's rule, for a piece that is changed to fit what has arrived. */
const lenient = (fit) => (state, piece, hasKeys) =>
  receive(
    state,
    state.arrivals.length === 0 ? piece : { ...piece, ...fit(state.arrivals[0], piece) },
    hasKeys,
  );

const MISTAKES = {
  'changes during the copy are not sent': { track: (todo) => todo },
  'a piece may be skipped': {
    receive: lenient(({ next }, { number }) => ({ number: Math.min(number, next) })),
  },
  'a repeated piece is written again': {
    receive: (...args) => {
      const receipt = receive(...args);
      return { ...receipt, isNew: receipt.isNew || receipt.verdict === 'stored' };
    },
  },
  'pieces of any attempt count': { receive: lenient(({ attempt }) => ({ attempt })) },
  'an attempt is used twice': { attempt: (term) => [term, 1] },
  'a copy begins over old keys': { receive: (state, piece) => receive(state, piece, () => false) },
  'keys are deleted before they are taken': {
    maySweep: (state) => sweepable(state).length > 0 || state.departure !== null,
  },
  'a release is announced before it is taken': {
    announce: ({ ranges, departure }) =>
      departure === null ? ranges : newest(ranges, handedTo(departure.target, departure.slots)),
  },
  'the source serves again after a timeout': {
    onTimeout: (state) => ({ ...state, departure: null }),
  },
};

for (const [name, mistake] of Object.entries(MISTAKES)) {
  t.test(`the search finds it if ${name}`, async (t) => {
    const { problem, path } = search(
      { writes: 1, attempts: 2, elections: 0, drops: 0 },
      { ...RULES, ...mistake },
    );
    t.match(problem, /^H[1-4]: /, `after ${path.length} steps`);
  });
}

const MISTAKES_ON_THE_WAY_BACK = {
  'the target forgets that it has declined': {
    decline: (state, slots) => ({ ...decline(state, slots), state }),
  },
  'the target declines what it has taken': {
    decline: (state, slots) => ({ ...decline(state, slots), verdict: 'declined' }),
  },
};

for (const [name, mistake] of Object.entries(MISTAKES_ON_THE_WAY_BACK)) {
  t.test(`the search finds it if ${name}`, async (t) => {
    const { problem, path } = search({ ...WAY_BACK, attempts: 1 }, { ...RULES, ...mistake });
    t.match(problem, /^H[1-4]: /, `after ${path.length} steps`);
  });
}
