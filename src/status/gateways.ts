import type { GatewayList, GatewayStatus } from './types.ts';

/** Further gateways are only counted, because nodes exchange their reports at every scrape. */
export const MAX_LISTED_GATEWAYS = 256;

export function gatewayList(
  known: readonly GatewayStatus[],
  total: number = known.length,
): GatewayList {
  const sorted = known.toSorted(
    (a, b) => b.clients - a.clients || (a.address < b.address ? -1 : 1),
  );
  return { total, items: sorted.slice(0, MAX_LISTED_GATEWAYS) };
}

/** Joins the lists of all groups. No gateway is in two of them. */
export function joinedGateways(lists: readonly GatewayList[]): GatewayList {
  return gatewayList(
    lists.flatMap(({ items }) => items),
    lists.reduce((sum, { total }) => sum + total, 0),
  );
}
