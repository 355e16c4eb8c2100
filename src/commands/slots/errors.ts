import { ErrorReply } from '../../resp/reply.ts';
import type { SlotView } from '../../slots/slot-view.ts';

export const CROSS_SLOT: ErrorReply = new ErrorReply(
  "CROSSSLOT Keys in request don't hash to the same slot",
);
export const NOT_SERVED: ErrorReply = new ErrorReply('CLUSTERDOWN Hash slot not served');
export const NO_SWAPDB: ErrorReply = new ErrorReply('ERR SWAPDB is not allowed in cluster mode');
export const NON_LOCAL_KEY: ErrorReply = new ErrorReply(
  'ERR Script attempted to access a non local key in a cluster node',
);

export function deniedSortOption(option: 'BY' | 'GET'): ErrorReply {
  return new ErrorReply(
    `ERR ${option} option of SORT denied in Cluster mode when keys formed by the pattern may be in ` +
      'different slots.',
  );
}

/** For a slot that this group does not serve: MOVED to the leader of its group, as far as known. */
export function movedTo(slots: SlotView, slot: number, isSecure: boolean): ErrorReply {
  const [leader] = slots.group(slots.destination(slot) ?? '')?.nodes ?? [];
  if (leader === undefined) return NOT_SERVED;
  return new ErrorReply(
    `MOVED ${slot} ${leader.host}:${(isSecure && leader.tlsPort) || leader.port}`,
  );
}
