import type { OwnNode } from '../../../commands/follow/local-following.ts';
import type { Shared } from '../../../server/node/shared.ts';
import { announced } from '../../../server/policy/announcements.ts';
import type { Address } from '../../../world/world.ts';

const LOOPBACK: ReadonlySet<string> = new Set(['localhost', '127.0.0.1', '::1']);

/** Which node of this cluster has this address; null: none, as far as names tell. */
export function memberAt(
  server: Pick<Shared, 'node' | 'settings' | 'address'>,
  { host, port }: Address,
): OwnNode | null {
  const { replica } = server.node;
  if (replica === null) return null;
  const name = host.toLowerCase();
  const isSame = (other: Address): boolean =>
    other.port === port &&
    (other.host.toLowerCase() === name || (LOOPBACK.has(other.host) && LOOPBACK.has(name)));
  const found = replica.raft.configuration.members.find((recorded) => {
    // The log of a copied folder still has the address of the original.
    const member = recorded.id === replica.self ? { ...recorded, ...server.address() } : recorded;
    const secure = { ...member, port: replica.roster.portOf(member, true) };
    return [member, secure, announced(server, member), announced(server, secure)].some(isSame);
  });
  if (found !== undefined) return found.id === replica.leader ? 'leader' : 'other';
  const { groups = [], self } = replica.keyspace.slots?.state ?? {};
  const isElsewhere = groups
    .filter(({ id, status }) => id !== self && status === 'active')
    .flatMap(({ nodes }) => nodes)
    .some((node) => isSame(node) || isSame({ host: node.host, port: node.tlsPort ?? node.port }));
  return isElsewhere ? 'other-group' : null;
}
