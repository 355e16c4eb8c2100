/** Reads the arguments of REDUCE. */

import { excerpt, refuse } from '../../errors.ts';
import { unknownArgument, Words } from '../../words.ts';
import type { Accumulator } from './accumulator.ts';
import { Distinct, First, Sample } from './collecting.ts';
import { Estimate } from './estimate.ts';
import { Count, Deviation, Extreme, Quantile, Total } from './numeric.ts';

const MAX_SAMPLE = 1000;

export interface Reducer {
  /** The property that it reduces; COUNT has none. */
  readonly slot: number | null;
  /** The memory of a new accumulator. */
  readonly bytes: number;
  create(): Accumulator;
}

/** `property` reads the name of a further property, and returns its slot. */
type Reader = (words: Words, property: () => number) => () => Accumulator;

function requireEnd(words: Words): void {
  if (words.left > 0) unknownArgument(words.next('REDUCE'));
}

const readFirst: Reader = (words, property) => {
  const by = words.option('BY')
    ? { slot: property(), direction: words.option('ASC', 'DESC') === 'DESC' ? -1 : 1 }
    : null;
  requireEnd(words);
  return () => new First(by);
};

const readQuantile: Reader = (words) => {
  const share = words.number('QUANTILE');
  if (share < 0 || share > 1) refuse('Percentage must be between 0.0 and 1.0');
  // The resolution tunes an estimate. An exact quantile is at least as accurate as any of its values.
  const resolution = words.left > 0 ? words.integer('<resolution>') : 1;
  if (resolution < 1 || resolution > MAX_SAMPLE) refuse('Invalid resolution');
  requireEnd(words);
  return () => new Quantile(share);
};

const readSample: Reader = (words) => {
  const size = words.integer('<sample size>');
  if (size > MAX_SAMPLE) refuse('Sample size too large');
  return () => new Sample(size);
};

const READERS: ReadonlyMap<string, readonly [bytes: number, Reader]> = new Map([
  ['SUM', [500, () => () => new Total(false)]],
  ['AVG', [500, () => () => new Total(true)]],
  ['MIN', [60, () => () => new Extreme(-1)]],
  ['MAX', [60, () => () => new Extreme(1)]],
  ['STDDEV', [1000, () => () => new Deviation()]],
  ['QUANTILE', [240, readQuantile]],
  ['COUNT_DISTINCT', [260, () => () => new Distinct(false)]],
  ['COUNT_DISTINCTISH', [600, () => () => new Estimate()]],
  ['TOLIST', [260, () => () => new Distinct(true)]],
  ['FIRST_VALUE', [120, readFirst]],
  ['RANDOM_SAMPLE', [240, readSample]],
]);

export function readReducer(
  name: string,
  args: readonly string[],
  slotOf: (property: string) => number,
): Reducer {
  if (name.toUpperCase() === 'COUNT') {
    if (args.length > 0) refuse('Count accepts 0 values only');
    return { slot: null, bytes: 40, create: () => new Count() };
  }
  const [bytes, read] =
    READERS.get(name.toUpperCase()) ?? refuse(`No such reducer: ${excerpt(name)}`);
  const words = new Words(args);
  const property = (): number =>
    words.left > 0
      ? slotOf(words.next(name).replace(/^@/, ''))
      : refuse(`Missing arguments for ${name}`);
  const slot = property();
  return { slot, bytes, create: read(words, property) };
}
