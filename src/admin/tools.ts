import type { FileSystem } from '../../raftlog/index.ts';
import type { SnapshotStore } from '../world/snapshot-store.ts';
import type { World } from '../world/world.ts';

/** What the tool's commands work with. */
export interface AdminTools {
  readonly world: World;
  /** Opens files read-only. */
  readonly look: FileSystem;
  /** A read-only view of a snapshot store; nothing in its folder changes. */
  readonly view: (
    path: string,
    done: (error: Error | null, view: StoreView | null) => void,
  ) => void;
  /** Removes an empty directory. */
  readonly removeDirectory: (path: string) => void;
  /** The `uid:gid` of a directory that belongs to neither this user nor root; otherwise null. */
  readonly otherOwner?: (path: string) => string | null;
  /** Write to standard output and standard error: whole lines, without line feeds. */
  readonly out: (text: string) => void;
  readonly error: (text: string) => void;
  /** Calls back once all of {@link out} so far has left this process. Absent: `out` never waits. */
  readonly whenWritten?: (done: () => void) => void;
  /** Replaces the previous text on a terminal; an empty text clears it. */
  readonly progress: (text: string) => void;
  /** Asks the user, and resolves to the line typed or piped in. */
  readonly ask: (question: string) => Promise<string>;
  readonly environment: (name: string) => string | undefined;
}

export interface StoreView {
  /** Writes to it are lost. */
  readonly store: SnapshotStore;
  /** Replaces the view's file names with those of the real files. */
  readonly spell: (text: string) => string;
  readonly close: (done: (error: Error | null) => void) => void;
}

/** It cannot be done, and the message says why. Nothing that existed before has changed. */
export class AdminError extends Error {
  override readonly name = 'AdminError';
}

/** The command line is wrong. */
export class UsageError extends Error {
  override readonly name = 'UsageError';
}

/** The files to check do not exist or are in use. */
export class LookError extends Error {
  override readonly name = 'LookError';
}

export const DONE = 0;
export const FAILED = 1;
export const USAGE = 2;
/** Done, but with less than there should be. */
export const PARTIAL = 3;

/** A command of the tool. */
export interface AdminCommand {
  readonly name: string;
  readonly help: string;
  /** Resolves to the exit status; rejects with one of the errors above. */
  readonly run: (args: readonly string[], tools: AdminTools) => Promise<number>;
}

export { folderOf } from '../base/paths.ts';
