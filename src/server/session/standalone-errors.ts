import { type EncodedReply, ErrorReply, isError, type Reply } from '../../resp/reply.ts';
import { decoded } from './decoded.ts';

/** The first byte of an encoded error. */
const MINUS = 45;

/** Codes by which a client library would take the server for a cluster. None of these commands has run. */
const OF_CLUSTER = /^(MOVED|ASK|CLUSTERDOWN|NOTLEADER) (.*)$/s;

/**
 * An error as a client of the standalone port gets it. RAFT commands keep theirs: only nodes and tools send
 * them, which must be told where the leader is.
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
