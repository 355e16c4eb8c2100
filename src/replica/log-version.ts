import { type FileSystem, type LogOptions, readHeader } from '../../raftlog/index.ts';
import { FIRST_LEVEL, NEWEST_LEVEL, unsupportedLevel } from '../base/feature-level.ts';
import { VERSION } from '../base/version.ts';

/** The feature level from which on logs are segmented. Older releases cannot read those. */
export const SEGMENTS_LEVEL = 3;
const SEGMENTS_PER_LIMIT = 16;
const MIN_SEGMENT_BYTES: number = 64 * 1024;
/** A compaction may leave this much garbage, which even a small volume must have room for. */
const MAX_SEGMENT_BYTES: number = 8 * 1024 * 1024;

/** Returns how the log is divided into segments. Their size follows changes of the setting. */
export function segmentOptions(settings: {
  readonly raftLogMaxFileSize: number;
}): Pick<LogOptions, 'segmentsFrom' | 'segmentBytes'> {
  return {
    segmentsFrom: SEGMENTS_LEVEL,
    segmentBytes: () => {
      const share = Math.ceil((settings.raftLogMaxFileSize || Infinity) / SEGMENTS_PER_LIMIT);
      return Math.min(MAX_SEGMENT_BYTES, Math.max(MIN_SEGMENT_BYTES, share));
    },
  };
}

/**
 * Returns why the log at `path` needs a newer release, or null. Call this before anything is opened, because
 * opening a log or a snapshot store changes its files.
 */
export function needsNewerRelease(files: FileSystem, path: string): string | null {
  let found: ReturnType<typeof readHeader>;
  try {
    found = readHeader(files, path);
  } catch {
    // Opening the log reports this, with the details.
    return null;
  }
  if (found.kind === 'other-version') {
    return (
      `${path} has format version ${found.version}, from a newer release than balsa ${VERSION}. ` +
      'Upgrade balsa'
    );
  }
  const level = found.kind === 'log' ? (found.header.contentVersion ?? FIRST_LEVEL) : FIRST_LEVEL;
  return level > NEWEST_LEVEL ? unsupportedLevel(path, level) : null;
}
