import { NO_SLOTS } from '../../../src/slots/commit/lock-table.ts';
import { timesIn } from '../../../src/slots/commit/time.ts';

/**
 * A group as the search sees it: one key per slot, to which a write appends its id, and the real ledger,
 * restored from its records for each entry. Equal states are one object, so that entries run only once.
 */
export class Group {
  readonly #rules;
  readonly #known: Map<string, Group>;
  readonly #results = new Map();
  readonly number: number;
  /** `index` counts only the entries that store it. `keys`: `{ value, version, deadline }` by served slot. */
  readonly state;
  readonly ledger;
  readonly locks;

  constructor(state, rules, known: Map<string, Group> = new Map()) {
    this.#rules = rules;
    this.#known = known;
    this.number = known.size;
    known.set(JSON.stringify(state), this);
    this.state = state;
    this.ledger = new rules.Ledger(
      () => {},
      state.records,
      () => state.clock,
    );
    this.locks = [...this.ledger.locks.values()];
  }

  slotsOf({ slots }): number[] {
    return slots === 'all' ? Object.keys(this.state.keys).map(Number) : slots;
  }

  /** The next state and the answer. Null: the call waits. */
  run(call) {
    if (!this.#results.has(call)) this.#results.set(call, this.#run(call));
    return this.#results.get(call);
  }

  #run(call) {
    const slots = call.part === undefined ? [] : this.slotsOf(call.part);
    if (slots.some((slot) => !(slot in this.state.keys)))
      return { group: this, answer: { status: 'moved' } };
    const records = new Map(this.state.records);
    const save = (name, json) => (json === null ? records.delete(name) : records.set(name, json));
    const state = { ...this.state, keys: { ...this.state.keys } };
    const answer = ENTRIES[call.kind](call, {
      state,
      rules: this.#rules,
      ledger: new this.#rules.Ledger(save, records, () => state.clock),
      span: spanOf(state, slots),
      expiredAt: (time) =>
        Object.fromEntries(
          slots.map((slot) => [slot, state.keys[slot].deadline <= Math.min(time, state.clock)]),
        ),
      values: Object.fromEntries(slots.map((slot) => [slot, state.keys[slot].value])),
      write: (claim, text) => {
        for (const slot of claim.isShared ? [] : this.slotsOf(claim))
          state.keys[slot] = {
            ...state.keys[slot],
            value: state.keys[slot].value + text,
            version: ++state.index,
          };
      },
    });
    if (answer.status === 'busy' && (call.mayWait !== false || call.timing?.isFixed)) return null;
    state.records = [...records].sort();
    const known = this.#known.get(JSON.stringify(state));
    return { group: known ?? new Group(state, this.#rules, this.#known), answer };
  }
}

const OK = { status: 'ok' };
const BUSY = { status: 'busy' };

export const changesOf = ({ id, writers }) => new Map(writers.map((group) => [group, id]));

function spanOf({ clock, keys }, slots) {
  const deadlines = slots.map((slot) => keys[slot].deadline).filter((one) => one > clock);
  return { time: clock, until: deadlines.sort()[0] };
}

/** The time at which a part runs, or the status of its refusal. */
function timeOf({ id, timing }, { ledger, span, rules }) {
  if (timing === undefined) return span.time;
  if (!timing.isFixed) return rules.timeOfPart(timing, span);
  const lock = ledger.locks.get(id);
  return lock ? rules.timeOfPart(timing, { ...span, until: lock.until }) : 'fenced';
}

/** What the server does around the ledger. */
const ENTRIES = {
  prepare(call, entry) {
    const { id, home, part, isRead, timing } = call;
    const { ledger, values, span, expiredAt } = entry;
    const time = timeOf(call, entry);
    if (typeof time === 'string') return { status: time };
    if (!timing?.isFixed) {
      if (!ledger.mayLock(id, part)) return BUSY;
      ledger.lock({ ...part, id, home, isRead, until: span.until, index: 0, time: 0, timeout: 0 });
    }
    return { ...OK, values, span, expired: expiredAt(time) };
  },
  decide(call, entry) {
    const { id, since, writers, part, timing } = call;
    const { ledger, values, write, expiredAt } = entry;
    const status = ledger.mayDecide(id, timing?.isFixed ? NO_SLOTS : part, since);
    const time = status === 'ok' ? timeOf(call, entry) : status;
    if (typeof time === 'string') return { status: time };
    if (part.needsMore) return { status: 'refused' };
    write(part, id);
    const times = timesIn(writers, time, timing ?? {});
    ledger.commit({ id, writers, time: 0, times });
    const changes = changesOf({ id, writers });
    return { ...OK, values, expired: expiredAt(time), time, times, changes };
  },
  verify: ({ id }, { ledger }) => (ledger.locks.has(id) ? OK : { status: 'fenced' }),
  /** The group's clock advances, whatever the others show. */
  tick(_call, { state }) {
    state.clock++;
    for (const [slot, key] of Object.entries(state.keys))
      if (key.deadline === state.clock) state.keys[slot] = { ...key, version: ++state.index };
    return OK;
  },
  commit({ id, changes }, { ledger, write }) {
    const lock = ledger.unlock(id);
    if (lock !== undefined) write(lock, changes);
    return OK;
  },
  abort({ id }, { ledger }) {
    ledger.unlock(id);
    return OK;
  },
  forget({ id }, { ledger }) {
    ledger.forget(id);
    return OK;
  },
  inquire({ id }, { ledger, state }) {
    const decision = ledger.decisions.get(id);
    if (ledger.inquire(id, state.index + 1))
      return { ...OK, changes: changesOf(decision), times: decision.times };
    state.index++;
    return { status: 'fenced' };
  },
  read({ since, part }, { ledger, state, values, rules, span, expiredAt }) {
    if (!rules.admitsRound(ledger, part)) return BUSY;
    const hasChanged = part.slots.some((slot) => rules.hasChanged(state.keys[slot], since));
    return hasChanged
      ? { status: 'changed' }
      : { ...OK, values, span, expired: expiredAt(span.time) };
  },
  /** Stands for any earlier reply. */
  index: (_call, { state }) => ({ ...OK, index: state.index }),
  /** A command on one slot. */
  write({ id, part }, { ledger, write, rules }) {
    if (!rules.admits(ledger, part)) return BUSY;
    write(part, id);
    return OK;
  },
  leave({ slot }, { ledger, state }) {
    if (ledger.locksAnyOf([{ first: slot, last: slot }])) return BUSY;
    delete state.keys[slot];
    return OK;
  },
  arrive({ slot, value }, { ledger, state, rules }) {
    if (ledger.locksAllSlots) return BUSY;
    state.keys[slot] = { value, version: rules.versionOnArrival(++state.index) };
    return OK;
  },
};
