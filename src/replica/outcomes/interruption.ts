import { EncodedReply, type Reply, SimpleString } from '../../resp/reply.ts';

/**
 * The outcome of a blocked command whose wait was ended by a change of leader or a lost link. It has
 * taken nothing, and its node may send it again. No client sees this: blocking commands have no simple
 * string among their replies.
 */
const MARK = 'INTERRUPTED';
const PLUS = 43;
const LINE_END_BYTES = 2;

/** `position`: the last arguments with which the command goes on where it was. */
export function interruption(position: readonly string[] = []): SimpleString {
  return new SimpleString([MARK, ...position].join(' '));
}

/** The position of an interruption; null for any other reply of a blocking command. */
export function interruptedAt(reply: Reply): readonly string[] | null {
  let text = reply instanceof SimpleString ? reply.text : '';
  if (reply instanceof EncodedReply && reply.bytes[0] === PLUS) {
    text = Buffer.from(reply.bytes).latin1Slice(1, reply.bytes.length - LINE_END_BYTES);
  }
  const [mark, ...position] = text.split(' ');
  return mark === MARK ? position : null;
}
