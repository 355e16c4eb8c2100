import { LOG_HANGS } from '../../../../../src/replica/space/verdict.ts';
import type { Trial } from '../trial.ts';

export interface Exemption {
  readonly name: string;
  readonly reason: string;
  /** The failures that it excuses. A missing reply reads `NO-REPLY` and its cause, and a slow one `LATE`. */
  readonly errors: RegExp;
  /** `error` is one of those failures. */
  applies(trial: Trial, error: string): boolean;
}

/** All the ways in which a command that is not served can end. */
export const UNSERVED: RegExp = new RegExp(
  `^(NO-REPLY|LATE|TIMEOUT|TRYAGAIN|CLUSTERDOWN|NOTLEADER|LOADING (?!balsa is importing)|ERR leader transfer|${LOG_HANGS.text.slice(0, 60)})`,
);
/** The server has closed the connection. If more commands were on their way, TCP reports that as a reset. */
export const DISCONNECTED: RegExp = /^NO-REPLY (connection closed|ECONNRESET)/;
/** A write has taken effect, and this stands for its reply. */
export const REPLY_LOST: RegExp =
  /^ERR the command has run, but its reply would need too much memory/;
