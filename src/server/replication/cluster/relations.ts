/** How a consumer's position relates to a source of several groups. */
import {
  type FeedPosition,
  provesHistory,
  type Relation,
  relationOf,
} from '../../../commands/feed/ancestry.ts';
import type { Position } from '../../../commands/feed/position.ts';
import type { Replica } from '../../../replica/replica.ts';
import { feedIds, type Place, parseCursor } from './cursor.ts';

/**
 * How far a consumer has read the feed of a group. With parts that were moved up, that is beyond its
 * offset.
 */
export function extentOf({ id, offset, moved }: Place): FeedPosition {
  return { id, offset: moved.reduce((a, b) => Math.max(a, b), offset) };
}

/**
 * The part of a position that concerns this group; undefined: none does. Without a cursor, it may be any
 * group's.
 */
export function positionIn(
  group: string,
  position: Position | undefined,
): FeedPosition | undefined {
  if (position?.cursor === undefined) return position;
  const place = parseCursor(position.cursor)?.places.find((one) => one.group === group);
  return place && extentOf(place);
}

/** For a consumer that gets the keys of this node's group alone. */
export function relationToGroup(
  replica: Replica,
  position: Position | undefined,
): Relation | undefined {
  const { keyspace, clusterId } = replica;
  if (position?.cursor === undefined) return position && relationOf(keyspace, position);
  const self = (keyspace.slots ?? keyspace.formerSlots)?.state.self ?? clusterId;
  const own = positionIn(self, position);
  return relationToCluster(replica, position, new Map([[self, own && relationOf(keyspace, own)]]));
}

/**
 * `answers`: what each group that serves slots has said of its part of the position. A group that has left in
 * order has lost nothing; the handshake tells of those that were seized.
 */
export function relationToCluster(
  { keyspace }: Replica,
  position: Position | undefined,
  answers: ReadonlyMap<string, Relation | undefined>,
): Relation | undefined {
  if (position === undefined) return undefined;
  const known = (keyspace.slots ?? keyspace.formerSlots)?.state.groups ?? [];
  const left = known.map(({ id }) => id).filter((id) => !answers.has(id));
  if (position.cursor === undefined) {
    // The position is from before the source was sharded, and does not name its group.
    const all = [...answers.values()];
    if (all.includes('behind')) return 'behind';
    return left.length > 0 ? undefined : worst(all);
  }
  const places = parseCursor(position.cursor)?.places ?? [];
  return worst(
    places.map((place) => {
      if (answers.has(place.group)) return answers.get(place.group);
      return left.includes(place.group) ? 'behind' : relationOf(keyspace, extentOf(place));
    }),
  );
}

/** A position, and the group in whose feed it is unless its cursor names those. */
export interface GroupPosition extends Pick<Position, 'id' | 'cursor'> {
  readonly group: string | undefined;
}

/**
 * Returns the relation if the source has sent `file` without one. A group at level 5 recognizes the positions
 * that it has issued, so one that does not has been rolled back, perhaps to an earlier release.
 */
export function impliedRelation(
  position: GroupPosition,
  file: GroupPosition,
): Relation | undefined {
  const groupsOf = ({ cursor, group }: GroupPosition): (string | undefined)[] =>
    parseCursor(cursor ?? '')?.places.map((place) => place.group) ?? [group];
  const asked = groupsOf(file);
  const hasAsked = groupsOf(position).some((group) => group !== undefined && asked.includes(group));
  return hasAsked && feedIds(position).every(provesHistory) ? 'forked' : undefined;
}

/** A loss in any group counts, and `behind` needs the proof of all. */
function worst(relations: readonly (Relation | undefined)[]): Relation | undefined {
  if (relations.includes('forked')) return 'forked';
  if (relations.includes('ahead')) return 'ahead';
  return relations.length === 0 || relations.includes(undefined) ? undefined : 'behind';
}
