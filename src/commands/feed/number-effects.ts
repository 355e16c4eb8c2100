/* balsa reads numbers as Redis 7.0 does. Later servers refuse some forms, such as hexadecimal scores. */

import type { ScoreRange } from '../../keyspace/sorted-set/range.ts';
import type { Args } from '../../resp/args.ts';
import { formatDouble, parseDouble } from '../../resp/numbers.ts';
import type { Call, Effect } from '../command.ts';
import { ALL, deleteLeftovers } from './key-effects.ts';

const PLAIN = /^-?\d{1,15}(\.\d{1,20})?$/;

/** The command is sent as it is, but for doubles that are not plain. `mayBeOne`: a double or an option. */
function withDoubles(mayBeOne: (at: number, words: Args) => boolean): Effect {
  return (call) => {
    deleteLeftovers(call);
    if (!call.run()) return;
    const words = call.words();
    let changed: string[] | null = null;
    for (let at = 2; at < words.count; at++) {
      if (!mayBeOne(at, words) || PLAIN.test(words.string(at))) continue;
      const value = parseDouble(words.string(at));
      if (value === undefined) continue;
      changed ??= words.strings();
      changed[at] = formatDouble(value);
    }
    if (changed === null) call.repeat();
    else call.send(changed);
  };
}

export const scores: Effect = withDoubles((at, { count }) => (count - at) % 2 === 0);
export const coordinates: Effect = withDoubles((at, { count }) => (count - at) % 3 !== 1);
export const weights: Effect = withDoubles((at, words) => at > 2 + Number(words.string(2)));

export function scoreRange(call: Call): void {
  if (!call.run()) return;
  const { key, range } = call.request as { readonly key: string; readonly range: ScoreRange };
  const bound = (score: number, isOpen: boolean): string =>
    (isOpen ? '(' : '') + formatDouble(score);
  call.send([
    'ZREMRANGEBYSCORE',
    key,
    bound(range.min, range.minOpen),
    bound(range.max, range.maxOpen),
  ]);
}

export function lrem(call: Call): void {
  if (!call.run()) return;
  const { key, count, element } = call.request as { key: string; count: number; element: string };
  if (count < -ALL) call.send(['LREM', key, '0', element]);
  else call.repeat();
}
