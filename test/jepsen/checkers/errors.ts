import type { Operation, Violation } from '../history.ts';

/** A server's errors begin with a code in capitals; the client's own, about connections, do not. */
const FROM_SERVER = /^[A-Z]+ /;
/** What faults can make of a correct command. READONLY and MASTERDOWN come from a demoted Redis. */
const FROM_FAULTS =
  /^(MOVED|TIMEOUT|CLUSTERDOWN|NOTLEADER|NOCLUSTER|LOADING|UNBLOCKED|MISCONF|READONLY|MASTERDOWN) /;
const ABORTED = 'EXECABORT Transaction discarded because of: ';
const MAX_REPORTED = 5;

/** Error replies that no fault explains. To the other checkers, a command that always fails is consistent. */
export function checkErrors(history: readonly Operation[]): readonly Violation[] {
  const first = new Map<string, Operation>();
  for (const operation of history) {
    const error = operation.error?.replace(ABORTED, '') ?? '';
    if (!FROM_SERVER.test(error) || FROM_FAULTS.test(error) || first.has(error)) continue;
    first.set(error, operation);
  }
  return [...first].slice(0, MAX_REPORTED).map(([error, operation]) => ({
    name: 'unexpected error',
    text: `No fault explains this reply: ${error}`,
    operations: [operation],
  }));
}
