/** The slot that MOVED names. A group that is not sharded computes it only for a redirect. */
import type { DataCommand } from '../../commands/command.ts';
import { getKeys } from '../../commands/key-positions.ts';
import type { Args } from '../../resp/args.ts';
import { keySlot } from '../../slots/key-slot.ts';
import type { PendingReply } from '../session/session.ts';

/** The slot is hardly ever needed. If the request is just the key, that is kept in its place. */
export function routeOf(command: DataCommand, args: Args, request: unknown): PendingReply['route'] {
  const isKey = typeof request === 'string' && command.arity === 2 && command.keys !== undefined;
  return isKey ? request : firstKeySlot(command, args);
}

/** The cluster slot that MOVED names for a read. */
export function slotOf({ route, slot }: PendingReply): number {
  if (slot >= 0) return slot;
  return typeof route === 'number' ? route : keySlot(Buffer.from(route, 'latin1'), 0, route.length);
}

/** The cluster slot of the first key; 0 if there is none. */
export function firstKeySlot(command: DataCommand, args: Args): number {
  const spec = command.keys?.[0];
  const first =
    spec !== undefined && 'first' in spec ? spec.first : (getKeys(command, args)[0] ?? args.count);
  return first < args.count ? keySlot(args.buffer, args.start(first), args.end(first)) : 0;
}
