import { type Place, SAME_HOST, vacantZones } from './plans.ts';

/** A server leaves the group with one number, and joins that with another. Null: no group. */
export interface Transfer<S> {
  readonly server: S;
  readonly from: number | null;
  readonly to: number | null;
}

export interface Layout<S> {
  readonly groups: readonly (readonly S[])[];
  readonly spares: readonly S[];
}

/** By how many members the hosts and zones exceed what the group can lose. A pair counts on its witness. */
function excess(members: readonly Place[], kinds: readonly ('host' | 'zone')[]): number {
  const tolerated = Math.max(1, Math.floor((members.length - 1) / 2));
  let cost = 0;
  for (const kind of kinds) {
    const places = members.map((member) => member[kind]);
    for (const place of new Set(places)) {
      const count = places.filter((one) => one === place).length;
      cost += Math.max(0, count - tolerated) * (kind === 'host' ? SAME_HOST : 1);
    }
  }
  return cost;
}

function membersAfter<S>(
  members: readonly S[],
  group: number | null,
  change: readonly Transfer<S>[],
): S[] {
  return [
    ...members.filter((member) => !change.some(({ server }) => server === member)),
    ...change.filter(({ to }) => to !== null && to === group).map(({ server }) => server),
  ];
}

/** Whether a group would lose its last member in the preferred zone, or get one that prefers another. */
function spoilsPreference(before: readonly Place[], after: readonly Place[]): boolean {
  const isForeign = ({ leaderZone }: Place): boolean =>
    !before.some((member) => member.leaderZone === leaderZone);
  return after.some(isForeign) || vacantZones(after).length > vacantZones(before).length;
}

/** The ways to take a server out of its group; first those in which the group never has a member less. */
function* changesFor<S>(
  { groups, spares }: Layout<S>,
  server: S,
  from: number,
  canRejoin: (server: S) => boolean,
): Generator<Transfer<S>[]> {
  for (const spare of spares)
    yield [
      { server: spare, from: null, to: from },
      { server, from, to: null },
    ];
  if (!canRejoin(server)) return;
  for (const [to, others] of groups.entries()) {
    if (to === from) continue;
    // The second half of an exchange that was interrupted.
    if (others.length + 2 === groups[from]?.length) yield [{ server, from, to }];
    for (const other of others.filter(canRejoin))
      yield [
        { server, from, to },
        { server: other, from: to, to: from },
      ];
  }
}

/**
 * Two pairs or triples between the halves of an exchange. The first half may have ended all excess, but it
 * has left one group short, and the other survives no more failures for it.
 */
function isLopsided(larger: number, smaller: number): boolean {
  return smaller <= 2 && larger === smaller + 2;
}

/**
 * Changes of members after which fewer of a group share a host or a zone, in the order in which to make them.
 * `canRejoin`: the server goes on empty when it leaves its group. Zones count only if all members have one.
 */
export function planSpread<S extends Place>(
  first: Layout<S>,
  canRejoin: (server: S) => boolean,
): Transfer<S>[] {
  const hasZones = first.groups.flat().every(({ zone }) => zone !== '');
  let layout = { ...first, spares: first.spares.filter(({ zone }) => !hasZones || zone !== '') };
  const all = [...layout.groups.flat(), ...layout.spares];
  const kinds = (['host', 'zone'] as const).filter(
    (kind) => (kind === 'host' || hasZones) && new Set(all.map((one) => one[kind])).size > 1,
  );
  const gainOf = (change: readonly Transfer<S>[]): number => {
    if (
      layout.groups.some((members, i) =>
        spoilsPreference(members, membersAfter(members, i, change)),
      )
    )
      return -1;
    const gains = layout.groups.map((members, i) =>
      change.some(({ from, to }) => from === i || to === i)
        ? excess(members, kinds) - excess(membersAfter(members, i, change), kinds)
        : 0,
    );
    return gains.some((gain) => gain < 0) ? -1 : gains.reduce((sum, gain) => sum + gain, 0);
  };
  const usesSpare = ([transfer]: readonly Transfer<S>[]): number => Number(transfer?.from === null);
  const secondHalves = (): Transfer<S>[][] =>
    layout.groups.flatMap((members, from) =>
      layout.groups.flatMap((others, to) =>
        kinds.length > 0 && isLopsided(members.length, others.length)
          ? members.filter(canRejoin).map((server) => [{ server, from, to }])
          : [],
      ),
    );
  const plan: Transfer<S>[] = [];
  // It ends, because each change lowers the excess, or keeps it and evens out two groups.
  for (;;) {
    const [best] = layout.groups
      .flatMap((members, i) =>
        excess(members, kinds) === 0
          ? []
          : members.flatMap((one) => [...changesFor(layout, one, i, canRejoin)]),
      )
      .map((change) => ({ change, gain: gainOf(change) }))
      .filter(({ gain }) => gain > 0)
      .sort(
        (a, b) =>
          usesSpare(b.change) - usesSpare(a.change) ||
          b.gain - a.gain ||
          a.change.length - b.change.length,
      );
    const change = best?.change ?? secondHalves().find((half) => gainOf(half) >= 0);
    if (change === undefined) return plan;
    const freed = change.filter(({ to }) => to === null).map(({ server }) => server);
    plan.push(...change);
    layout = {
      groups: layout.groups.map((members, i) => membersAfter(members, i, change)),
      spares: [...membersAfter(layout.spares, null, change), ...freed.filter(canRejoin)],
    };
  }
}
