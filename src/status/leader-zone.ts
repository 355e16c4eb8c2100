/** Judges whether a member can take leadership back to `raft.leader-zone`: see SPEC.md. */
import { nodeProblems } from './node-problems.ts';
import { isFault } from './problems.ts';
import type { NodeStatus } from './types.ts';

/** A byte string, which is empty if the node prefers no zone. */
export function leaderZoneOf({ settings }: NodeStatus): string {
  return settings?.['raft.leader-zone'] ?? '';
}

export function zoneText(bytes: string): string {
  return Buffer.from(bytes, 'latin1').toString('utf8');
}

/** Why a voter of the preferred zone should not lead now, as words that follow its name. Null: it should. */
export function whyUnfitToLead(report: NodeStatus): string | null {
  const { server, raft, notReady, hasHandedOver } = report;
  // Otherwise it could pass leadership on, and two members would do so for ever.
  if (leaderZoneOf(report) !== server.zone)
    return 'has another raft.leader-zone, or runs an older release';
  if (hasHandedOver === true) return 'has just been told to hand over';
  if (notReady !== null) return `is not ready (${notReady})`;
  // All members reach `maxmemory` together.
  const fault = nodeProblems(report).find((one) => isFault(one) && one.code !== 'maxmemory');
  if (fault !== undefined) return `has the problem ${fault.code}`;
  const voters = raft.members.filter(({ voting }) => voting);
  const reached = voters.filter(({ link }) => link === null || link.state === 'connected');
  return 2 * reached.length > voters.length ? null : 'does not reach a majority';
}
