import { ErrorReply, isError } from '../../resp/reply.ts';
import { SLOTS } from '../../slots/key-slot.ts';
import { normalized, type SlotRange } from '../../slots/ranges.ts';

const INVALID_SLOT = new ErrorReply('ERR Invalid or out of range slot');

export function parseSlot(text: string): number | ErrorReply {
  return /^(0|[1-9]\d{0,4})$/.test(text) && Number(text) < SLOTS ? Number(text) : INVALID_SLOT;
}

/** First and last slots of ranges, in any order. No slot may be named twice. */
export function parseBounds(
  bounds: readonly (readonly [string, string])[],
): SlotRange[] | ErrorReply {
  const ranges: SlotRange[] = [];
  for (const [from, to] of bounds) {
    const first = parseSlot(from);
    const last = parseSlot(to);
    if (isError(first) || isError(last)) return INVALID_SLOT;
    if (first > last) {
      return new ErrorReply(
        `ERR start slot number ${first} is greater than end slot number ${last}`,
      );
    }
    ranges.push({ first, last });
  }
  ranges.sort((a, b) => a.first - b.first);
  const twice = ranges.find(({ first }, i) => first <= (ranges[i - 1]?.last ?? -1));
  return twice === undefined
    ? normalized(ranges)
    : new ErrorReply(`ERR Slot ${twice.first} specified multiple times`);
}

/** Words such as `7` and `0-5460`. */
export function parseRanges(words: readonly string[]): SlotRange[] | ErrorReply {
  return parseBounds(
    words.map((word) => {
      const dash = word.indexOf('-');
      return dash === -1 ? [word, word] : [word.slice(0, dash), word.slice(dash + 1)];
    }),
  );
}

/** An even number of words, each pair a range. */
export function parsePairs(words: readonly string[]): SlotRange[] | ErrorReply {
  return parseBounds(
    words.flatMap((word, i) => (i % 2 === 0 ? [[word, words[i + 1] ?? ''] as const] : [])),
  );
}
