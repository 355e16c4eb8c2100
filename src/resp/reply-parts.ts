import type { Reply } from './reply.ts';

/** A string of a reply, which is a buffer if it is long. */
export function textIn(reply: Reply | undefined): string {
  if (reply instanceof Uint8Array)
    return Buffer.from(reply.buffer, reply.byteOffset, reply.length).latin1Slice();
  return typeof reply === 'string' ? reply : '';
}

export function listIn(reply: Reply | undefined): readonly Reply[] {
  return Array.isArray(reply) ? reply : [];
}
