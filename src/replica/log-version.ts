import { type FileSystem, readHeader } from '../../raftlog/index.ts';
import { FIRST_LEVEL, NEWEST_LEVEL, unsupportedLevel } from '../base/feature-level.ts';
import { VERSION } from '../base/version.ts';

/**
 * Why the log at `path` needs a newer release; null: it does not. To be asked before anything is
 * opened, because opening a log or a snapshot store changes its files.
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
