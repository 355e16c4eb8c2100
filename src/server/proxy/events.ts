import { FRAME_PROXY_EVENT, type Frame, frameHead } from '../../replica/links/frame.ts';
import { encodeCommand } from '../../resp/command-encoder.ts';
import { decodeCommand } from '../observe/carried.ts';
import type { ClientEvent } from '../session/observation.ts';
import { packNumbers, unpackNumbers } from './protocol.ts';

/**
 * The frame of an event. Its header has the client's id at the follower and two numbers that depend on
 * the kind; its body has the kind and the words, encoded like a command.
 */
export function packEvent(client: number, event: ClientEvent): Buffer {
  let numbers = [0, 0];
  if (event.kind === 'slow') numbers = [event.microseconds, event.index];
  else if (event.kind === 'script-call') numbers = [event.db, 0];
  else if (event.kind === 'proposed') numbers = [event.index, event.term];
  else if (event.isEarly) numbers = [1, 0];
  const body = encodeCommand([event.kind, ...('words' in event ? event.words : [])]);
  const head = frameHead(FRAME_PROXY_EVENT, packNumbers([client, ...numbers]), body.length);
  return Buffer.concat([head, body]);
}

/** Null: it is of a kind that this version does not know. */
export function unpackEvent(frame: Frame): { client: number; event: ClientEvent } | null {
  const [client = 0, first = 0, second = 0] = unpackNumbers(frame.header, 3) ?? [];
  const [kind, ...words] = decodeCommand(frame.body).strings();
  switch (kind) {
    case 'invalidation':
      return { client, event: { kind, words, isEarly: first === 1 } };
    case 'script-call':
      return { client, event: { kind, words, db: first } };
    case 'proposed':
      return { client, event: { kind, index: first, term: second } };
    case 'slow':
      return { client, event: { kind, words, microseconds: first, index: second } };
    default:
      return null;
  }
}
