/** Scores depend on the documents of all groups. So a search first asks each for its counts. */

import { indexRead } from '../../../commands/search/reads.ts';
import { isError } from '../../../resp/reply.ts';
import { replying } from '../../../search/errors.ts';
import { SCORERS } from '../../../search/query/scorers.ts';
import { searches } from './plan.ts';
import type { Result } from './result.ts';
import type { Operation, Steps, Work } from './work.ts';

export interface Definitions {
  /** Whether this node knows the index, and it has no TEXT field. */
  lacksWords?(index: string): boolean;
}

function needsStatistics(definitions: Definitions, operation: Operation): boolean {
  if (!searches(operation)) return false;
  const read = replying(() => indexRead(operation.command.name, operation.args.strings().slice(1)));
  if (isError(read)) return false;
  return read.queries.some(({ scores, scorer }) => {
    const needsWords = SCORERS[scorer]?.needsWords;
    if (scores === 'unused' || needsWords === undefined) return false;
    return !needsWords || definitions.lacksWords?.(read.index) !== true;
  });
}

/**
 * Returns the work with fresh statistics, or why they could not be read. `peek` reads each group at a moment
 * of its own. `areChecked`: the work can be repeated, which it must be if it shows scores from stale ones.
 */
export function* withStatistics(
  definitions: Definitions,
  work: Work,
  areChecked: boolean,
  peek: (work: Work) => Steps<Result>,
): Steps<Work | Result> {
  const scored = work.operations.filter((one) => needsStatistics(definitions, one));
  if (scored.length === 0) return work;
  const asking = scored.map((one): Operation => ({ ...one, statistics: 'wanted' }));
  const found = yield* peek({ operations: asking, original: [] });
  if (found.kind !== 'done') return found;
  const operations = work.operations.map((one): Operation => {
    // After an error the search runs without them, and gets that error itself.
    const json = found.replies[scored.indexOf(one)];
    return typeof json === 'string' ? { ...one, statistics: { json, areChecked } } : one;
  });
  return { ...work, operations };
}
