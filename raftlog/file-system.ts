/**
 * The files of a log, as an interface that tests and simulators can implement. Durability is
 * explicit: bytes are safe after a sync of the file, and a created, renamed or removed name after
 * {@link FileSystem.syncDirectory} of its folder. Failing calls throw an `Error` with a `code` such
 * as `ENOENT` or `ENOSPC`.
 */
export interface FileSystem {
  /** `create`: create the file if absent. */
  open(path: string, options: { readonly create: boolean }): LogFile;
  exists(path: string): boolean;
  /** Names in a folder, sorted. */
  list(path: string): readonly string[];
  /** Creates the folder and its parents. */
  makeDirectory(path: string): void;
  rename(from: string, to: string): void;
  remove(path: string): void;
  syncDirectory(path: string): void;
  /** The same without blocking; never calls back before it returns. */
  syncDirectoryCallback?(path: string, done: (error: Error | null) => void): void;
}

export interface LogFile {
  size(): number;
  /** Reads up to `length` bytes at `position` into `into` at `offset`; returns the number read. */
  read(into: Uint8Array, offset: number, length: number, position: number): number;
  /** Writes all pieces back to back, starting at `position`. */
  write(pieces: readonly Uint8Array[], position: number): void;
  truncate(size: number): void;
  /** Blocks until everything written is durable. */
  sync(): void;
  /** The same without blocking; never calls back before it returns. One at a time. */
  syncCallback(done: (error: Error | null) => void): void;
  close(): void;
  /** Whether `path` still names this file. */
  isAt?(path: string): boolean;
}

/** Syncs a folder, without blocking if `files` can. */
export function syncDirectoryLater(
  files: FileSystem,
  path: string,
  done: (error: unknown) => void,
): void {
  try {
    if (files.syncDirectoryCallback !== undefined) {
      files.syncDirectoryCallback(path, done);
      return;
    }
    files.syncDirectory(path);
  } catch (error) {
    done(error);
    return;
  }
  done(null);
}

/** For a file that is durable or worthless, or when another error is already on its way. */
export function closeQuietly(file: { close(): void } | null): void {
  try {
    file?.close();
  } catch {
    // Nothing depends on it.
  }
}
