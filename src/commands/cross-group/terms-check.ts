/** Checks the head of a part before it reaches the log, where a wrong type would stop every member. */

import { SLOTS } from '../../slots/key-slot.ts';
import { isOrdered, type SlotRange } from '../../slots/ranges.ts';

type Check = (value: unknown) => boolean;

export const isText: Check = (value) => typeof value === 'string';
export const isCount: Check = (value) => Number.isSafeInteger(value) && (value as number) >= 0;
const isFlag: Check = (value) => typeof value === 'boolean';
const isAmount: Check = (value) => typeof value === 'number' && isCount(Math.floor(value));
const isSlot: Check = (value) => isCount(value) && (value as number) < SLOTS;

function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null;
}

function listOf(fields: Record<string, Check>): Check {
  const checks = Object.entries(fields);
  const fits: Check = (item) =>
    isObject(item) && checks.every(([name, check]) => check(item[name]));
  return (value) => Array.isArray(value) && value.every(fits);
}

export const areTexts: Check = (value) => Array.isArray(value) && value.every(isText);
const areKeys = listOf({ db: isCount, key: isText });
const areRanges = listOf({ first: isSlot, last: isSlot });

const isTiming: Check = (value) => {
  if (!isObject(value)) return false;
  const { time, until = 0, isFixed = false, offsets = {} } = value;
  const areOffsets = isObject(offsets) && Object.values(offsets).every(Number.isSafeInteger);
  return isCount(time) && Number.isSafeInteger(until) && isFlag(isFixed) && areOffsets;
};

const TERMS: ReadonlyMap<string, Check> = new Map(
  Object.entries<Check>({
    checks: isCount,
    keys: areKeys,
    patterns: listOf({ db: (db) => db === -1 || isCount(db), key: isText }),
    ranges: (value) => areRanges(value) && isOrdered(value as SlotRange[]),
    maxLoan: isCount,
    loans: listOf({
      group: isText,
      keys: areKeys,
      time: isAmount,
      size: isCount,
      memory: isAmount,
      isShort: isFlag,
    }),
    scripts: (value) => isObject(value) && Object.values(value).every((one) => isText(one ?? '')),
    seed: isCount,
    time: isAmount,
    guesses: isFlag,
    original: areTexts,
    timing: isTiming,
  }),
);

export function areTerms(terms: unknown): boolean {
  if (!isObject(terms)) return false;
  for (const name in terms) if (TERMS.get(name)?.(terms[name]) !== true) return false;
  return true;
}
