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
import { feedIds, type Place, parseCursor } from './cursor.ts';

const BEST_FIRST: readonly Relation[] = ['behind', 'ahead', 'forked'];

/**
 * How far a consumer has read the feed of a group. With parts that were moved up, that is beyond its
 * offset.
 */
export function extentOf({ id, offset, moved }: Place): FeedPosition {
  return { id, offset: moved.reduce((a, b) => Math.max(a, b), offset) };
}

/** The parts of a position: one in each group's feed, or only one if it has no cursor. */
export function partsOf(position: Position | undefined): FeedPosition[] {
  if (position?.cursor === undefined) return position === undefined ? [] : [position];
  return parseCursor(position.cursor)?.places.map(extentOf) ?? [];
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
  return relationToCluster([relationsTo(keyspace, partsOf(position))]);
}

/**
 * `answers`: those of all groups that serve slots. A part is known only to its own group, or to the one that
 * has taken that group's last slots, so the best answer counts for it.
 */
export function relationToCluster(answers: readonly Relations[]): Relation | undefined {
  const length = Math.max(0, ...answers.map((one) => one.length));
  const best = (part: number): Relation | undefined =>
    BEST_FIRST.find((relation) => answers.some((one) => one[part] === relation));
  return worst(Array.from({ length }, (_, part) => best(part)));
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
