import { writeSync } from 'node:fs';
import type * as net from 'node:net';

export const NO_DESCRIPTOR = -1;

/**
 * The file descriptor of a connected socket, valid until that is destroyed. Node.js does not
 * document it, and has none on Windows.
 */
export function descriptorOf(raw: net.Socket | net.Server): number {
  const descriptor = (raw as { readonly _handle?: { readonly fd?: unknown } | null })._handle?.fd;
  return typeof descriptor === 'number' && descriptor >= 0 ? descriptor : NO_DESCRIPTOR;
}

/**
 * Writes past Node's stream, which makes several objects and a callback for each write. Never
 * blocks. Returns how many bytes the system took: the rest must go through the stream, which waits
 * for room or reports that the connection is broken.
 */
export function writeDirectly(descriptor: number, bytes: Uint8Array, length: number): number {
  try {
    return writeSync(descriptor, bytes, 0, length);
  } catch {
    return 0;
  }
}
