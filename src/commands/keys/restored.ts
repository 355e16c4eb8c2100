import type { Budget } from '../../budget/budget.ts';
import { typeOfDecoded } from '../../keyspace/rdb/build.ts';
import { holdsModuleValue, readDump } from '../../keyspace/rdb/dump.ts';
import { Allowance } from '../../keyspace/rdb/malformed.ts';
import type { RdbValue } from '../../keyspace/rdb/rdb-value.ts';

/**
 * The value of a payload, or the payload itself if its value takes much more memory: that is
 * unpacked when the command runs, at its entry's expense. A transaction may hold thousands.
 * A module's value also waits until then, because the feature level decides whether it is known.
 */
export type Restored =
  | { readonly kind: 'value'; readonly value: RdbValue; readonly bytes: number }
  | { readonly kind: 'packed' | 'module'; readonly payload: Buffer };

/** A value is kept if it takes at most this many times the memory of its payload, plus a little. */
const KEPT_FACTOR = 4;
const KEPT_BYTES = 1024;
const STEPS_OF_A_BYTE = 4;

class TooMuch extends Error {}

/** Undefined if the payload is invalid in spite of a good footer. */
export function readRestored(payload: Buffer): Restored | undefined {
  if (holdsModuleValue(payload)) return { kind: 'module', payload: Buffer.from(payload) };
  const most = KEPT_FACTOR * payload.length + KEPT_BYTES;
  let bytes = 0;
  const allowance = new Allowance((more) => {
    bytes += more;
    if (bytes > most) throw new TooMuch();
  });
  try {
    const value = readDump(payload, allowance);
    return value && { kind: 'value', value, bytes };
  } catch (error) {
    if (!(error instanceof TooMuch)) throw error;
    return { kind: 'packed', payload: Buffer.from(payload) };
  }
}

/** The value, charged with the memory it takes in the keyspace; undefined if the payload is invalid. */
export function unpackRestored(restored: Restored, budget: Budget): RdbValue | undefined {
  if (restored.kind === 'value') {
    budget.spendBytes(restored.bytes);
    budget.spendSteps(restored.bytes * STEPS_OF_A_BYTE);
    spendBuilding(budget, restored.value);
    return restored.value;
  }
  budget.spendSteps(restored.payload.length * STEPS_OF_A_BYTE);
  const allowance = new Allowance((bytes) => {
    budget.spendSteps(bytes);
    budget.spendBytes(bytes);
  });
  const value = readDump(restored.payload, allowance);
  if (value !== undefined) spendBuilding(budget, value);
  return value;
}

function spendBuilding(budget: Budget, value: RdbValue): void {
  typeOfDecoded(value)?.rdb.spendBuilding(budget, value);
}
