import {
  groupUnavailableText,
  OUTAGE_TEXTS,
  TRANSFERRING_TEXT,
} from '../../base/protocol-texts.ts';
import { EncodedReply, ErrorReply, isError, type Reply } from '../../resp/reply.ts';
import { decoded } from './decoded.ts';

/** The first byte of an encoded error. */
const MINUS = 45;

/** Codes by which a client library would take the server for a cluster. None of these commands has run. */
const OF_CLUSTER = /^(MOVED|ASK|CLUSTERDOWN|NOTLEADER) (.*)$/s;

/**
 * The errors that only a cluster gives, and that tell of an outage or a change under way. ASK and a bare
 * TRYAGAIN are none of them: an entry gets those when it is applied, so the commands behind it run anyway.
 */
const OF_OUTAGE = new RegExp(
  `^((MOVED|CLUSTERDOWN|NOTLEADER|NOCLUSTER|TIMEOUT)( |$)|TRYAGAIN |ERR ${TRANSFERRING_TEXT})`,
);
const SERVER_TEXTS = [...Object.values(OUTAGE_TEXTS), groupUnavailableText('\\S+')];
/** A script may return errors of its own with these two codes, so there only the server's texts count. */
const OF_SCRIPT = new RegExp(`^(TRYAGAIN|TIMEOUT)(?! (${SERVER_TEXTS.join('|')}))`);

/** The local commands of operators and their tools, which need to be told what is wrong. */
const OF_OPERATORS = /^(raft|failover|migrate|replicaof|slaveof)\b/;

/** Returns the reply as an error if it tells of an outage. `mayBeOwn`: a script may have made it. */
export function outageIn(reply: Reply, mayBeOwn: boolean): ErrorReply | null {
  const error = reply instanceof EncodedReply && reply.bytes[0] === MINUS ? decoded(reply) : reply;
  if (!isError(error) || !OF_OUTAGE.test(error.text)) return null;
  return mayBeOwn && OF_SCRIPT.test(error.text) ? null : error;
}

export function isOfOperator(command: string): boolean {
  return OF_OPERATORS.test(command);
}

/**
 * An error as a client of the standalone port gets it, if it is told of outages. RAFT commands keep theirs:
 * only nodes and tools send them, which must be told where the leader is.
 */
export function standaloneError(error: ErrorReply, command: string): ErrorReply {
  const [, code, rest = ''] = OF_CLUSTER.exec(error.text) ?? [];
  if (code === undefined || command.startsWith('raft.')) return error;
  if (code !== 'MOVED' && code !== 'ASK') return new ErrorReply(`TRYAGAIN ${rest}`);
  const node = rest.slice(rest.indexOf(' ') + 1);
  return new ErrorReply(`TRYAGAIN this node cannot proxy the command. Send it to ${node}`);
}

/** The same for a reply from another node, which may be an error. */
export function standaloneReply(reply: EncodedReply, command: string): Reply {
  const error = reply.bytes[0] === MINUS ? decoded(reply) : null;
  const shown = isError(error) ? standaloneError(error, command) : error;
  return shown === error ? reply : shown;
}
