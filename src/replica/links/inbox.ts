import type { NodeId, Term } from '../../base/ids.ts';
import type { Message } from '../../raft/message.ts';
import type { LogStore } from '../log-store.ts';
import { receiveEntries } from '../received.ts';
import type { Frame } from './frame.ts';
import { buildMessage, decodeHead, previousChainOf } from './message-codec.ts';

/** More elections than any node can miss. Without a limit, one bad message could use up all terms. */
const MAX_TERM_JUMP = 2 ** 32;

export type Received =
  | { readonly kind: 'message'; readonly message: Message }
  | { readonly kind: 'nonsense'; readonly why: string };

/**
 * The message in a frame from `from` to `self`, whose term is `term`. Checks everything, down to
 * the last byte of its entries.
 */
export function readMessage(
  store: LogStore,
  frame: Frame,
  at: { readonly from: NodeId; readonly self: NodeId; readonly term: Term },
): Received {
  const { from, self } = at;
  const head = decodeHead(frame.header);
  const message = head === null ? null : buildMessage(head, null);
  if (head === null || message?.from !== from || message.to !== self) {
    return { kind: 'nonsense', why: `invalid message from node ${from}` };
  }
  if (message.term > at.term + MAX_TERM_JUMP) {
    return { kind: 'nonsense', why: `node ${from} sent an impossible term` };
  }
  if (message.kind !== 'append') {
    // No other node has more of this node's log than it has itself.
    const acknowledges = message.kind === 'append-response' && message.success;
    if (acknowledges && message.term === at.term && message.match > store.last) {
      return { kind: 'nonsense', why: `node ${from} acknowledged entries that were never sent` };
    }
    return { kind: 'message', message };
  }
  const { first, last } = message;
  if (first !== message.previousIndex + 1) {
    return { kind: 'nonsense', why: `entries from node ${from} do not match the previous entry` };
  }
  const batch = receiveEntries(frame.body, first, last, previousChainOf(head));
  if (batch === null) return { kind: 'nonsense', why: `entries from node ${from} are damaged` };
  return { kind: 'message', message: buildMessage(head, batch) };
}
