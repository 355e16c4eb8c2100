import type { ConnectionSetup } from '../../client/connection.ts';
import { peerCredentials } from '../../config/address.ts';
import { encryptsLinks } from '../../replica/links/peer-link.ts';
import type { Shared } from './shared.ts';

export type PeerHost = Pick<Shared, 'world' | 'settings' | 'touch'>;

/** How this node connects to other nodes as their client. */
export function peerSetup(host: PeerHost, timeout: number): ConnectionSetup {
  const { world, settings } = host;
  const { user, password } = peerCredentials(settings);
  const login = password === '' ? [] : [user, password];
  return { world, tls: encryptsLinks(settings), login, timeout, wake: () => host.touch() };
}
