/** How RAFT.SHARDGROUP ADD and REPLACE change a slot map. */
import { ErrorReply } from '../../resp/reply.ts';
import { forgotten } from '../../slots/directory.ts';
import { SLOTS } from '../../slots/key-slot.ts';
import { normalized, type SlotRange, segments, slotsOf, without } from '../../slots/ranges.ts';
import {
  type GroupRecord,
  groupOf,
  type HeldRange,
  heldBy,
  newest,
  type OpenRange,
  type SlotState,
} from '../../slots/state.ts';
import { IMPORTING, MIGRATING, type ShardGroup, STABLE, type TypedRange } from './arguments.ts';

export const INVALID_GROUP: ErrorReply = new ErrorReply(
  'ERR invalid shardgroup configuration. Consult the logs for more info.',
);
const DUPLICATE = new ErrorReply('ERR Invalid ShardGroup Update');
const NOT_EXTERNAL = new ErrorReply(
  'ERR importing and migrating slots need raft.external-sharding yes. Without it, move slots with ' +
    'balsa-admin cluster',
);

const byFirst = (a: SlotRange, b: SlotRange): number => a.first - b.first;

export function typedRanges(state: SlotState, id: string): TypedRange[] {
  const own = (ranges: readonly OpenRange[] = [], type: number): TypedRange[] =>
    ranges.flatMap(({ first, last, group, key }) =>
      group === id ? [{ first, last, type, key }] : [],
    );
  const migrating = own(state.external?.migrating, MIGRATING);
  const stable = without(normalized(heldBy(state, id)), migrating);
  return [
    ...stable.map((range) => ({ ...range, type: STABLE, key: '0' })),
    ...migrating,
    ...own(state.external?.importing, IMPORTING),
  ].sort(byFirst);
}

function listed(state: SlotState): ShardGroup[] {
  const others = state.groups.filter(({ id }) => id !== state.self);
  return [{ id: state.self, nodes: [] }, ...others].map(({ id, nodes }) => ({
    id,
    nodes,
    ranges: typedRanges(state, id),
  }));
}

/** Why these groups cannot be one map; null: they can. */
function clash(groups: readonly ShardGroup[]): string | null {
  const seen = new Uint8Array(SLOTS);
  for (const range of groups.flatMap(({ ranges }) => ranges)) {
    const bit = 1 << range.type;
    for (const slot of slotsOf([range])) {
      const types = seen[slot] as number;
      if ((types & (1 << STABLE)) !== 0) return 'shard group already owns this slot';
      if (types !== 0 && range.type === STABLE) return 'slot marked for resharding';
      if ((types & bit) !== 0)
        return `shard group already ${range.type === IMPORTING ? 'importing' : 'migrating'} this slot`;
      seen[slot] = types | bit;
    }
  }
  return null;
}

/** Why a group does not fit into the map; null: it does. */
export function clashOfAdded(state: SlotState, added: ShardGroup): string | null {
  return clash([...listed(state), added]);
}

function ofType(groups: readonly ShardGroup[], type: number): OpenRange[] {
  return groups
    .flatMap(({ id, ranges }) =>
      ranges
        .filter((one) => one.type === type)
        .map(({ first, last, key }) => ({ first, last, group: id, key })),
    )
    .sort(byFirst);
}

function holdings(groups: readonly ShardGroup[]): HeldRange[] {
  const held = [...ofType(groups, STABLE), ...ofType(groups, MIGRATING)].sort(byFirst);
  return held.map(({ first, last, group }) => ({ first, last, group, epoch: 1 }));
}

/** A record of version 0 gives way to the first that its group sends. */
function withRecords(
  kept: readonly GroupRecord[],
  groups: readonly ShardGroup[],
  self: string,
): GroupRecord[] {
  const added = groups
    .filter(({ id }) => id !== self && !kept.some((known) => known.id === id))
    .map(({ id, nodes }): GroupRecord => ({ id, version: 0, status: 'active', nodes }));
  return [...kept, ...added].sort((a, b) => (a.id < b.id ? -1 : 1));
}

export function addGroup(
  state: SlotState,
  group: ShardGroup,
  isExternal: boolean,
): SlotState | ErrorReply {
  const known = groupOf(state, group.id);
  // The other side was told first, and has passed it on.
  const hasIntroducedItself =
    !isExternal &&
    known?.status === 'active' &&
    known.version > 0 &&
    group.id !== state.self &&
    without(normalized(group.ranges), heldBy(state, group.id)).length === 0;
  if (hasIntroducedItself) return state;
  if (clashOfAdded(state, group) !== null) return INVALID_GROUP;
  if (known !== undefined || group.id === state.self) return DUPLICATE;
  if (isExternal) return replaceGroups(state, [...listed(state), group], true);
  if (group.ranges.some(({ type }) => type !== STABLE)) return NOT_EXTERNAL;
  const ranges = newest(state.ranges, holdings([group]));
  return { ...state, ranges, groups: withRecords(state.groups, [group], state.self) };
}

export function replaceGroups(
  state: SlotState,
  groups: readonly ShardGroup[],
  isExternal: boolean,
): SlotState | ErrorReply {
  const why = clash(groups);
  if (why !== null) return new ErrorReply(`ERR Unable to validate shard groups: ${why}`);
  if (new Set(groups.map(({ id }) => id)).size < groups.length) return DUPLICATE;
  const { self } = state;
  const external = { importing: ofType(groups, IMPORTING), migrating: ofType(groups, MIGRATING) };
  const own = state.groups.filter(({ id }) => id === self);
  const ranges = holdings(groups);
  if (isExternal) return { ...state, ranges, external, groups: withRecords(own, groups, self) };
  if (external.importing.length + external.migrating.length > 0) return NOT_EXTERNAL;
  // What other groups have heard would come back from them.
  const isKnownElsewhere = state.groups.some(({ id, version }) => id !== self && version > 0);
  const fixed = isKnownElsewhere ? state.ranges : heldBy(state, self);
  const taken = segments(fixed, ranges).find(({ a, b }) => a !== undefined && a.group !== b?.group);
  if (taken !== undefined) {
    return new ErrorReply(
      `ERR slot ${taken.first} is held by group ${taken.a?.group}. Move it with balsa-admin cluster, ` +
        'or use raft.external-sharding yes',
    );
  }
  const kept = (isKnownElsewhere ? state.groups : own).map((record) => {
    const stays = record.id === self || groups.some(({ id }) => id === record.id);
    return stays || record.status !== 'active' ? record : forgotten(record);
  });
  return { ...state, ranges: newest(fixed, ranges), groups: withRecords(kept, groups, self) };
}
