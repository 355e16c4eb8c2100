import type { Exit, ServerError } from './api.ts';

export class Failure extends Error implements ServerError {
  override readonly name = 'BalsaError';
  readonly code: string;

  constructor(code: string, message: string, options?: ErrorOptions) {
    super(message, options);
    this.code = code;
  }
}

const FREE_SPACE = 'Free some disk space, or set dir to another disk';
const MORE_FILES = 'Raise the limit of open files (ulimit -n)';
const MORE_RIGHTS = 'Choose a path or port that this user may use';

/** What a caller can do about the system's errors, whose own messages name only the cause. */
const REMEDIES: Readonly<Record<string, string>> = {
  EACCES: MORE_RIGHTS,
  EADDRINUSE: 'Stop the program that uses this port, or leave the option out to get a free one',
  EADDRNOTAVAIL: 'Set bind to an address of this machine',
  EAGAIN: 'Raise the limit of processes (ulimit -u), or start fewer nodes',
  EDQUOT: FREE_SPACE,
  EISDIR: 'Name a file, not a directory',
  EMFILE: MORE_FILES,
  ENFILE: MORE_FILES,
  ENOENT: 'Correct the path, or create what is missing',
  ENOMEM: 'Free some memory, or start fewer nodes',
  ENOSPC: FREE_SPACE,
  ENOTDIR: 'Name a directory, not a file',
  EPERM: MORE_RIGHTS,
  EROFS: 'Choose a path on a writable disk',
};

/** A failure whose message ends with the usual remedy for its code, if there is one. */
export function withRemedy(code: string, cause: string, options?: ErrorOptions): Failure {
  const remedy = REMEDIES[code];
  return new Failure(code, remedy === undefined ? cause : `${cause}. ${remedy}`, options);
}

/** For a process that has ended without reporting why. `said` is its last output. */
export function unexplainedExit(who: string, { code, signal }: Exit, said: string): Failure {
  const remedy =
    signal === 'SIGKILL'
      ? 'Unless a program has killed it, the system is out of memory: free some, or start fewer nodes'
      : "Pass a log function to start() to see the server's log";
  const lines = [`${who} exited with ${code ?? signal}. ${remedy}`, said];
  return new Failure('EXITED', lines.join('\n').trimEnd());
}
