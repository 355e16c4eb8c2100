import type { Checker } from '../history.ts';

/** A lease is two keys with one deadline, and a list. Results are null if the operation has had none. */
export type LeaseAction = { readonly lease: number } & (
  | { readonly kind: 'grant' | 'read'; readonly deadlines: readonly number[] | null }
  /** Its holder has appended to the list under WATCH, or a client that has found the lease expired. */
  | { readonly kind: 'use' | 'reap'; readonly position: number | null }
);

/** The keys of a lease expire together, and its holder never writes after someone has seen it expire. */
export const checkLeases: Checker<LeaseAction> = (history) => {
  const firstReaps = new Map();
  for (const operation of history) {
    const { kind, lease, position } = operation.action;
    if (kind !== 'reap' || position === null) continue;
    if (!(firstReaps.get(lease)?.action.position < position)) firstReaps.set(lease, operation);
  }
  return history.flatMap((operation) => {
    const { kind, lease, deadlines, position } = operation.action;
    if (deadlines && deadlines[0] !== deadlines[1]) {
      const text = `The keys of lease ${lease} have the deadlines ${deadlines.join(' and ')}.`;
      return [{ name: 'two times in one transaction', text, operations: [operation] }];
    }
    const reap = firstReaps.get(lease);
    if (kind !== 'use' || !(reap?.action.position < position)) return [];
    const text = `The holder of lease ${lease} has written after a client that had found it expired.`;
    return [{ name: 'write under an expired lease', text, operations: [reap, operation] }];
  });
};
