import { Malformed, readPeerJson } from '../../../base/peer-json/read.ts';

/** How far one group's feed is merged. */
export interface Place {
  readonly group: string;
  /** The id of its feed. */
  readonly id: string;
  readonly offset: number;
  /** It serves slot 0 there, so its functions and indexes count. */
  readonly defines: boolean;
  /** The later offsets at which blocks end that were moved up, and are merged already. */
  readonly moved: readonly number[];
}

/** How far a consumer has read the feed. With blocks that were moved up, that is beyond its offset. */
export function extentOf({ offset, moved }: Pick<Place, 'offset' | 'moved'>): number {
  return moved.reduce((a, b) => Math.max(a, b), offset);
}

/** A position in the feed of a whole cluster. Consumers store its text, so later releases must read it. */
export interface Cursor {
  /** A random name, by which the groups recognize the consumer at whichever node it connects. */
  readonly consumer: string;
  readonly time: number;
  readonly places: readonly Place[];
  /** The feed cannot be continued from these places. Release 0.4 says so by leaving them out. */
  readonly hasEnded?: true;
  /** The moves that groups were known to have missed when the copy was made. */
  readonly missedMoves?: readonly number[] | undefined;
}

/** The feed cannot be continued from where its consumer is. */
export class FeedGap extends Error {
  override readonly name = 'FeedGap';
}

export function cursorText(cursor: Cursor): string {
  return Buffer.from(JSON.stringify(cursor), 'latin1').toString('base64url');
}

/** The ids of the feeds that a position is in: one for each group, or that of the only server. */
export function feedIds(position: {
  readonly id: string;
  readonly cursor?: string | undefined;
}): string[] {
  return parseCursor(position.cursor ?? '')?.places.map(({ id }) => id) ?? [position.id];
}

/** Null: it is malformed. */
export function parseCursor(text: string): Cursor | null {
  const cursor = readPeerJson<Cursor>('feedCursor', Buffer.from(text, 'base64url').latin1Slice());
  return cursor instanceof Malformed ? null : cursor;
}
