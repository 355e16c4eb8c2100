/** The profile in the reply of FT.PROFILE. */

import { DoubleReply, type Reply, SimpleString } from '../../resp/reply.ts';
import { namedValues } from '../results.ts';
import type { Condition } from './conditions.ts';
import type { Stage } from './recorder.ts';

/** What one group has measured. */
export interface Profile {
  /** Of the search, without the counting of its conditions. Null: it ran in a log entry. */
  readonly time: number | null;
  /** One, or two for FT.HYBRID. */
  readonly queries: readonly (readonly Condition[])[];
  readonly stages: readonly Stage[];
}

export function profileReply(profiles: readonly Profile[]): Reply {
  return namedValues({ Shards: profiles.map(groupReply), Coordinator: namedValues({}) });
}

function groupReply({ time, queries: [first = [], vector], stages }: Profile): Reply {
  const timed = (name: string, ms: number | null): Record<string, Reply> =>
    time === null || ms === null ? {} : { [name]: new DoubleReply(Math.round(ms * 1e6) / 1e6) };
  const iterators = (conditions: readonly Condition[]): Record<string, Reply> => ({
    Warning: [new SimpleString('None')],
    'Iterators profile': treeOf(conditions, (ms) => timed('Time', ms)),
  });
  const queries =
    vector === undefined
      ? iterators(first)
      : { SEARCH: namedValues(iterators(first)), VSIM: namedValues(iterators(vector)) };
  return namedValues({
    ...timed('Total profile time', time),
    ...queries,
    'Result processors profile': stages.map((stage) =>
      namedValues({
        Type: new SimpleString(stage.type),
        ...timed('Time', stage.time),
        'Results processed': stage.rows,
      }),
    ),
  });
}

function treeOf(
  conditions: readonly Condition[],
  timed: (ms: number) => Record<string, Reply>,
): Reply {
  let at = 0;
  const nodesAt = (depth: number): Reply[] => {
    const nodes: Reply[] = [];
    while (conditions[at]?.depth === depth) {
      const { type, term, time, matches } = conditions[at++] as Condition;
      const parts = nodesAt(depth + 1);
      const [only] = type === 'UNION' || type === 'INTERSECT' ? [] : parts;
      nodes.push(
        namedValues({
          Type: new SimpleString(type),
          ...(term !== null && { Term: term }),
          ...timed(time),
          'Estimated number of matches': matches,
          ...(only !== undefined && { 'Child iterator': only }),
          ...(only === undefined && parts.length > 0 && { 'Child iterators': parts }),
        }),
      );
    }
    return nodes;
  };
  return nodesAt(0)[0] ?? null;
}
