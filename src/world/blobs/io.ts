export type Done = (error: Error | null) => void;

/** The disk operations on blob files. None calls back before it returns. */
export interface BlobIo {
  /** The names in a folder; null if they cannot be read now. */
  names(folder: string): readonly string[] | null;
  /** The size of each blob file in a folder, by its number. */
  sizes(
    folder: string,
    done: (error: Error | null, sizes: ReadonlyMap<number, number> | null) => void,
  ): void;
  /**
   * Writes at `position`, the end of the file, and creates the file if that is 0. On success the bytes
   * and the name are durable. On failure it tries to give back the space.
   */
  append(path: string, pieces: readonly Buffer[], position: number, done: Done): void;
  /** Fills the buffers one after another. It reads fewer bytes only if the file ends before. */
  readInto(
    path: string,
    position: number,
    into: readonly Buffer[],
    done: (error: Error | null, bytesRead: number | null) => void,
  ): void;
  /** A missing file is no error. The file may be back after a power failure. */
  remove(path: string, done: Done): void;
}

export function blobName(file: number): string {
  return `${String(file).padStart(6, '0')}.blob`;
}

/** Null if this is not the name of a blob file. */
export function blobNumber(name: string): number | null {
  if (!/^\d{6,14}\.blob$/.test(name)) return null;
  const file = Number.parseInt(name, 10);
  return blobName(file) === name ? file : null;
}
