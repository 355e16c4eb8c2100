import { FIRST_LEVEL } from '../../base/feature-level.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';

/**
 * At level 1 every change to a stream reruns its blocked readers. That shows in the data: a rerun
 * updates the time at which its consumer was seen, and recreates a deleted one.
 */
export function rerunsOnEveryChange({ level }: Keyspace): boolean {
  return level === FIRST_LEVEL;
}
