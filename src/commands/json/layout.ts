import type { Budget } from '../../budget/budget.ts';
import { JsonError } from '../../keyspace/json/error.ts';
import { stringEnd } from '../../keyspace/json/scan.ts';

/** What JSON.GET puts before a line for each level, at the end of a line, and after a colon. */
export interface Layout {
  readonly indent: string;
  readonly newline: string;
  readonly space: string;
}

/** A little less than the longest string of V8. */
const MAX_REPLY_CHARS: number = 500 * 1024 * 1024;
const PIECE_BYTES = 64;

export function checkReplyLength(length: number): void {
  if (length <= MAX_REPLY_CHARS) return;
  throw new JsonError(
    `LIMIT the reply would have more than ${MAX_REPLY_CHARS} bytes. Ask for less`,
  );
}

/** Spreads compact JSON over lines. Empty containers stay on one. */
export function layOut(text: string, { indent, newline, space }: Layout, budget: Budget): string {
  budget.text(text.length);
  let result = '';
  let copied = 0;
  let depth = 0;
  const insert = (at: number, gap: string, levels: number): void => {
    const added = gap.length + levels * indent.length;
    checkReplyLength(result.length + added + text.length - copied);
    budget.answer(1, PIECE_BYTES + added);
    result += text.slice(copied, at) + gap + indent.repeat(levels);
    copied = at;
  };
  for (let at = 0; at < text.length; ) {
    const char = text[at++];
    if (char === '"') at = stringEnd(text, at - 1);
    else if (char === ':') insert(at, space, 0);
    else if (char === ',') insert(at, newline, depth);
    else if (char === ']' || char === '}') insert(at - 1, newline, --depth);
    else if (char === '[' || char === '{') {
      if (text[at] === ']' || text[at] === '}') at++;
      else insert(at, newline, ++depth);
    }
  }
  return result + text.slice(copied);
}
