/** The kinds of problems. Alert rules and scripts rely on the codes: never change one. */

/**
 * - `outage`: some writes fail or wait now.
 * - `danger`: a node cannot do its part, or data is at risk.
 * - `degraded`: a vote or a link is missing, and the group works on.
 * - `read-only`: writes are refused because the operator wants that.
 * - `advice`: all works, and something deserves a look.
 */
type Impact = 'outage' | 'danger' | 'degraded' | 'read-only' | 'advice';

const IMPACTS = {
  'no-cluster': 'outage',
  'no-majority': 'outage',
  'no-leader': 'outage',
  'group-unreachable': 'outage',
  'group-unlinked': 'outage',
  'slots-unassigned': 'outage',
  'move-stuck': 'outage',
  quarantined: 'outage',
  'copied-files': 'outage',
  'users-missing': 'outage',
  importing: 'outage',
  'source-halted': 'outage',
  maxmemory: 'outage',
  'memory-full': 'outage',
  misconf: 'outage',
  'min-replicas': 'outage',
  'client-pause': 'outage',
  maxclients: 'outage',
  'scripts-refused': 'outage',
  'disk-full': 'danger',
  'disk-hangs': 'danger',
  'disk-reserve': 'danger',
  'log-full': 'danger',
  'checksum-disputed': 'danger',
  'repair-stalled': 'danger',
  'history-forked': 'danger',
  'slots-disputed': 'danger',
  'slots-locked': 'danger',
  'second-cluster': 'danger',
  'two-claimants': 'danger',
  'certificate-expired': 'danger',
  'node-down': 'degraded',
  'node-slow': 'degraded',
  'link-down': 'degraded',
  'no-witness': 'degraded',
  'join-failed': 'degraded',
  'copy-behind': 'degraded',
  following: 'read-only',
  'node-loading': 'advice',
  'node-silent': 'advice',
  'node-stopping': 'advice',
  'catching-up': 'advice',
  diverged: 'advice',
  repairing: 'advice',
  'one-data-member': 'advice',
  'failure-domain': 'advice',
  'reader-impaired': 'advice',
  'leader-away': 'advice',
  'rule-away': 'advice',
  'settings-differ': 'advice',
  'unsafe-founding': 'advice',
  'not-durable': 'advice',
  'disk-filling': 'advice',
  'memory-high': 'advice',
  'writes-slowed': 'advice',
  'snapshot-failed': 'advice',
  'clock-skew': 'advice',
  'certificate-expiring': 'advice',
} as const;

export type ProblemCode = keyof typeof IMPACTS;

export const PROBLEM_CODES: readonly ProblemCode[] = Object.keys(IMPACTS) as ProblemCode[];

export interface Problem {
  readonly code: ProblemCode;
  /** `critical`: commands fail, or data is at risk now. */
  readonly level: 'warning' | 'critical';
  readonly text: string;
}

/** A node of a later release may report a code that this one lacks. */
const impactOf = (code: ProblemCode): Impact => IMPACTS[code] ?? 'danger';

export function levelOf(code: ProblemCode): Problem['level'] {
  return ['outage', 'danger'].includes(impactOf(code)) ? 'critical' : 'warning';
}

export function problem(code: ProblemCode, text: string): Problem {
  return { code, level: levelOf(code), text };
}

/** Something is broken, so `balsa-admin cluster status` fails. */
export function isFault({ code }: Problem): boolean {
  return !['advice', 'read-only'].includes(impactOf(code));
}

export function stopsWrites({ code }: Problem): boolean {
  return ['outage', 'read-only'].includes(impactOf(code));
}

/** Longer lists are cut in a problem's text. */
const MAX_LISTED = 4;

export function listText(items: readonly string[]): string {
  const more = items.length - MAX_LISTED;
  return `${items.slice(0, MAX_LISTED).join(', ')}${more > 0 ? ` and ${more} more` : ''}`;
}

/** Enough of a group's id to tell it from others. */
export const shortId = (id: string): string => id.slice(0, 8);
