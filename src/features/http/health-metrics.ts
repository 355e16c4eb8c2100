import type { GroupView } from '../../status/api-types.ts';
import { majorityOf } from '../../status/health.ts';
import { levelOf, PROBLEM_CODES, type Problem, stopsWrites } from '../../status/problems.ts';
import type { MetricFamily } from '../../world/http/http.ts';
import { gauge } from './metric-families.ts';

/** The part of the cluster's health that one node exports. Other groups export their own problems. */
export interface OwnHealth {
  readonly group: GroupView;
  /** Of that group, and of the cluster as a whole. */
  readonly problems: readonly Problem[];
}

export function healthMetrics({ group, problems }: OwnHealth): MetricFamily[] {
  const found = new Set(problems.map(({ code }) => code));
  const each = PROBLEM_CODES.map(
    (code) => [{ code, level: levelOf(code) }, found.has(code)] as const,
  );
  const { failuresTolerated, workingVoters, voters } = group;
  const spare = failuresTolerated ?? Math.min(-1, workingVoters - majorityOf(voters));
  const accepts = !problems.some(stopsWrites);
  return [
    gauge('balsa_problem', "Whether the node's group, or the cluster, has this problem.", each),
    gauge('balsa_accepts_writes', 'Whether no problem refuses or holds writes.', accepts),
    gauge('balsa_failures_tolerated', 'Further voters of the group that may fail.', spare),
  ];
}
