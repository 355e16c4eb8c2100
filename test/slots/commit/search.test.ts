import t from 'tap';
import { Attempt } from '../../../src/slots/commit/attempt.ts';
import { Ledger } from '../../../src/slots/commit/ledger.ts';
import { SCENARIOS, variants } from './scenarios.ts';
import { RULES, search } from './search.ts';

/** Up to the first violation. */
function searchVariants(scenario, rules = RULES) {
  const reached = new Set();
  let states = 0;
  for (const variant of variants(scenario)) {
    const result = search(variant, rules);
    if (result.problem !== null) return result;
    states += result.states;
    for (const name of result.reached) reached.add(name);
  }
  return { problem: null, path: [], states, reached };
}

/** ROUNDS=, as `make sim` sets it, allows one more fault and one more recovery. */
const MORE = process.env['ROUNDS'] === undefined ? 0 : 1;

for (const [name, scenario] of Object.entries(SCENARIOS)) {
  t.test(`no order of events breaks an invariant: ${name}`, async (t) => {
    const { faults = 0, recoveries = 0 } = scenario.budget;
    const budget = { ...scenario.budget, faults: faults + MORE, recoveries: recoveries + MORE };
    const { problem, path, states, reached } = searchVariants({ ...scenario, budget });
    t.same([problem, path], [null, []], `${states} states`);
    t.same(
      scenario.reaches.filter((one) => !reached.has(one)),
      [],
      `it reaches: ${scenario.reaches.join(', ')}`,
    );
  });
}

/** The real flow, with its calls or their answers changed. */
function* altered(flow, { call = (one) => one, answer = (one) => one }) {
  let step = flow.next();
  while (!step.done) step = flow.next((yield step.value.map(call)).map(answer));
  return step.value;
}

function subclass(Base, members) {
  class Mistaken extends Base {}
  Object.defineProperties(Mistaken.prototype, Object.getOwnPropertyDescriptors(members));
  return { [Base.name]: Mistaken };
}

const inAttempt = (method, change) =>
  subclass(Attempt, {
    [method](argument) {
      return altered(Attempt.prototype[method].call(this, argument), change);
    },
  });
const inRecovery = (name, change) => ({
  [name]: (...args) => altered(RULES[name](...args), change),
});
const taking = (status, as) => ({
  answer: (one) => (one.status === status ? { status: as } : one),
});
const sending = (kind, fields) => ({
  call: (one) => (one.kind === kind ? { ...one, ...fields } : one),
});
const unsaved = (kind) => ({
  Ledger: class extends Ledger {
    constructor(save, ...rest) {
      super((name, json) => name.startsWith(kind) || save(name, json), ...rest);
    }
  },
});

const LATE_SINCE = subclass(Attempt, {
  *decide(part) {
    const flow = Attempt.prototype.decide.call(this, part);
    const [call] = flow.next().value;
    const [{ index }] = yield [{ kind: 'index', group: call.group }];
    return flow.next(yield [{ ...call, since: index }]).value;
  },
});

/** By scenario: the invariant that breaks first, and the mistake. */
const MISTAKES = {
  'one writer': {
    'only the home commits': ['C1', inAttempt('commit', sending('commit', { kind: 'abort' }))],
    'a lock ends by a timeout': ['C[13]', inRecovery('resolveLock', taking('unknown', 'fenced'))],
    'an inquiry raises no fence': ['C[13]', subclass(Ledger, { fence() {} })],
    '`since` is taken after the locks': ['C[13]', LATE_SINCE],
    'an unanswered prepare counts': ['C[34]', inAttempt('prepare', taking('unknown', 'ok'))],
    'a coordinator in doubt aborts': ['C1', inAttempt('decide', taking('unknown', 'refused'))],
    'an error after the commit counts as a refusal': [
      'C1',
      { answerOfError: () => ({ status: 'refused' }) },
    ],
    'a coordinator in doubt commits': ['C[137]', inAttempt('decide', taking('unknown', 'ok'))],
    'the coordinator forgets early': ['C1', inAttempt('commit', taking('unknown', 'ok'))],
    'the home forgets early': ['C1', inRecovery('completeDecision', taking('refused', 'ok'))],
    'recovery drops the changes': [
      'C1',
      inRecovery('resolveLock', sending('commit', { changes: '' })),
    ],
    'locks are not saved': ['C3', unsaved('lock')],
    'decisions are not saved': ['C1', unsaved('decision')],
    'fences are not saved': ['C[13]', unsaved('fence')],
    'a write ignores locks': [
      'C2',
      { admits: (ledger, claim) => !claim.isShared || RULES.admits(ledger, claim) },
    ],
    'a read of one slot ignores locks': [
      'C4',
      { admits: (ledger, claim) => claim.isShared || RULES.admits(ledger, claim) },
    ],
    'an aborted lock stays': ['C6', inRecovery('resolveLock', taking('fenced', 'unknown'))],
    'a decision stays': ['C6', subclass(Ledger, { forget() {} })],
  },
  'two writers': {
    'a decide waits out of order': [
      'C5',
      inAttempt('decide', sending('decide', { mayWait: true })),
    ],
    'a prepare ignores locks': ['C2', subclass(Ledger, { mayLock: () => true })],
  },
  'write skew, under one fence': {
    'a shared lock lets writers in': [
      'C2',
      subclass(Ledger, {
        conflict(claim, id) {
          return Ledger.prototype.conflict.call(this, { ...claim, isShared: true }, id);
        },
      }),
    ],
  },
  'a writer and a locking reader of three groups': {
    'prepares wait in all groups at once': [
      'C5',
      inAttempt('prepare', sending('prepare', { mayWait: true })),
    ],
  },
  'growing parts': {
    'a second prepare keeps the first lock': [
      'C3',
      subclass(Ledger, {
        lock(lock) {
          if (!this.locks.has(lock.id)) Ledger.prototype.lock.call(this, lock);
        },
      }),
    ],
  },
  'a read without locks': {
    'a round ignores locks': ['C4', { admitsRound: () => true }],
    'a round ignores changes': ['C4', { hasChanged: () => false }],
  },
  'a read under locks': {
    'a read does not verify its locks': [
      'C[34]',
      inAttempt('decide', sending('verify', { kind: 'index' })),
    ],
    'the lock of a read waits for its home': [
      'C6',
      inAttempt('prepare', sending('prepare', { isRead: false })),
    ],
  },
  'a lease and a key that expire': {
    'a key expires under a shared lock': [
      'C4',
      subclass(Ledger, {
        conflict(claim, id) {
          return Ledger.prototype.conflict.call(this, claim, id, undefined, 0);
        },
      }),
    ],
    'the home runs by its own clock': ['C7', { timeOfPart: (_timing, own) => own.time }],
    'a group does not wait for a fixed time': [
      'C7',
      {
        timeOfPart: (timing, own) => (timing.isFixed ? timing.time : RULES.timeOfPart(timing, own)),
      },
    ],
    'a commit runs at the time of its lock': [
      'C7',
      inAttempt('commit', sending('commit', { time: 0 })),
    ],
    'recovery drops the time': ['C7', inRecovery('resolveLock', sending('commit', { time: 0 }))],
  },
  'reads of keys with one deadline': {
    'a round ignores deadlines': [
      'C7',
      inRecovery('readAtOnce', { answer: (one) => ({ ...one, span: undefined }) }),
    ],
  },
  'a read during moves': {
    'the arrival of a slot is no change': ['C4', { versionOnArrival: () => 0 }],
  },
  'a writer during moves': {
    'a locked slot leaves': ['C2', subclass(Ledger, { locksAnyOf: () => false })],
  },
  'a flush during moves': {
    'a slot arrives under a lock of all slots': [
      'C[14]',
      subclass(Ledger, { locksAllSlots: false }),
    ],
  },
};

for (const [scenario, mistakes] of Object.entries(MISTAKES)) {
  for (const [name, [invariant, mistake]] of Object.entries(mistakes)) {
    t.test(`the search finds it if ${name}`, async (t) => {
      const { problem, path } = searchVariants(SCENARIOS[scenario], { ...RULES, ...mistake });
      t.match(problem, new RegExp(`^${invariant}: `), `${problem}, after ${path.length} steps`);
    });
  }
}
