import { EncodedReply, ErrorReply, type Reply } from '../../resp/reply.ts';
import { ReplyParser } from '../../resp/reply-parser.ts';

export const BAD_REPLY: ErrorReply = new ErrorReply('ERR bad reply from leader');

/** A reply as a value, whether or not it is encoded. */
export function decoded(reply: Reply): Reply {
  if (!(reply instanceof EncodedReply)) return reply;
  const parser = new ReplyParser();
  parser.push(Buffer.from(reply.bytes));
  const parsed = parser.next();
  return parsed.kind === 'reply' ? parsed.reply : BAD_REPLY;
}
