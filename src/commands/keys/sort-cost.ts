import type { Budget } from '../../budget/budget.ts';
import { RawString } from '../../keyspace/string/raw-string.ts';
import { lengthOf, type StringValue } from '../../keyspace/string/value.ts';
import type { Value } from '../../keyspace/value.ts';
import { SharedTexts } from '../shared-texts.ts';
import type { Lookup } from './sort-pattern.ts';

/** Bytes per element while it is sorted, and per stored element besides its text. */
const SORTED_BYTES = 32;
const STORED_BYTES = 24;
/** A text may be compared about twenty times, eight bytes at a time. */
const STEPS_OF_A_COMPARED_BYTE = 2;
/** The name of a key is built, then read. */
const STEPS_OF_A_NAMED_BYTE = 2;

/** Looks up keys at the expense of `budget`. */
export function chargedLookup(budget: Budget, lookup: Lookup): Lookup {
  const texts = new SharedTexts();
  return (key): Value | undefined => {
    budget.find(1);
    budget.spendSteps(key.length * STEPS_OF_A_NAMED_BYTE);
    const value = lookup(key);
    return typeof value === 'string' ? texts.keep(value) : value;
  };
}

/** Charges for sorting `elements`. */
export function spendSorting(budget: Budget, elements: readonly string[]): void {
  budget.answer(elements.length, SORTED_BYTES);
  budget.sort(elements.length);
  let length = 0;
  for (const element of elements) length += element.length;
  budget.spendSteps(length * STEPS_OF_A_COMPARED_BYTE);
}

/** Charges for comparing an element by `weight`. */
export function spendWeight(budget: Budget, weight: StringValue | undefined): void {
  if (typeof weight !== 'string' && !(weight instanceof RawString)) return;
  budget.spendSteps(lengthOf(weight) * STEPS_OF_A_COMPARED_BYTE);
  // Bytes are turned into text.
  if (weight instanceof RawString) budget.spendBytes(weight.length);
}

/** Charges for a text that becomes an element of a new list. */
export function spendStored(budget: Budget, value: StringValue | undefined): void {
  budget.put(1, STORED_BYTES + (value === undefined ? 0 : lengthOf(value)));
}
