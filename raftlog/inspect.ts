import type { RaftLogError } from './errors.ts';
import type { Examination } from './examine.ts';
import type { FileSystem, LogFile } from './file-system.ts';
import { firstWrongOffset, indexPath, readIndexFacts } from './index-file.ts';
import type { FileHeader } from './layout.ts';
import type { Scan } from './scan.ts';
import type { Segments } from './segments/segments.ts';
import { Survey } from './survey.ts';

/** A log as seen by a tool that changes nothing. */
export interface Inspection {
  readonly path: string;
  readonly segments: Segments;
  /** Size of the data files, up to the first damaged one. */
  readonly bytes: number;
  /** The last data file, or the first damaged one, and what was found in it. */
  readonly file: LogFile;
  readonly found: Examination;
  /** What opening the log would throw; null if it can be opened. */
  readonly error: RaftLogError | null;
  /** The readable part of the log; null if its header is unreadable. */
  readonly log: InspectedLog | null;
}

export interface InspectedLog {
  readonly header: FileHeader;
  readonly scan: Scan;
  /** State of the index file, in words. A useless one is not damage. */
  readonly index: string;
}

/** Checks every byte of an existing log, and passes the result to `use` while the file is open. */
export function inspectLog<T>(
  files: FileSystem,
  path: string,
  use: (inspection: Inspection) => T,
): T {
  let survey: Survey | null = null;
  let index: LogFile | null = null;
  try {
    index = files.exists(indexPath(path)) ? files.open(indexPath(path), { create: false }) : null;
    const attestedByIndex = (header: FileHeader): number =>
      index === null ? 0 : (readIndexFacts(index, header)?.durableBytes ?? 0);
    survey = new Survey(files, path, attestedByIndex);
    const { found, header, error, segments, bytes } = survey;
    const { scan } = found;
    // Without a log this throws the system's own error.
    const file = survey.opened.at(-1) ?? files.open(path, { create: false });
    const log =
      header === null || scan === null
        ? null
        : { header, scan, index: indexState(index, header, scan) };
    return use({ path, file, found, segments, bytes, error, log });
  } finally {
    index?.close();
    survey?.close();
  }
}

function indexState(index: LogFile | null, header: FileHeader, scan: Scan): string {
  if (index === null) return 'absent';
  const facts = readIndexFacts(index, header);
  if (facts === null) return 'damaged or of another log';
  const wrong = firstWrongOffset(index, facts, scan.table);
  return wrong > scan.table.last ? 'complete' : `valid up to entry ${wrong - 1}`;
}

/** What the next opening will cut off the end of the log, in words; null if nothing. */
export function tornTail({ found, log }: Inspection): string | null {
  const { path, row, size, detail } = found;
  if (row.verdict !== 'cut' || log === null) return null;
  const { end } = log.scan;
  const next = `${size - end} bytes from offset ${end} will be truncated at the next start`;
  return `${path}: ${row.meaning} (${row.label}): ${detail}; ${next}`;
}
