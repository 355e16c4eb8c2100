/**
 * Words in errors that are protocol. Nodes and tools of other releases match on them, so they must not be
 * reworded. These stand here because the side that matches may not import the side that makes the error.
 * The others stand beside their errors, and `test/base/protocol-texts.test.ts` pins them all.
 *
 * Some become part of a regular expression, so none may contain a character that is special there.
 */

// `client/errors.ts` takes an error with one of these as a command that has not run and may be repeated.
export const TRY_AGAIN_TEXT = 'try again';
export const NOT_LEADER_TEXT = 'not leader';
export const TRANSFERRING_TEXT = 'leader transfer is in progress';
export const ONE_VOTING_CHANGE_TEXT = 'one voting change only';
export const STILL_ANSWERS_TEXT = ', and it answers: ';
export const LOSES_QUORUM_TEXT = 'would lose the quorum';

// `client/errors.ts` takes an error that begins with one of these as the answer of a witness.
export const WITNESS_TEXT = 'a witness';
export const IS_WITNESS_TEXT = 'this node is a witness';

/** When a refused JOIN ends with this, `balsa-admin` asks the node for the reason. */
export const CHECK_LOG_TEXT = 'check log';

// `balsa-admin` does not start the backup of a cluster over after an error with one of these.
export const NO_BACKUP_TEXT = 'cannot make a backup';
export const UNWRITABLE_TEXT = 'cannot be written';

/**
 * How the server's own TRYAGAIN and TIMEOUT errors begin, after the code. The standalone port tells them
 * by these words from an error that a script returns, also when another node has sent them.
 */
export const OUTAGE_TEXTS = {
  slotLocked: 'a slot is locked',
  slotMoving: 'a slot of the command',
  slotsChanged: 'slots began to move',
  nowSharded: 'the cluster has become',
  aborted: 'the groups of the command',
  unapplied: 'the transaction has committed',
  notCommitted: 'not committed yet',
  noQuorum: 'no quorum for read',
  silentLeader: 'no reply from leader',
  silentGroup: 'no reply from the group',
} as const;

/** One more such beginning, which names a group. */
export function groupUnavailableText(group: string): string {
  return `Group ${group} does not answer`;
}
