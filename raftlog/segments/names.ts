import { basename, dirname } from 'node:path';
import type { FileSystem } from '../file-system.ts';

export function segmentPath(path: string, number: number): string {
  return `${path}.${String(number).padStart(10, '0')}.seg`;
}

/** Holds the space for the next segment's header, so that a full disk cannot prevent a roll. */
export function sparePath(path: string): string {
  return `${path}.next`;
}

/** While this exists and the head does not, the segments are leftovers and not a log. */
export function tombstonePath(path: string): string {
  return `${path}.gone`;
}

/** The numbers of the segment files beside `path`, ascending. */
export function segmentNumbers(files: FileSystem, path: string): number[] {
  const prefix = `${basename(path)}.`;
  let names: readonly string[];
  try {
    names = files.list(dirname(path));
  } catch (error) {
    const code = error instanceof Error && 'code' in error ? error.code : null;
    if (code === 'ENOENT' || code === 'ENOTDIR') return [];
    throw error;
  }
  return names
    .filter((name) => name.startsWith(prefix) && /^\d{10}\.seg$/.test(name.slice(prefix.length)))
    .map((name) => Number.parseInt(name.slice(prefix.length), 10));
}

/** The paths of the segment files with a number below `first`, oldest first. */
export function segmentsBefore(files: FileSystem, path: string, first: number): string[] {
  return segmentNumbers(files, path)
    .filter((number) => number < first)
    .map((number) => segmentPath(path, number));
}

export function removeSegmentsBefore(files: FileSystem, path: string, first: number): void {
  try {
    for (const name of segmentsBefore(files, path, first)) files.remove(name);
  } catch {
    // They are no longer part of the log. The next compaction or opening tries again.
  }
}
