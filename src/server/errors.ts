import { AssertionError } from '../base/assert.ts';
import type { Logger } from '../base/logger.ts';
import { OUTAGE_TEXTS, TRANSFERRING_TEXT } from '../base/protocol-texts.ts';
import { Overspent } from '../budget/budget.ts';
import { EncodedReply, ErrorReply } from '../resp/reply.ts';

/** Why a node cannot serve a command now. */
export const NO_CLUSTER: ErrorReply = new ErrorReply(
  'NOCLUSTER No Raft Cluster: RAFT.CLUSTER INIT begins one, RAFT.CLUSTER JOIN host:port joins one. ' +
    'For a single server, restart with --standalone',
);
/**
 * By this text a joining node tells a peer that joins too from one that awaits RAFT.CLUSTER INIT.
 * Nodes of other releases match on it, so it is protocol and must not be reworded.
 */
export const JOINING: ErrorReply = new ErrorReply('NOCLUSTER No Raft Cluster (joining now)');
export const ALREADY_MEMBER: ErrorReply = new ErrorReply('ERR Already cluster member');
export const LOADING: ErrorReply = new ErrorReply('LOADING Raft module is loading data');
export const NO_LEADER: ErrorReply = new ErrorReply('CLUSTERDOWN No raft leader');
export const TRANSFERRING: ErrorReply = new ErrorReply(`ERR ${TRANSFERRING_TEXT}`);
/**
 * For a command that another node relays: it was not run here and never will be, so it may be sent
 * to the current leader. No client sees this reply, which has no bytes.
 */
export const NOT_RUN_HERE: EncodedReply = new EncodedReply(new Uint8Array(0));

export const NOAUTH: ErrorReply = new ErrorReply('NOAUTH Authentication required.');
/** When `maxmemory` is not set, or not reached. */
export const MEMORY_FULL: ErrorReply = new ErrorReply(
  'OOM command not allowed: the memory that this node may use is full.',
);
export const MAX_CLIENTS: ErrorReply = new ErrorReply('ERR max number of clients reached');
export const NOT_COMMITTED: ErrorReply = new ErrorReply(`TIMEOUT ${OUTAGE_TEXTS.notCommitted}`);
export const NOT_SENT: ErrorReply = new ErrorReply('NOTLEADER Failed to proxy command');
export const NO_REPLY_FROM_GROUP: ErrorReply = new ErrorReply(
  `TIMEOUT ${OUTAGE_TEXTS.silentGroup} that serves the slot`,
);

export const READER_NEEDS_LEVEL: ErrorReply = new ErrorReply(
  'ERR a reader needs feature level 4, and the cluster is below it. Upgrade all nodes, and check ' +
    'raft.max-feature-level',
);
export const READER_CANNOT_LEAD: ErrorReply = new ErrorReply(
  'ERR this node is a reader, and cannot lead. Send the command to a voter',
);

/** Returns the reply to a command that has thrown. A failed assertion is thrown again, and stops the node. */
export function replyToBug(logger: Logger, command: string, error: unknown): ErrorReply {
  if (error instanceof Overspent) return error.reply;
  if (error instanceof MissingFeature) return new ErrorReply(error.message);
  if (error instanceof AssertionError) throw error;
  logger.bug(`the command ${command}`, error);
  return new ErrorReply('ERR internal error, see the log of this node');
}

class MissingFeature extends Error {}

/** Ends a local command that needs a feature which this server was constructed without. */
export function missing(feature: string): never {
  throw new MissingFeature(`ERR this server runs without ${feature}`);
}
