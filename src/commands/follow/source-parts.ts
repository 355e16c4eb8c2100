import { isPart, type PartRequest } from '../cross-group/format.ts';

export const FOLLOW_CHECK = 'raft.follow-check';
export const FOLLOW_PART = 'raft.follow-part';

/** Whether this part brings a source's data, and so runs although the group is read-only or loading. */
export function isPartForSource(name: string, request: unknown): boolean {
  const first = isPart(name) ? (request as PartRequest).steps[0]?.command.name : undefined;
  return first === FOLLOW_CHECK || first === FOLLOW_PART;
}
