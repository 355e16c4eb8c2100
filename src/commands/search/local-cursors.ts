import type { ErrorReply, Reply } from '../../resp/reply.ts';

/** How a command names a cursor. Only the user who has opened one can find it. */
export interface CursorName {
  readonly user: string;
  /** The name or an alias of its index. */
  readonly index: string;
  readonly id: number;
}

/** The cursors of FT.AGGREGATE that a node holds. */
export interface LocalCursors {
  /** Returns the next page, or undefined if there is no such cursor. A `count` of 0 keeps the last one. */
  read(name: CursorName, count: number): Reply | undefined;
  /** Asks the leader whether the cursor's index still exists, and closes it if not. */
  confirm(name: CursorName, done: (error: ErrorReply | null) => void): void;
  delete(name: CursorName): boolean;
}
