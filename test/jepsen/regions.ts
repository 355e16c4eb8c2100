/** The shape of `REGIONS=yes`: the hosts n1, n2, n3, n4 … are in the regions a, b, c, a … */
export const REGIONS = ['a', 'b', 'c'] as const;

const ROUND_TRIPS: Readonly<Record<string, number>> = { ab: 20, ac: 70, bc: 140 };

export function regionOf({ name }: { readonly name: string }): string {
  return REGIONS[(Number(name.slice(1)) - 1) % REGIONS.length];
}

/** In ms. */
export function roundTrip(one: string, other: string): number {
  return ROUND_TRIPS[[one, other].sort().join('')] ?? 0;
}
