import { addressText } from '../../../base/address.ts';
import type { NodeId } from '../../../base/ids.ts';
import type { HostPort } from '../../../commands/local.ts';
import type { PeerLink } from '../../../replica/links/peer-link.ts';
import type { Replica } from '../../../replica/replica.ts';

/**
 * Dials each unreachable member once at each address where it may be now. The handshake does the
 * rest: only that member accepts it, learns this node's address from it, and dials back with its own.
 */
export function searchMembers(
  { peers }: Replica,
  candidates: (id: NodeId) => readonly HostPort[],
): void {
  const links = [...peers.all()];
  const taken = links
    .filter(({ connected }) => connected)
    .map(({ address }) => addressText(address));
  for (const { id, address: known, connected } of links) {
    if (connected) continue;
    for (const address of candidates(id)) {
      if (addressText(address) === addressText(known) || taken.includes(addressText(address)))
        continue;
      const close = (): void => link.close();
      const ignore = (): void => {};
      const link: PeerLink = peers.open({ ...address, id }, 'consensus', {
        up: close,
        // A link logs its first failure.
        log: close,
        refusedAsRemoved: () => peers.events.refusedAsRemoved(link),
        down: ignore,
        frame: ignore,
        refused: ignore,
      });
    }
  }
}
