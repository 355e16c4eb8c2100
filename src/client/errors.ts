import { splitAddress } from '../base/address.ts';
import {
  IS_WITNESS_TEXT,
  LOSES_QUORUM_TEXT,
  NOT_LEADER_TEXT,
  ONE_VOTING_CHANGE_TEXT,
  STILL_ANSWERS_TEXT,
  TRANSFERRING_TEXT,
  TRY_AGAIN_TEXT,
  WITNESS_TEXT,
} from '../base/protocol-texts.ts';
import { ErrorReply } from '../resp/reply.ts';
import type { Address } from '../world/world.ts';

/**
 * What an error says about its command.
 * - `redirect`: it has not run, and the error names the node to ask.
 * - `not-run`: it has not run, and this node or another may accept it later.
 * - `unknown`: it may have run, so only an idempotent command may be sent again.
 * - `final`: sending it again would not help.
 */
export type Outcome = 'redirect' | 'not-run' | 'unknown' | 'final';

const OUTCOMES: readonly (readonly [RegExp, Outcome])[] = [
  [/^MOVED /, 'redirect'],
  [/^TIMEOUT /, 'unknown'],
  // An election, a node that starts or joins, or another group at this address.
  [/^(CLUSTERDOWN|NOTLEADER|NOLEADER|LOADING|NOCLUSTER|WRONGGROUP|TRYAGAIN)\b/, 'not-run'],
  [new RegExp(`^ERR (${TRY_AGAIN_TEXT}|${NOT_LEADER_TEXT}|${TRANSFERRING_TEXT})$`), 'not-run'],
  // Writes are refused until a disk has room, or followers are back.
  [/^(MISCONF|NOREPLICAS) /, 'not-run'],
  // A change of members waits for another change, or until a member is seen to be up or down.
  [
    new RegExp(`^ERR (${ONE_VOTING_CHANGE_TEXT}$|.*${STILL_ANSWERS_TEXT}|.* ${LOSES_QUORUM_TEXT})`),
    'not-run',
  ],
];

const FOREIGN = new RegExp(
  `^(NOAUTH|WRONGPASS|NOPERM|DENIED|ERR (AUTH|unknown command|${WITNESS_TEXT}|${IS_WITNESS_TEXT}))`,
);

/** Takes the place of a reply that has not come. Its text is the reason, without an error code. */
export class ConnectionError extends ErrorReply {
  readonly wasSent: boolean;
  readonly isTimeout: boolean;

  constructor(reason: string, wasSent: boolean, isTimeout = false) {
    super(reason);
    this.wasSent = wasSent;
    this.isTimeout = isTimeout;
  }
}

export function outcomeOf(error: ErrorReply): Outcome {
  if (error instanceof ConnectionError) return error.wasSent ? 'unknown' : 'not-run';
  return OUTCOMES.find(([pattern]) => pattern.test(error.text))?.[1] ?? 'final';
}

/** Whether an idempotent command may succeed if it is sent again, perhaps to another node. */
export function isTransient(error: ErrorReply): boolean {
  return outcomeOf(error) !== 'final';
}

/** The same for a step of an import, which does not wait for room on a disk that it has filled. */
export function isTransientInLoad(error: ErrorReply): boolean {
  return isTransient(error) && !error.text.startsWith('MISCONF ');
}

/** The node that a redirect names. */
export function redirectTarget(error: ErrorReply): Address | undefined {
  return outcomeOf(error) === 'redirect' ? splitAddress(error.text.split(' ')[2] ?? '') : undefined;
}

/** Whether a witness, or a server of another cluster, could have answered this whomever the call is for. */
export function mayBeForeign({ text }: ErrorReply): boolean {
  return FOREIGN.test(text);
}

/** Whether a server says this unasked, before it closes a new connection. */
export function turnsAway({ text }: ErrorReply): boolean {
  return /^(DENIED |ERR max number of clients)/.test(text);
}
