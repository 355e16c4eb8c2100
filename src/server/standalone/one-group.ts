import type { LocalCommand } from '../../commands/command.ts';
import { sharesMainPort } from '../../config/address.ts';
import { ErrorReply } from '../../resp/reply.ts';
import type { Shared } from '../node/shared.ts';

const OF_ONE_GROUP: ReadonlySet<string> = new Set(['replicaof', 'slaveof', 'sync', 'psync']);

/** Why a command would pass one group of a sharded cluster off as the whole server; null: it would not. */
export function oneGroupRefusal(
  { node, settings }: Shared,
  { name }: LocalCommand,
): ErrorReply | null {
  if (!OF_ONE_GROUP.has(name) || node.replica?.keyspace.slots?.servesAll !== false) return null;
  // A group's replicas cannot send CLIENT CAPA, and may have no other port.
  if (name === 'psync' && sharesMainPort(settings)) return null;
  return new ErrorReply(
    `ERR ${name.toUpperCase()} covers one group, and this cluster has several. Send it to each group's main ` +
      'port, or use balsa-admin export or import',
  );
}
