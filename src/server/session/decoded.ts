import { EncodedReply, ErrorReply, type Reply } from '../../resp/reply.ts';
import { ReplyParser } from '../../resp/reply-parser.ts';

export const BAD_REPLY: ErrorReply = new ErrorReply('ERR bad reply from leader');

/** A reply as a value, whether or not it is encoded. */
export function decoded(reply: Reply): Reply {
  if (!(reply instanceof EncodedReply)) return reply;
  const { bytes } = reply;
  const parsed = ReplyParser.parse(Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes));
  return parsed.kind === 'reply' ? parsed.reply : BAD_REPLY;
}
