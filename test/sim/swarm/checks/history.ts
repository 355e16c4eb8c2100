import type { Place } from '../../sim-client.ts';

/** One operation of a simulated client, with the true times between which it took effect. */
export interface Operation {
  readonly client: number;
  readonly kind: 'incr' | 'get-counter' | 'set' | 'get';
  readonly key: string;
  readonly start: number;
  /**
   * When it was answered, even with an unknown outcome: a client told so may write on, so an
   * operation that has not happened by then never will. Infinity: no answer.
   */
  end: number;
  /** `failed`: a definite error; the operation did not and will not happen. */
  outcome: 'ok' | 'unknown' | 'failed';
  /** The value written or read (null: none). */
  value: string | null;
  /** Its connection and order there. */
  place: Place;
  /** A read of one node's own data, which may be stale. */
  readonly mayBeOld: boolean;
}

/** Whether `a` must have taken effect before `b`: by time, or by the order of their connection. */
function precedes(a: Operation, b: Operation): boolean {
  if (a.end < b.start) return true;
  const { connection, order } = a.place;
  const isSame = a.client === b.client && connection > 0 && connection === b.place.connection;
  return isSame && order < b.place.order;
}

/**
 * Checks a history for what a linearizable store cannot do. For counters (INCR and GET) the checks
 * are complete: increments return unique values, everything respects real time, and nothing is
 * counted that was not requested. For registers with unique values: no read returns a value that
 * was never written, was written only after the read, or had been overwritten before it.
 */
export function violations(history: readonly Operation[]): string[] {
  const found: string[] = [];
  for (const key of new Set(history.map((op) => op.key))) {
    const operations = history.filter((op) => op.key === key && op.outcome !== 'failed');
    const counter = operations.some((op) => op.kind === 'incr' || op.kind === 'get-counter');
    found.push(...(counter ? counterViolations(operations) : registerViolations(operations)));
  }
  return found;
}

function describe(op: Operation): string {
  const times = `[${op.start.toFixed(3)}, ${op.end.toFixed(3)}]`;
  const place = `connection ${op.place.connection}, command ${op.place.order}`;
  const what = `${op.mayBeOld ? 'READONLY ' : ''}${op.kind} ${op.key} = ${op.value}`;
  return `client ${op.client} ${what} ${op.outcome} ${times} ${place}`;
}

function counterViolations(operations: readonly Operation[]): string[] {
  const found: string[] = [];
  const seen = new Map<string, Operation>();
  const known = operations.filter((op) => op.outcome === 'ok');
  const byEnd = [...known].sort((a, b) => a.end - b.end);
  const byStart = [...known].sort((a, b) => a.start - b.start);
  const incrementStarts = operations
    .filter((op) => op.kind === 'incr')
    .map((op) => op.start)
    .sort((a, b) => a - b);
  let ended = 0;
  let highest: { value: number; op: Operation } | null = null;
  for (const op of byStart) {
    for (let next = byEnd[ended]; next !== undefined && next.end < op.start; next = byEnd[ended]) {
      const value = Number(next.value ?? 0);
      if (highest === null || value > highest.value) highest = { value, op: next };
      ended++;
    }
    const value = Number(op.value ?? 0);
    const least = highest === null ? 0 : highest.value + (op.kind === 'incr' ? 1 : 0);
    if (value < least && highest !== null && !op.mayBeOld) {
      found.push(`stale: ${describe(op)} after ${describe(highest.op)}`);
    }
    const asked = incrementStarts.filter((start) => start < op.end).length;
    if (value > asked) found.push(`${describe(op)}: only ${asked} increments were asked for`);
    if (op.kind !== 'incr') continue;
    const twin = seen.get(String(value));
    if (twin !== undefined) found.push(`twice: ${describe(op)} and ${describe(twin)}`);
    seen.set(String(value), op);
  }
  found.push(...disorder(known));
  return found;
}

/** On one connection a counter counts in the order of the commands, whenever they were answered. */
function disorder(operations: readonly Operation[]): string[] {
  const found: string[] = [];
  const highest = new Map<string, Operation>();
  for (const op of [...operations].sort((a, b) => a.place.order - b.place.order)) {
    const connection = `${op.client} ${op.place.connection}`;
    const before = highest.get(connection);
    const value = Number(op.value ?? 0);
    const least = Number(before?.value ?? 0) + (op.kind === 'incr' ? 1 : 0);
    if (value < least && before !== undefined && !op.mayBeOld) {
      found.push(`out of order: ${describe(op)} behind ${describe(before)}`);
    }
    if (value >= least) highest.set(connection, op);
  }
  return found;
}

function registerViolations(operations: readonly Operation[]): string[] {
  const found: string[] = [];
  const writes = operations.filter((op) => op.kind === 'set');
  const byValue = new Map(writes.map((op) => [op.value, op]));
  for (const read of operations) {
    if (read.kind !== 'get' || read.outcome !== 'ok') continue;
    const write = read.value === null ? null : byValue.get(read.value);
    if (write === undefined) {
      found.push(`nobody wrote what was read: ${describe(read)}`);
      continue;
    }
    if (write !== null && precedes(read, write)) {
      found.push(`from the future: ${describe(read)}, and then ${describe(write)}`);
    }
    if (read.mayBeOld) continue;
    const later = writes.find(
      (op) => op.outcome === 'ok' && (write === null || precedes(write, op)) && precedes(op, read),
    );
    if (later !== undefined) found.push(`stale: ${describe(read)} after ${describe(later)}`);
  }
  return found;
}
