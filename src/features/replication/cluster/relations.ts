/** How a consumer's position relates to a source of several groups. */
import {
  type FeedPosition,
  provesHistory,
  type Relation,
  relationOf,
} from '../../../commands/feed/ancestry.ts';
import type { Position } from '../../../commands/feed/position.ts';
import type { Keyspace } from '../../../keyspace/keyspace.ts';
import type { Replica } from '../../../replica/replica.ts';
import { extentOf, feedIds, parseCursor } from './cursor.ts';

const BEST_FIRST: readonly Relation[] = ['behind', 'ahead', 'forked'];

/** The part of a position that is in one group's feed. Without a cursor, it may be any group's. */
interface Part extends FeedPosition {
  readonly group?: string;
}

export function partsOf(position: Position | undefined): Part[] {
  if (position?.cursor === undefined) return position === undefined ? [] : [position];
  const places = parseCursor(position.cursor)?.places ?? [];
  return places.map((place) => ({ group: place.group, id: place.id, offset: extentOf(place) }));
}

/** What one group says of each part of a position; null: the part's id proves nothing. */
export type Relations = readonly (Relation | null)[];

export function relationsTo(keyspace: Keyspace, parts: readonly FeedPosition[]): Relations {
  return parts.map((part) => relationOf(keyspace, part) ?? null);
}

/** For a consumer that gets the keys of this node's group alone. */
export function relationToGroup(
  { keyspace }: Replica,
  position: Position | undefined,
): Relation | undefined {
  return worst(partsOf(position).map((part) => relationOf(keyspace, part)));
}

/**
 * `answers`: those of the groups that serve slots. Each decides on its own part. Any other part is known only
 * to the group that has taken the last slots of its feed, so the best answer counts for it.
 * A move that was missed after the copy was made is a loss, whichever feed the copy has its keys from.
 */
export function relationToCluster(
  position: Position | undefined,
  answers: ReadonlyMap<string, Relations | undefined>,
  missedMoves: readonly number[],
): Relation | undefined {
  const relation = worst(
    partsOf(position).map(({ group = '' }, i) => {
      const judges = answers.has(group) ? [answers.get(group)] : [...answers.values()];
      return BEST_FIRST.find((best) => judges.some((one) => one?.[i] === best));
    }),
  );
  const known = parseCursor(position?.cursor ?? '')?.missedMoves ?? [];
  const hasLostKeys = missedMoves.some((time) => !known.includes(time));
  return relation === 'behind' && hasLostKeys ? 'forked' : relation;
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
