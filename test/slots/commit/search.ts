import { answerOfError } from '../../../src/features/sharding/cross-group/caller.ts';
import { readAtOnce } from '../../../src/features/sharding/cross-group/read-round.ts';
import { ErrorReply } from '../../../src/resp/reply.ts';
import { Attempt } from '../../../src/slots/commit/attempt.ts';
import { Ledger } from '../../../src/slots/commit/ledger.ts';
import { completeDecision, resolveLock } from '../../../src/slots/commit/recovery.ts';
import { timeOfPart } from '../../../src/slots/commit/time.ts';
import { interned, onlyReads, Position, round, seenIn, transaction } from './flows.ts';
import { changesOf, Group } from './group.ts';
import {
  check,
  checkExpiry,
  checkGroups,
  checkHeld,
  checkUnlocked,
  checkValues,
  checkWaits,
  covers,
  exposedIn,
  Violation,
} from './invariants.ts';

const admits = (ledger, claim) => !ledger.hasLocks || ledger.conflict(claim) === undefined;

/** The real protocol, and the rules that the SPEC leaves to the server. */
export const RULES = {
  Ledger,
  Attempt,
  resolveLock,
  completeDecision,
  timeOfPart,
  readAtOnce,
  answerOfError,
  admits,
  admitsRound: admits,
  hasChanged: ({ version }, since) => version > since,
  versionOnArrival: (index) => index,
};

const UNKNOWN = { status: 'unknown' };
const REFUSED = { status: 'refused' };
const TOO_LARGE = new ErrorReply('ERR the reply would need too much memory');
const byNumber = (a, b) => a.number - b.number;
const numbers = (list) => list.map(({ number }) => number).join();
const spent = (world, name) => ({
  ...world,
  budget: { ...world.budget, [name]: world.budget[name] - 1 },
});

const dataKey = ({ groups, truth, outcomes, exposed, times }) =>
  `${numbers(Object.values(groups))} ${truth} ${Object.values(outcomes)} ${exposed} ${Object.values(times)}`;
const keyOf = (world) =>
  `${dataKey(world)} ${numbers(world.flows)} ${numbers(world.late)} ${world.atRound?.truth} ${world.atRound?.exposed} ${Object.values(world.budget)}`;

/**
 * Every order of events of a scenario:
 * - `holders`: the name of each slot's group. `transactions`, and the parts of one `read`: see flows.ts.
 * - `deadlines`: when each slot's key expires. Each group's clock runs from 0 to the last of them.
 * - `budget`: how many `faults` (a refusal, a timeout of a call that may run, or an error in place of the
 *   answer of one that has), `recoveries`, `writes` of one slot and `moves` there may be.
 *
 * No event has to happen, and C6 is checked in every state with all flows and calls dropped. That covers lost
 * calls, and the death of a coordinator or a recovering leader at any step.
 */
class Search {
  readonly #scenario;
  readonly #rules;
  readonly #afterError;
  readonly #recoveries = new Map();
  readonly #checked = new Set();
  /** The answers and outcomes that have occurred. */
  readonly reached = new Set();

  constructor(scenario, rules) {
    this.#scenario = { deadlines: [], ...scenario };
    this.#afterError = rules.answerOfError(TOO_LARGE).status === 'unknown' ? UNKNOWN : REFUSED;
    this.#rules = rules;
  }

  start() {
    const { holders, transactions, read, budget, deadlines } = this.#scenario;
    const groupOf = (name) => {
      const slots = [...holders].flatMap((holder, slot) => (holder === name ? [slot] : []));
      const keys = Object.fromEntries(
        slots.map((slot) => [slot, { value: '', version: 0, deadline: deadlines[slot] }]),
      );
      return [name, new Group({ index: 0, clock: 0, keys, records: [] }, this.#rules)];
    };
    const flows = transactions.map((one) => new Position(() => transaction(one, this.#rules)));
    if (read !== undefined) flows.push(new Position(() => round(read, this.#rules)));
    return {
      groups: Object.fromEntries([...holders].map(groupOf)),
      truth: [...holders].map(() => ''),
      outcomes: Object.fromEntries(transactions.map(({ id }) => [id, undefined])),
      times: Object.fromEntries(transactions.map(({ id }) => [id, undefined])),
      exposed: deadlines.map(() => false),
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
    world.exposed = exposedIn(world, this.#rules);
    const runsPart =
      call.kind === 'commit' &&
      before.groups[call.group].ledger.locks.get(call.id)?.isShared === false;
    if (runsPart && world.times[call.id] !== undefined)
      check(call.time === world.times[call.id], 'C7: a part runs at another time');
    if (answer.status !== 'ok' || (call.kind !== 'decide' && call.kind !== 'write'))
      return { world, answer };
    checkUnlocked(before.groups[call.group], call);
    const decided = this.#scenario.transactions.find(({ id }) => id === call.id);
    if (decided !== undefined) {
      if (call.timing?.isFixed) this.reached.add('fixed time');
      const seen = { ...seenIn([call.part.lent, answer]), time: answer.time };
      world.outcomes = { ...before.outcomes, [call.id]: this.#outcome(before, decided, seen) };
      world.times = { ...before.times, [call.id]: answer.time };
    }
    const written = Object.values(decided?.parts ?? [call.part]).filter((part) => !part.isShared);
    world.truth = before.truth.map((value, slot) =>
      written.some((part) => covers(part, slot)) ? value + call.id : value,
    );
    return { world, answer };
  }

  /** A read may see anything, as long as its client is not told. So its problem is kept until then. */
  #outcome(before, decided, { values, expired, time }) {
    try {
      checkHeld(before, decided);
      checkValues(values, decided.parts, before.truth);
      checkExpiry(expired, before.exposed, this.#scenario.deadlines, [time]);
      return 'committed';
    } catch (error) {
      if (error instanceof Violation && onlyReads(decided.parts)) return error.message;
      throw error;
    }
  }

  /** The world in which a flow has come to `position`. */
  #with(before, position) {
    const world = { ...before, late: [...before.late, ...position.oneWay].sort(byNumber) };
    if (position.pending.size > 0) world.flows = [...before.flows, position].sort(byNumber);
    if (position.sent[0]?.kind === 'read')
      world.atRound = { truth: world.truth, exposed: world.exposed };
    return world;
  }

  #answered(before, i, place, answer) {
    const { id, kind } = before.flows[i].pending.get(place);
    const position = before.flows[i].after(place, answer);
    const world = this.#with({ ...before, flows: before.flows.toSpliced(i, 1) }, position);
    if (position.result === undefined) return world;
    const { outcome, values, expired } = position.result;
    this.reached.add(outcome);
    const { read, deadlines, transactions } = this.#scenario;
    if (outcome === 'read') {
      checkValues(values, read, world.atRound.truth);
      checkExpiry(expired, world.atRound.exposed, deadlines, [0, ...deadlines]);
    }
    if (outcome === 'committed')
      check(world.outcomes[id] === outcome, world.outcomes[id] ?? 'C1: no decision');
    if (kind === 'read') world.atRound = null;
    if (outcome === 'aborted' && !onlyReads(transactions.find((one) => one.id === id).parts)) {
      check(world.outcomes[id] === undefined, 'C1: a second outcome');
      world.outcomes = { ...world.outcomes, [id]: outcome };
    }
    return world;
  }

  #delivered(world, i, place, replacement = undefined) {
    const ran = this.#run(world, world.flows[i].pending.get(place));
    return ran && this.#answered(ran.world, i, place, replacement ?? ran.answer);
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
        yield begun(`complete ${one.id} for ${JSON.stringify(one.times)}`, () =>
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
        visit('run, then fail', call, () => this.#delivered(faulty, i, place, this.#afterError));
        visit('time out', call, () =>
          this.#answered({ ...faulty, late: [...late, call] }, i, place, UNKNOWN),
        );
      }
    }
    for (const [i, call] of late.entries()) visit('run', call, () => this.#deliveredLate(world, i));
    for (const [name, position] of budget.recoveries > 0 ? this.#recoveriesOf(world) : [])
      visit(name, undefined, () => this.#with(spent(world, 'recoveries'), position));
    if (budget.writes > 0 || budget.moves > 0) this.#slotEvents(world, visit);
    for (const [group, { state }] of Object.entries(world.groups)) {
      if (!this.#scenario.deadlines.some((deadline) => deadline > state.clock)) continue;
      const call = interned({ kind: 'tick', group });
      visit('run', call, () => this.#run(world, call).world);
    }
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
    for (const [name, position] of this.#recoveriesOf(before)) {
      const isOfRead = ({ id, parts }) => onlyReads(parts) && name.startsWith(`resolve ${id} `);
      const waits = position.pending.size > 0 && this.#scenario.transactions.some(isOfRead);
      check(!waits, 'C6: the lock of a read waits for another group');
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
