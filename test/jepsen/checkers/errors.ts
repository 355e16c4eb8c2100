import type { Disturbance, Operation, Violation } from '../history.ts';
import { AFTERMATH, overlaps } from './disturbances.ts';

/** How the servers of a run may answer. */
export interface Mode {
  /** `unknown`: they are not ours, and neither are their faults. */
  readonly system: 'balsa' | 'redis' | 'unknown';
  /** Every node proxies, and no client has asked to be redirected. */
  readonly isProxied: boolean;
  /** Clients use the standalone ports, where a command that an outage has kept from running gets TRYAGAIN. */
  readonly isStandalone?: boolean;
  /** READONLY clients may use readers, which refuse them when an outage outlasts their bound. */
  readonly hasBoundedReads?: boolean;
}

/** A server's errors begin with a code in capitals; the client's own, about connections, do not. */
const FROM_SERVER = /^([A-Z]+) /;
const ABORTED = 'EXECABORT Transaction discarded because of: ';
const MAX_REPORTED = 5;

/** A client cannot reach a majority, or its node has no dataset yet. */
const OF_OUTAGES = ['TIMEOUT', 'CLUSTERDOWN', 'NOTLEADER', 'LOADING'];
/** READONLY, MASTERDOWN and UNBLOCKED come from a demoted Redis. */
const OF_REDIS = ['LOADING', 'READONLY', 'MASTERDOWN', 'UNBLOCKED'];
const OF_ANY_FAULT = [...OF_OUTAGES, ...OF_REDIS, 'MOVED', 'NOCLUSTER', 'MISCONF'];

/** The error codes that a fault can cause. */
function codesOf(
  fault: string,
  { system, isProxied, isStandalone, hasBoundedReads }: Mode,
): readonly string[] {
  if (system === 'redis') return OF_REDIS;
  const redirects = isProxied ? [] : ['MOVED'];
  const outages = [...OF_OUTAGES, ...redirects, ...(isStandalone ? ['TRYAGAIN'] : [])];
  if (hasBoundedReads) outages.push('MASTERDOWN');
  switch (fault) {
    case 'snapshots':
    case 'clients':
    case 'clock-step':
    case 'clock-drift':
      return [];
    case 'moves':
      return redirects;
    // Without proxying, a deposed leader cannot always learn what became of its last entries.
    case 'transfer':
      return isProxied ? [] : ['MOVED', 'TIMEOUT'];
    case 'members':
    case 'members-wipe':
      return [...outages, 'NOCLUSTER'];
    case 'disk-reserve':
    case 'disk-full':
      return [...outages, 'MISCONF'];
    default:
      return outages;
  }
}

/**
 * Error replies that no fault explains: none that can cause them in this mode was in force at the time, or
 * had just ended. To the other checkers, a command that always fails is consistent.
 */
export function checkErrors(
  history: readonly Operation[],
  faults: readonly Disturbance[],
  mode: Mode,
): readonly Violation[] {
  const isExplained = (code: string, { start, failedAt = start }: Operation): boolean =>
    mode.system === 'unknown'
      ? OF_ANY_FAULT.includes(code)
      : faults.some(
          (one) => overlaps(one, start, failedAt) && codesOf(one.name, mode).includes(code),
        );
  const first = new Map<string, Operation>();
  for (const operation of history) {
    const error = operation.error?.replace(ABORTED, '') ?? '';
    const code = FROM_SERVER.exec(error)?.[1];
    if (code !== undefined && !first.has(error) && !isExplained(code, operation))
      first.set(error, operation);
  }
  return [...first].slice(0, MAX_REPORTED).map(([error, operation]) => ({
    name: 'unexpected error',
    text: `No fault at that time, or in the ${AFTERMATH / 1000} s before, explains this reply: ${error}`,
    operations: [operation],
  }));
}
