import { Attempt } from '../../../src/slots/commit/attempt.ts';
import { Ledger } from '../../../src/slots/commit/ledger.ts';
import { completeDecision, resolveLock } from '../../../src/slots/commit/recovery.ts';
import { interned, Position, round, transaction } from './flows.ts';
import { changesOf, Group } from './group.ts';
import {
  check,
  checkGroups,
  checkHeld,
  checkUnlocked,
  checkValues,
  checkWaits,
  covers,
  Violation,
} from './invariants.ts';

const admits = (ledger, claim) => !ledger.hasLocks || ledger.conflict(claim) === undefined;

/** The real protocol, and the rules that the SPEC leaves to the server. */
export const RULES = {
  Ledger,
  Attempt,
  resolveLock,
  completeDecision,
  admits,
  admitsRound: admits,
  hasChanged: ({ version }, since) => version > since,
  versionOnArrival: (index) => index,
};

const UNKNOWN = { status: 'unknown' };
const REFUSED = { status: 'refused' };
const byNumber = (a, b) => a.number - b.number;
const numbers = (list) => list.map(({ number }) => number).join();
const spent = (world, name) => ({
  ...world,
  budget: { ...world.budget, [name]: world.budget[name] - 1 },
});

const dataKey = ({ groups, truth, outcomes }) =>
  `${numbers(Object.values(groups))} ${truth} ${Object.values(outcomes)}`;
const keyOf = (world) =>
  `${dataKey(world)} ${numbers(world.flows)} ${numbers(world.late)} ${world.atRound} ${Object.values(world.budget)}`;

/**
 * Every order of events of a scenario:
 * - `holders`: the name of each slot's group. `transactions`, and the parts of one `read`: see flows.ts.
 * - `budget`: how many `faults` (a refusal, or a timeout of a call that may run), `recoveries`, `writes` of
 *   one slot and `moves` there may be.
 *
 * No event has to happen, and C6 is checked in every state with all flows and calls dropped. That covers lost
 * calls, and the death of a coordinator or a recovering leader at any step.
 */
class Search {
  readonly #scenario;
  readonly #rules;
  readonly #recoveries = new Map();
  readonly #checked = new Set();
  /** The answers and outcomes that have occurred. */
  readonly reached = new Set();

  constructor(scenario, rules) {
    this.#scenario = scenario;
    this.#rules = rules;
  }

  start() {
    const { holders, transactions, read, budget } = this.#scenario;
    const groupOf = (name) => {
      const slots = [...holders].flatMap((holder, slot) => (holder === name ? [slot] : []));
      const keys = Object.fromEntries(slots.map((slot) => [slot, { value: '', version: 0 }]));
      return [name, new Group({ index: 0, keys, records: [] }, this.#rules)];
    };
    const flows = transactions.map((one) => new Position(() => transaction(one, this.#rules)));
    if (read !== undefined) flows.push(new Position(() => round(read)));
    return {
      groups: Object.fromEntries([...holders].map(groupOf)),
      truth: [...holders].map(() => ''),
      outcomes: Object.fromEntries(transactions.map(({ id }) => [id, undefined])),
      atRound: null,
      flows,
      /** Calls that nobody waits for. */
      late: [],
      budget,
    };
  }

  /** Null: the call waits. */
  #run(before, call) {
    const result = before.groups[call.group].run(call);
    if (result === null) return null;
    const { group, answer } = result;
    const world = { ...before, groups: { ...before.groups, [call.group]: group } };
    this.reached.add(answer.status);
    if (answer.status !== 'ok' || (call.kind !== 'decide' && call.kind !== 'write'))
      return { world, answer };
    checkUnlocked(before.groups[call.group], call);
    const decided = this.#scenario.transactions.find(({ id }) => id === call.id);
    if (decided !== undefined) {
      checkHeld(before, decided);
      checkValues({ ...answer.values, ...call.part.lent }, decided.parts, before.truth);
      world.outcomes = { ...before.outcomes, [call.id]: 'committed' };
    }
    const written = Object.values(decided?.parts ?? [call.part]).filter((part) => !part.isShared);
    world.truth = before.truth.map((value, slot) =>
      written.some((part) => covers(part, slot)) ? value + call.id : value,
    );
    return { world, answer };
  }

  /** The world in which a flow has come to `position`. */
  #with(before, position) {
    const world = { ...before, late: [...before.late, ...position.oneWay].sort(byNumber) };
    if (position.pending.size > 0) world.flows = [...before.flows, position].sort(byNumber);
    if (position.sent[0]?.kind === 'read') world.atRound = world.truth;
    return world;
  }

  #answered(before, i, place, answer) {
    const { id, kind } = before.flows[i].pending.get(place);
    const position = before.flows[i].after(place, answer);
    const world = this.#with({ ...before, flows: before.flows.toSpliced(i, 1) }, position);
    if (position.result === undefined) return world;
    const { outcome, values } = position.result;
    this.reached.add(outcome);
    if (outcome === 'read') checkValues(values, this.#scenario.read, world.atRound);
    if (kind === 'read') world.atRound = null;
    if (outcome === 'aborted') {
      check(world.outcomes[id] === undefined, 'C1: a second outcome');
      world.outcomes = { ...world.outcomes, [id]: outcome };
    }
    return world;
  }

  #delivered(world, i, place) {
    const ran = this.#run(world, world.flows[i].pending.get(place));
    return ran && this.#answered(ran.world, i, place, ran.answer);
  }

  #deliveredLate(world, i) {
    return this.#run({ ...world, late: world.late.toSpliced(i, 1) }, world.late[i])?.world;
  }

  /** The flows that leaders may begin. */
  *#recoveriesOf({ groups }) {
    const { resolveLock, completeDecision } = this.#rules;
    const begun = (name, start) => {
      if (!this.#recoveries.has(name)) this.#recoveries.set(name, new Position(start));
      return [name, this.#recoveries.get(name)];
    };
    for (const [self, { locks, ledger }] of Object.entries(groups)) {
      for (const lock of locks)
        yield begun(`resolve ${lock.id} at ${self}`, () => resolveLock(self, lock));
      for (const one of ledger.decisions.values())
        yield begun(`complete ${one.id} for ${one.writers}`, () =>
          completeDecision(self, one, changesOf(one)),
        );
    }
  }

  #slotEvents(world, visit) {
    const { groups, budget } = world;
    for (const [group, { state }] of Object.entries(groups)) {
      for (const slot of Object.keys(state.keys).map(Number)) {
        if (budget.writes > 0) {
          const call = interned({
            kind: 'write',
            group,
            id: 'w',
            part: { slots: [slot], isShared: false },
          });
          visit('run', call, () => this.#run(spent(world, 'writes'), call)?.world);
        }
        for (const target of budget.moves > 0 ? Object.keys(groups) : []) {
          if (target === group) continue;
          const call = interned({
            kind: 'arrive',
            group: target,
            slot,
            value: state.keys[slot].value,
          });
          visit('run', call, () => {
            const left = this.#run(spent(world, 'moves'), interned({ kind: 'leave', group, slot }));
            return left && this.#run(left.world, call)?.world;
          });
        }
      }
    }
  }

  /** Calls `visit` with each event's name, its call, and a function that gives the next world, if any. */
  events(world, visit) {
    const { flows, late, budget } = world;
    for (const [i, { pending }] of flows.entries()) {
      for (const [place, call] of pending) {
        visit('answer', call, () => this.#delivered(world, i, place));
        if (!(budget.faults > 0) || call.kind === 'index' || call.kind === 'read') continue;
        const faulty = spent(world, 'faults');
        visit('refuse', call, () => this.#answered(faulty, i, place, REFUSED));
        visit('time out', call, () =>
          this.#answered({ ...faulty, late: [...late, call] }, i, place, UNKNOWN),
        );
      }
    }
    for (const [i, call] of late.entries()) visit('run', call, () => this.#deliveredLate(world, i));
    for (const [name, position] of budget.recoveries > 0 ? this.#recoveriesOf(world) : [])
      visit(name, undefined, () => this.#with(spent(world, 'recoveries'), position));
    if (budget.writes > 0 || budget.moves > 0) this.#slotEvents(world, visit);
  }

  check(world) {
    checkWaits(world);
    const known = this.#checked.size;
    if (this.#checked.add(dataKey(world)).size === known) return;
    checkGroups(world, this.#rules);
    this.#checkProgress(world);
  }

  #checkProgress(before) {
    let world = { ...before, flows: [], late: [] };
    for (const [, position] of this.#recoveriesOf(before)) {
      world = this.#with(world, position);
      while (world.flows.length > 0)
        world = this.#delivered(world, 0, [...world.flows[0].pending.keys()][0]);
      while (world.late.length > 0) world = this.#deliveredLate(world, 0);
    }
    checkGroups(world, this.#rules);
    check(this.#recoveriesOf(world).next().done, 'C6: a lock or a decision remains');
  }
}

function pathTo(step): string[] {
  if (step === null) return [];
  return [...pathTo(step.previous), `${step.name} ${JSON.stringify(step.call) ?? ''}`];
}

/** Breadth first, so a violation comes with a shortest path. */
export function search(scenario, rules = RULES) {
  const model = new Search(scenario, rules);
  const { reached } = model;
  const seen = new Set();
  let step = null;
  try {
    for (let front = [{ world: model.start(), step }]; front.length > 0; ) {
      const following = [];
      for (const { world, step: previous } of front) {
        model.events(world, (name, call, happen) => {
          step = { previous, name, call };
          const next = happen();
          const known = seen.size;
          if (!next || seen.add(keyOf(next)).size === known) return;
          model.check(next);
          following.push({ world: next, step });
        });
      }
      front = following;
    }
  } catch (error) {
    if (!(error instanceof Violation)) throw error;
    return { problem: error.message, path: pathTo(step), states: seen.size, reached };
  }
  return { problem: null, path: [], states: seen.size, reached };
}
