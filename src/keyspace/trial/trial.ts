import type { UnixMs } from '../../base/ids.ts';

/**
 * In a trial, one node runs a write command without a log entry. It ends before anything changes, so a
 * command that completes it has only read (`server/dispatch/SPEC.md`).
 */
export interface Trial {
  /** A key that expires by this time ends the trial, because only an entry may make it count as gone. */
  readonly time: UnixMs;
  /** The log would refuse the entry. So what a command changes only in passing is left out. */
  readonly isLastResort: boolean;
}

class NeedsEntry extends Error {
  override readonly name = 'NeedsEntry';
}

/** Thrown to end a trial. There is only one, since a stack trace costs more than most commands. */
export const NEEDS_ENTRY: Error = new NeedsEntry('the command needs a log entry');
