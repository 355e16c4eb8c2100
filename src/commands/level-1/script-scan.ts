import { isError, type Reply } from '../../resp/reply.ts';
import type { DataCommand, RunContext } from '../command.ts';
import { SYNTAX_ERROR } from '../errors.ts';
import type { ElementScan } from '../scan-options.ts';

/** Level 1 does not know ZSCAN's NOSCORES. */
export function withoutNoScores(request: ElementScan): ElementScan {
  const { options } = request;
  return !isError(options) && options.values === false
    ? { ...request, options: SYNTAX_ERROR }
    : request;
}

/** At level 1 a scan in a script returns everything at once, in the order of the names. */
export function runWholeScan(context: RunContext, command: DataCommand, given: ElementScan): Reply {
  const request = command.name === 'zscan' ? withoutNoScores(given) : given;
  if (request.cursor !== 0) return ['0', []];
  const options = { ...request.options, count: Number.MAX_SAFE_INTEGER };
  const reply = command.run(context, { ...request, options });
  if (isError(reply)) return reply;
  const [, items] = reply as readonly [string, readonly string[]];
  context.budget.sort(items.length);
  if (command.isPaired?.(request) !== true) return ['0', items.toSorted(byBytes)];
  const pairs: (readonly [string, string])[] = [];
  for (let i = 0; i < items.length; i += 2) {
    pairs.push([items[i] as string, items[i + 1] as string]);
  }
  return ['0', pairs.sort(([a], [b]) => byBytes(a, b)).flat()];
}

/** One char is one byte, so this is the order of bytes. */
function byBytes(a: string, b: string): number {
  return a < b ? -1 : a > b ? 1 : 0;
}
