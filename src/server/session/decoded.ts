import { EncodedReply, ErrorReply, type Reply } from '../../resp/reply.ts';
import { ReplyParser } from '../../resp/reply-parser.ts';

export const BAD_REPLY: ErrorReply = new ErrorReply('ERR bad reply from leader');

/** A reply as a value, whether or not it is encoded. */
export function decoded(reply: Reply): Reply {
  if (!(reply instanceof EncodedReply)) return reply;
  // A node has encoded it, within its own limits.
  const parser = new ReplyParser(Number.POSITIVE_INFINITY, Number.POSITIVE_INFINITY);
  const { buffer, byteOffset, length } = reply.bytes;
  parser.push(Buffer.from(buffer, byteOffset, length));
  const parsed = parser.next();
  return parsed.kind === 'reply' ? parsed.reply : BAD_REPLY;
}
