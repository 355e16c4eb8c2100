import { Malformed, readPeerJson, type SchemaName } from '../../base/peer-json/read.ts';
import { ErrorReply } from '../../resp/reply.ts';
import type { Piece } from '../../slots/hand-over.ts';
import { isOrdered, type SlotRange } from '../../slots/ranges.ts';
import type { News } from '../../slots/state.ts';

/** Slots that a group is about to take without a move. */
export interface Claim {
  readonly group: string;
  readonly slots: readonly SlotRange[];
}

/** How far a process has got that is the only member of its group. */
export interface Progress {
  readonly name: string;
  readonly runId: string;
  readonly commit: number;
}

/** What a group has committed. */
export interface CommittedLog {
  /** Its Raft cluster. A restored or recovered group has a new one. */
  readonly cluster: string;
  /** The numbers of a `History`. */
  readonly history: readonly number[];
}

/** What a leader adds about itself when it answers with its slot map. */
export interface LeaderReport {
  /** If the group lost its files and nobody called it, it would take slots anew. */
  readonly wouldClaim?: boolean;
  readonly progress?: Progress | undefined;
  readonly committed?: CommittedLog | undefined;
}

/** Lets another group find out whether it has the same `raft.cluster-password` and `requirepass`. */
export interface PasswordProofs {
  readonly group: string;
  readonly ofNodes: string;
  readonly ofClients: string;
}

export interface NewsMessage extends News, LeaderReport {
  /** Only in a request. */
  readonly passwords?: PasswordProofs;
  /** Only in MEET: the backup set whose other groups the sender awaits. */
  readonly backupSet?: string | undefined;
  /** 0.2 ignores it. */
  readonly claim?: Claim;
}

/** What the target must have before the source releases anything. */
export interface Needs {
  /** Memory for all that is still to come. */
  readonly bytes: number;
  readonly databases: number;
}

export interface PieceMessage {
  readonly piece: Piece;
  /** Null: the slots are released, so the piece must be accepted. */
  readonly needs: Needs | null;
  /** What was added to its times, so that they are by the target's clock. 0.2 adds and says nothing. */
  readonly shift?: number;
  /** With `enable-advance-time`: the sum of the advances that the source has applied. */
  readonly timeOffset?: number;
  /** The source has a feed, whose consumers may need the target's too. */
  readonly hasFeed?: boolean;
  /** The message is a question. Its piece is one that 0.2, which ignores this field, cannot store. */
  readonly asks?: 'time' | 'decline';
}

export function reader<T>(
  what: string,
  schema: SchemaName,
  rangesOf: (value: T) => readonly (readonly SlotRange[])[] = () => [],
): (text: string) => T | ErrorReply {
  return (text) => {
    const value = readPeerJson<T>(schema, text);
    if (value instanceof Malformed) return new ErrorReply(`ERR ${value.describe(what)}`);
    const isSorted = rangesOf(value).every(isOrdered);
    return isSorted ? value : new ErrorReply(`ERR ${what} has unsorted or overlapping slots`);
  };
}

export const readNews: (text: string) => NewsMessage | ErrorReply = reader<NewsMessage>(
  'the slot map',
  'news',
  ({ ranges, claim }) => [ranges, claim?.slots ?? []],
);

export const readPiece: (text: string) => PieceMessage | ErrorReply = reader<PieceMessage>(
  'the piece',
  'piece',
  ({ piece }) => [piece.slots],
);

export function newsText(
  { ranges, groups, placement }: News,
  more: Omit<NewsMessage, keyof News> = {},
): string {
  return JSON.stringify({ ranges, groups, placement, ...more });
}
