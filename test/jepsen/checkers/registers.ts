import { unreachable } from '../../../src/base/assert.ts';
import type { Checker, Operation, Violation } from '../history.ts';

/** `swap` is compare-and-set. */
export type RegisterAction =
  | { readonly kind: 'read'; readonly key: string; readonly value: string | null }
  | { readonly kind: 'write'; readonly key: string; readonly value: string }
  | {
      readonly kind: 'swap';
      readonly key: string;
      readonly from: string | null;
      readonly to: string | null;
      /** False: it found another value. Null: the client was not told. */
      readonly swapped: boolean | null;
    };

type RegisterOperation = Operation<RegisterAction>;
type Value = string | null;

/** The search for one key gives up after so many states: a second or two. */
const MAX_STATES = 400_000;
const SHOWN_BEFORE = 6;

/** Where the search stands: what has taken effect so far, and what that leaves in the register. */
interface State {
  /** All certain operations before this index have taken effect … */
  readonly done: number;
  /** … and these behind it, in ascending order. */
  readonly ahead: readonly number[];
  /** Indexes of possible operations that did happen, in ascending order. */
  readonly guessed: readonly number[];
  readonly value: Value;
  readonly last: RegisterOperation | null;
  readonly previous: State | null;
}

type Result = State | 'impossible' | 'undecided';

/** Whether each key is a linearizable register that starts without a value. */
export const checkRegisters: Checker<RegisterAction> = (history) => {
  const byKey = new Map<string, RegisterOperation[]>();
  for (const operation of history) {
    if (operation.outcome === 'failed') continue;
    const { key } = operation.action;
    const operations = byKey.get(key);
    if (operations === undefined) byKey.set(key, [operation]);
    else operations.push(operation);
  }
  const found: Violation[] = [];
  for (const [key, operations] of byKey) {
    const certain = operations.filter((op) => op.outcome === 'ok');
    const possible = operations.filter((op) => op.outcome === 'unknown');
    const result = new Search(certain, possible).run();
    if (result === 'impossible') found.push(explain(key, certain, possible));
    if (result === 'undecided') found.push(undecided(key, operations.length));
  }
  return found;
};

function undecided(key: string, count: number): Violation {
  const text = `${key}: ${count} operations, and no answer after ${MAX_STATES} states. It may be right or wrong.`;
  return { name: 'undecided', text, operations: [] };
}

/**
 * The search of Wing and Gong with Lowe's memory of states. Three observations keep it small, and lose no
 * order that works: an answer that fits and changes nothing is taken at once; a possible operation happens
 * only right before one that needs it; no value is overwritten while a read still has to find it and nobody
 * can write it again.
 */
class Search {
  readonly #certain: readonly RegisterOperation[];
  readonly #possible: readonly RegisterOperation[];
  /** Indexes of the certain operations that must find a value. */
  readonly #finders = new Map<Value, number[]>();
  readonly #writers = new Map<Value, number[]>();
  readonly #possibleWriters = new Map<Value, number[]>();

  constructor(certain: readonly RegisterOperation[], possible: readonly RegisterOperation[]) {
    this.#certain = [...certain].sort((a, b) => a.start - b.start);
    this.#possible = possible
      .filter((op) => op.action.kind !== 'read')
      .map(withoutAnswer)
      .sort((a, b) => a.start - b.start);
    for (const [index, { action }] of this.#certain.entries()) {
      const needed = mustFind(action);
      if (needed !== undefined) list(this.#finders, needed).push(index);
      const written = mayWrite(action);
      if (written !== undefined) list(this.#writers, written).push(index);
    }
    for (const [index, { action }] of this.#possible.entries()) {
      const written = mayWrite(action);
      if (written !== undefined) list(this.#possibleWriters, written).push(index);
    }
  }

  /** The last state of an order that works, if there is one. */
  run(): Result {
    const first: State = {
      done: 0,
      ahead: [],
      guessed: [],
      value: null,
      last: null,
      previous: null,
    };
    const stack = [first];
    const seen = new Set<string>();
    for (let state = stack.pop(); state !== undefined; state = stack.pop()) {
      if (state.done === this.#certain.length) return state;
      const name = nameOf(state);
      if (seen.has(name)) continue;
      if (seen.size >= MAX_STATES) return 'undecided';
      seen.add(name);
      stack.push(...this.#next(state));
    }
    return 'impossible';
  }

  /** What can follow; the most promising comes last. */
  #next(state: State): State[] {
    const { open, until } = this.#open(state);
    const certain: { readonly end: number; readonly next: State }[] = [];
    for (const index of open) {
      const operation = this.#certain[index];
      if (operation === undefined) continue;
      const value = apply(operation.action, state.value);
      if (value === undefined) continue;
      const next = this.#take(state, index, operation, value);
      if (neverWrites(operation.action)) return [next];
      if (!this.#losesValue(state, next)) certain.push({ end: operation.end, next });
    }
    certain.sort((a, b) => b.end - a.end);
    return [...this.#guesses(state, open, until), ...certain.map(({ next }) => next)];
  }

  /** The certain operations that can be next: none of the others had ended before they began. */
  #open(state: State): { readonly open: readonly number[]; readonly until: number } {
    const open: number[] = [];
    let until = Number.POSITIVE_INFINITY;
    for (let index = state.done; index < this.#certain.length; index++) {
      const operation = this.#certain[index];
      if (operation === undefined || operation.start > until) break;
      if (state.ahead.includes(index)) continue;
      open.push(index);
      until = Math.min(until, operation.end);
    }
    return { open, until };
  }

  #guesses(state: State, open: readonly number[], until: number): State[] {
    const startable = this.#possible.filter(
      (op, index) => op.start <= until && !state.guessed.includes(index),
    );
    if (startable.length === 0) return [];
    const waiting = [...open.flatMap((index) => this.#certain[index] ?? []), ...startable];
    const found: State[] = [];
    for (const [index, last] of this.#possible.entries()) {
      if (last.start > until) break;
      if (state.guessed.includes(index)) continue;
      const value = apply(last.action, state.value);
      if (value === undefined || value === state.value) continue;
      if (!waiting.some((op) => op !== last && needsChange(op.action, state.value, value)))
        continue;
      const guessed = [...state.guessed, index].sort((a, b) => a - b);
      const next: State = { ...state, guessed, value, last, previous: state };
      if (!this.#losesValue(state, next)) found.push(next);
    }
    return found;
  }

  #take(state: State, index: number, last: RegisterOperation, value: Value): State {
    const ahead = [...state.ahead, index].sort((a, b) => a - b);
    let { done } = state;
    while (ahead[0] === done) {
      ahead.shift();
      done++;
    }
    return { done, ahead, guessed: state.guessed, value, last, previous: state };
  }

  #losesValue(before: State, after: State): boolean {
    const { value } = before;
    if (value === after.value) return false;
    const isOpen = (index: number) => index >= after.done && !after.ahead.includes(index);
    if (!this.#finders.get(value)?.some(isOpen)) return false;
    if (this.#writers.get(value)?.some(isOpen)) return false;
    return !this.#possibleWriters.get(value)?.some((index) => !after.guessed.includes(index));
  }
}

function list<K>(lists: Map<K, number[]>, key: K): number[] {
  const known = lists.get(key);
  if (known !== undefined) return known;
  const created: number[] = [];
  lists.set(key, created);
  return created;
}

function nameOf({ done, ahead, guessed, value }: State): string {
  return `${done} ${ahead.join()} ${guessed.join()} ${value === null ? '' : `=${value}`}`;
}

function withoutAnswer(operation: RegisterOperation): RegisterOperation {
  const { action } = operation;
  return action.kind === 'swap'
    ? { ...operation, action: { ...action, swapped: null } }
    : operation;
}

/** The value afterwards. Undefined: the answer does not fit the value before. */
function apply(action: RegisterAction, value: Value): Value | undefined {
  switch (action.kind) {
    case 'read':
      return action.value === value ? value : undefined;
    case 'write':
      return action.value;
    case 'swap': {
      const isEqual = action.from === value;
      if (action.swapped !== null && action.swapped !== isEqual) return undefined;
      return isEqual ? action.to : value;
    }
    default:
      return unreachable(action);
  }
}

function neverWrites(action: RegisterAction): boolean {
  return action.kind === 'read' || (action.kind === 'swap' && action.swapped === false);
}

function mustFind(action: RegisterAction): Value | undefined {
  if (action.kind === 'read') return action.value;
  return action.kind === 'swap' && action.swapped === true ? action.from : undefined;
}

function mayWrite(action: RegisterAction): string | undefined {
  if (action.kind === 'write') return action.value;
  return action.kind === 'swap' && action.swapped !== false ? action.to : undefined;
}

/** Whether the operation can do with `after` what it could not with `before`. */
function needsChange(action: RegisterAction, before: Value, after: Value): boolean {
  switch (action.kind) {
    case 'read':
      return action.value === after;
    case 'write':
      return false;
    case 'swap':
      return action.swapped === false ? action.from === before : action.from === after;
    default:
      return unreachable(action);
  }
}

/**
 * Names the first answer, by the time it came, that no order explains any more; the operations still under
 * way at that time may have happened or not.
 */
function explain(
  key: string,
  certain: readonly RegisterOperation[],
  possible: readonly RegisterOperation[],
): Violation {
  const byEnd = [...certain].sort((a, b) => a.end - b.end);
  const until = (count: number): Result => {
    const now = byEnd[count - 1]?.end ?? 0;
    const underWay = [...byEnd.slice(count), ...possible].filter((op) => op.start <= now);
    return new Search(byEnd.slice(0, count), underWay).run();
  };
  let good = 0;
  let bad = byEnd.length;
  while (bad - good > 1) {
    const middle = (good + bad) >> 1;
    if (until(middle) === 'impossible') bad = middle;
    else good = middle;
  }
  const culprit = byEnd[bad - 1];
  const before = until(good);
  const order = typeof before === 'string' ? byEnd.slice(0, good) : orderOf(before);
  const shown = order.slice(-SHOWN_BEFORE);
  const operations =
    culprit === undefined ? shown : [...sources(culprit, certain, shown), ...shown, culprit];
  const lines = [`${key}: no order explains the first ${bad === 1 ? 'answer' : `${bad} answers`}.`];
  if (typeof before !== 'string' && shown.length > 0) {
    lines.push(`One that explains all but the last ends with: ${shown.map(describe).join(', ')}.`);
    lines.push(`It leaves ${before.value ?? 'nothing'} in ${key}.`);
  }
  if (culprit !== undefined) lines.push(`The last, which has no place: ${describe(culprit)}.`);
  return { name: 'not linearizable', text: lines.join('\n'), operations };
}

function orderOf(last: State): RegisterOperation[] {
  const order: RegisterOperation[] = [];
  for (let state: State | null = last; state !== null; state = state.previous) {
    if (state.last !== null) order.push(state.last);
  }
  return order.reverse();
}

/** Who wrote what the culprit found, unless it is shown anyway. */
function sources(
  culprit: RegisterOperation,
  certain: readonly RegisterOperation[],
  shown: readonly RegisterOperation[],
): RegisterOperation[] {
  const found = mustFind(culprit.action);
  if (found === undefined || found === null) return [];
  const writers = certain.filter((op) => op !== culprit && mayWrite(op.action) === found);
  return writers.filter((op) => !shown.includes(op)).slice(-1);
}

function describe({ process, action }: RegisterOperation): string {
  switch (action.kind) {
    case 'read':
      return `process ${process} read ${action.value ?? 'nothing'}`;
    case 'write':
      return `process ${process} wrote ${action.value}`;
    case 'swap': {
      const what = `${action.from ?? 'nothing'} for ${action.to}`;
      if (action.swapped === false) return `process ${process} did not swap ${what}`;
      return `process ${process} ${action.swapped ? 'swapped' : 'may have swapped'} ${what}`;
    }
    default:
      return unreachable(action);
  }
}
