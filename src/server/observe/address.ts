import { Connection } from '../session/connection.ts';
import type { Session } from '../session/session.ts';

/** The address of a client; of one that another node relays for, nothing is known. */
export function addressOf({ transport }: Session): string {
  // The stand-in for a client of the HTTP port.
  if ('clientAddress' in transport) return String(transport.clientAddress);
  if (!(transport instanceof Connection)) return '?:0';
  const { host, port } = transport.socket.remote;
  return `${host}:${port}`;
}
