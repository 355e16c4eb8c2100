import { dirname } from 'node:path';
import { ioError, RaftLogError } from './errors.ts';
import type { Examination } from './examine.ts';
import { closeQuietly, type LogFile } from './file-system.ts';
import { IndexFile, indexPath } from './index-file.ts';
import {
  type Base,
  CLUSTER_ID_BYTES,
  FILE_HEADER_BYTES,
  type FileHeader,
  type HardState,
} from './layout.ts';
import { Log } from './log.ts';
import { logExists, removeLog } from './log-files.ts';
import type { LogEnd, LogOptions, Recovered } from './log-types.ts';
import { dropNewFile, newPath, replaceLog, writeFileHeader } from './new-file.ts';
import type { Scan } from './scan.ts';
import { readHead, readHeader, storeHead } from './segments/head.ts';
import { segmentNumbers, segmentsBefore, tombstonePath } from './segments/names.ts';
import { Survey } from './survey.ts';
import { writeAgain } from './write-again.ts';

export interface CreateOptions extends LogOptions {
  /** At most 32 one-byte characters, no NUL. */
  readonly clusterId: string;
  readonly nodeId: number;
  /** 64 hexadecimal digits kept in the header, see {@link Log.secret}; none by default. */
  readonly secret?: string;
  /** See {@link Log.contentVersion}. */
  readonly contentVersion?: number;
  /** The log starts after this entry; by default at index 1. */
  readonly base?: Base;
  /** Term 0 without a vote by default. */
  readonly hardState?: HardState;
  /** Replace an existing log, which must not be open. */
  readonly replace?: boolean;
}

/**
 * Creates a log and opens it. Its file and its name are durable when this returns. A crash leaves
 * the old log, or none, or the new one; never half of one.
 */
export function createLog(options: CreateOptions): Log {
  const { files, path, clusterId, nodeId, secret = '', contentVersion = 1 } = options;
  checkIdentity(options);
  const base = options.base ?? { index: 0, term: 0, chain: 0 };
  const hardState = options.hardState ?? { term: 0, vote: 0 };
  const part = contentVersion >= (options.segmentsFrom ?? Infinity) && { part: 'first' as const };
  let isNew = false;
  try {
    isNew = !logExists(files, path);
    if (isNew) removeLog(files, path);
    const generation = generationAfter(options);
    const fields = { clusterId, nodeId, secret, base, hardState, generation, contentVersion };
    const { file, header } = writeFileHeader(files, path, { ...fields, ...part });
    try {
      file.sync();
    } catch (error) {
      dropNewFile(files, path, file);
      throw error;
    }
    file.close();
    if (files.exists(indexPath(path))) files.remove(indexPath(path));
    replaceLog(files, path, header).file.close();
  } catch (error) {
    if (isNew) discard(options);
    throw error instanceof RaftLogError ? error : ioError(path, 'creating the log', error);
  }
  return openLog(options);
}

function discard({ files, path }: LogOptions): void {
  try {
    removeLog(files, path);
  } catch {
    // What stays is an empty log, as after a crash.
  }
}

/**
 * Opens a log and checks every byte of it. Cuts off the tail of a torn write, which was never
 * acknowledged. Throws a {@link RaftLogError} that names file, offset and index if there is no log,
 * its format is unknown, or durable bytes are damaged.
 */
export function openLog(options: LogOptions): Log {
  const { files, path } = options;
  const notes: string[] = [];
  removeUnfinished(options, notes);
  const opened: { index: IndexFile | null } = { index: null };
  const attestedByIndex = (header: FileHeader): number => {
    opened.index = new IndexFile(files, indexPath(path), header);
    return opened.index.facts?.durableBytes ?? 0;
  };
  let survey: Survey | null = null;
  try {
    survey = new Survey(files, path, attestedByIndex);
    const { found, error, header, segments, baseEnd } = survey;
    const { scan } = found;
    const { index } = opened;
    if (error !== null) throw error;
    if (index === null || scan === null || header === null) {
      throw new RaftLogError('RAFTLOG_ABSENT', 'no such log', { file: path });
    }
    const loss = options.lacks?.(endOfLog(header, scan), found.row.verdict === 'cut') ?? null;
    if (loss !== null) throw new RaftLogError('RAFTLOG_CORRUPT', loss, { file: path });
    const { file, start, end } = segments.last;
    const attested = (index.facts?.durableBytes ?? 0) - start;
    const size = settle(file, { found, scan, attested }, notes);
    if (survey.isHeadRebuilt)
      notes.push(`${path}: absent, damaged or outdated: rebuilt from the segments`);
    settleNames(options, header, notes);
    const note = completeIndex(index, scan, start + end);
    if (note !== null) notes.push(`${indexPath(path)}: ${note}`);
    const { table, hardState } = scan;
    const cutBytes = found.row.verdict === 'cut' ? found.size - end : 0;
    const recovered = describe(header, scan, { row: found.row.label, cutBytes, notes });
    return new Log({
      options,
      segments,
      index,
      header,
      table,
      hardState,
      baseEnd,
      size,
      recovered,
    });
  } catch (error) {
    closeQuietly(opened.index);
    closeQuietly(survey);
    throw error;
  }
}

/** Makes head and names durable, which a killed process may not have done; then removes leftovers. */
function settleNames({ files, path }: LogOptions, header: FileHeader, notes: string[]): void {
  const isSegmented = header.part === 'head';
  let first = isSegmented ? header.generation : Infinity;
  try {
    if (isSegmented) storeHead(files, path, header);
  } catch (error) {
    notes.push(ioError(path, 'writing the head', error).message);
    // An older head may come back, and needs its segments.
    first = 0;
  }
  try {
    const leftovers = segmentsBefore(files, path, first);
    if (files.exists(tombstonePath(path))) leftovers.push(tombstonePath(path));
    if (isSegmented || leftovers.length > 0) files.syncDirectory(dirname(path));
    for (const name of leftovers) files.remove(name);
    if (leftovers.length > 0) files.syncDirectory(dirname(path));
  } catch (error) {
    throw ioError(path, 'opening the log', error);
  }
}

/** What {@link LogOptions.lacks} is told. */
export function endOfLog(header: FileHeader, { table, hardState }: Scan): LogEnd & FileHeader {
  const { last: lastIndex, lastTerm, base } = table;
  const has = (index: number, term: number): boolean =>
    index <= base.index || (index <= lastIndex && table.term(index) === term);
  return { ...header, hardState, lastIndex, lastTerm, has };
}

/** Cuts off a torn tail and makes the rest durable; returns the size of the file. */
function settle(
  file: LogFile,
  { found, scan, attested }: { found: Examination; scan: Scan; attested: number },
  notes: string[],
): number {
  const { path, row, size, detail } = found;
  try {
    if (row.verdict === 'cut') {
      const cut = `cut ${size - scan.end} bytes from offset ${scan.end}`;
      notes.push(`${path}: ${cut}: ${row.meaning} (${row.label}): ${detail}`);
      file.truncate(scan.end);
    }
    // What was read may exist only in the page cache, and stay there after a failed sync.
    writeAgain(file, path, Math.max(scan.watermark, attested, FILE_HEADER_BYTES), scan.end);
    file.sync();
  } catch (error) {
    throw ioError(path, 'truncating the tail of the log', error);
  }
  return row.verdict === 'cut' ? scan.end : size;
}

/** Completes the index; returns a note if offsets were missing. */
function completeIndex(index: IndexFile, { table }: Scan, end: number): string | null {
  const wrong = index.firstWrong(table);
  if (wrong > table.last && index.facts !== null) return null;
  index.write(table, wrong, table.last, end);
  if (table.last === table.base.index) return null;
  const why = index.facts === null ? 'absent, damaged, or of another log' : 'not up to date';
  return `${why}: written from entry ${wrong} on`;
}

function describe(
  header: FileHeader,
  scan: Scan,
  found: Pick<Recovered, 'row' | 'cutBytes' | 'notes'>,
): Recovered {
  const { clusterId, nodeId, base } = header;
  const { table, hardState } = scan;
  return {
    clusterId,
    nodeId,
    base,
    hardState,
    firstIndex: base.index + 1,
    lastIndex: table.last,
    lastTerm: table.lastTerm,
    chain: table.lastChain,
    ...found,
  };
}

function removeUnfinished(options: LogOptions, notes: string[]): void {
  const { files, path } = options;
  try {
    if (files.exists(newPath(path))) {
      files.remove(newPath(path));
      notes.push(`${newPath(path)}: removed an incomplete log`);
    }
  } catch (error) {
    throw ioError(path, 'opening the log', error);
  }
}

/** Generation of the new log. Throws if there is a log that must not be replaced. */
function generationAfter(options: CreateOptions): number {
  const { files, path } = options;
  const found = options.replace === true ? readHead(files, path) : readHeader(files, path);
  const newest = segmentNumbers(files, path).at(-1) ?? -1;
  if (found.kind === 'empty' && newest < 0) return 0;
  if (options.replace !== true) {
    throw new RaftLogError('RAFTLOG_EXISTS', 'the log already exists', { file: path });
  }
  return Math.max(newest, found.kind === 'log' ? found.header.generation : -1) + 1;
}

function checkIdentity(options: CreateOptions): void {
  const { clusterId, nodeId, secret = '', path: file } = options;
  const bytes = Buffer.from(clusterId, 'latin1');
  const latin1 = bytes.toString('latin1') === clusterId && !bytes.includes(0);
  const storable = latin1 && bytes.length <= CLUSTER_ID_BYTES;
  if (!storable || !Number.isInteger(nodeId) || nodeId < 0 || nodeId > 0xffffffff) {
    const message = `cluster id '${clusterId}' or node id ${nodeId} cannot be stored`;
    throw new RaftLogError('RAFTLOG_MISUSE', message, { file });
  }
  if (!/^([0-9a-f]{64})?$/.test(secret)) {
    const message = 'a secret has 64 hexadecimal digits';
    throw new RaftLogError('RAFTLOG_MISUSE', message, { file });
  }
}
