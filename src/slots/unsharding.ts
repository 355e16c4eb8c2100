/** The rules by which the last group of a cluster stops being sharded, and begins again: see SPEC.md. */
import { forgotten } from './directory.ts';
import { ALL_SLOTS, formatRanges, without } from './ranges.ts';
import { firstState, heldBy, type SlotState } from './state.ts';

/** Why this group cannot do without its slot map, with the remedy; null: it can. Moves are not looked at. */
export function whyMapIsNeeded(state: SlotState): string | null {
  const foreign = state.ranges.find(({ group }) => group !== state.self)?.group;
  if (foreign !== undefined) {
    const slots = formatRanges(heldBy(state, foreign));
    return `group ${foreign} holds slots ${slots}. Remove it first: balsa-admin cluster remove`;
  }
  const free = without(ALL_SLOTS, state.ranges);
  if (free.length > 0)
    return `slots ${formatRanges(free)} have no group. Take them first: CLUSTER ADDSLOTSRANGE`;
  const other = state.groups.find(({ id, status }) => id !== state.self && status !== 'forgotten');
  if (other === undefined) return null;
  return other.status === 'active'
    ? `group ${other.id} is still in the cluster. Remove it first: balsa-admin cluster remove`
    : `an empty server has met the cluster. Let it join, or send RAFT.SLOTS FORGET ${other.id}`;
}

/**
 * The map with which a group that is not sharded begins, as `self`. If it was sharded before, the epochs
 * go on from its `former` map, and the groups of that time stay forgotten: one may return with an old map.
 */
export function wholeState(self: string, former: SlotState | undefined): SlotState {
  const first = firstState(self, ALL_SLOTS);
  if (former === undefined) return first;
  const ranges = former.ranges.map((range) => ({ ...range, group: self }));
  // A restored group had its original's id.
  const groups = former.groups.map((group) =>
    group.id === self || group.status === 'forgotten' ? group : forgotten(group),
  );
  return { ...first, ranges, groups, ...(former.placement && { placement: former.placement }) };
}
