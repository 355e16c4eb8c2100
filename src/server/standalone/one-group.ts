import { FOURTH_LEVEL } from '../../base/feature-level.ts';
import type { LocalCommand } from '../../commands/command.ts';
import { wishesOf } from '../../commands/feed/psync.ts';
import type { LocalSession } from '../../commands/local.ts';
import { sharesMainPort } from '../../config/address.ts';
import { ErrorReply } from '../../resp/reply.ts';
import type { Shared } from '../node/shared.ts';

const OF_ONE_GROUP: ReadonlySet<string> = new Set(['replicaof', 'slaveof', 'sync', 'psync']);

/** Why a command would pass one group of a sharded cluster off as the whole server; null: it would not. */
export function oneGroupRefusal(
  { node, settings }: Pick<Shared, 'node' | 'settings'>,
  { name }: LocalCommand,
  session: LocalSession,
): ErrorReply | null {
  if (!OF_ONE_GROUP.has(name) || node.replica?.keyspace.slots?.servesAll !== false) return null;
  const { level, slots } = node.replica.keyspace;
  const coversAll = name.endsWith('sync')
    ? name === 'psync' && wishesOf(session).coverage?.scope === 'cluster'
    : level >= FOURTH_LEVEL && slots.state.external === undefined;
  if (coversAll) return null;
  // A group's replicas cannot send CLIENT CAPA, and may have no other port.
  if (name === 'psync' && sharesMainPort(settings)) return null;
  return new ErrorReply(
    `ERR ${name.toUpperCase()} covers one group, and this cluster has several. Send it to each group's main ` +
      'port, or use balsa-admin export or import',
  );
}
