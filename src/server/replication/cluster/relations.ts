/** How a consumer's position relates to a source of several groups. */
import {
  type FeedPosition,
  hasMissedMove,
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

/** The part of a position that is in one group's feed. Without a cursor, it may be any group's. */
interface Part extends FeedPosition {
  readonly group?: string;
}

export function partsOf(position: Position | undefined): Part[] {
  if (position?.cursor === undefined) return position === undefined ? [] : [position];
  const places = parseCursor(position.cursor)?.places ?? [];
  return places.map((place) => ({ group: place.group, ...extentOf(place) }));
}

/** What one group says of a position. */
export interface Judgement {
  /** Of each part; null: its id proves nothing. */
  readonly relations: readonly (Relation | null)[];
  /** The group has lost the keys of a move since, which the position may stand for in another's feed. */
  readonly lacksKeys: boolean;
}

export function judge(keyspace: Keyspace, parts: readonly FeedPosition[]): Judgement {
  const relations = parts.map((part) => relationOf(keyspace, part) ?? null);
  return { relations, lacksKeys: hasMissedMove(keyspace) && !relations.includes('behind') };
}

/** For a consumer that gets the keys of this node's group alone. */
export function relationToGroup(
  { keyspace }: Replica,
  position: Position | undefined,
): Relation | undefined {
  const parts = partsOf(position);
  return relationToCluster(parts, new Map([['', judge(keyspace, parts)]]));
}

/**
 * `answers`: those of the groups that serve slots. Each decides on its own part. Any other part is known only
 * to the group that has taken the last slots of its feed, so the best answer counts for it.
 */
export function relationToCluster(
  parts: readonly Part[],
  answers: ReadonlyMap<string, Judgement | undefined>,
): Relation | undefined {
  const all = [...answers.values()];
  const relation = worst(
    parts.map(({ group = '' }, i) => {
      const judges = answers.has(group) ? [answers.get(group)] : all;
      return BEST_FIRST.find((best) => judges.some((one) => one?.relations[i] === best));
    }),
  );
  return relation === 'behind' && all.some((one) => one?.lacksKeys) ? 'forked' : relation;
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
