import { ioError, RaftLogError } from './errors.ts';
import { type Examination, examine, problem } from './examine.ts';
import type { FileSystem, LogFile } from './file-system.ts';
import { IndexFile, indexPath } from './index-file.ts';
import {
  type Base,
  CLUSTER_ID_BYTES,
  decodeFileHeader,
  FILE_HEADER_BYTES,
  type FileHeader,
  type HardState,
  type HeaderFound,
} from './layout.ts';
import { Log } from './log.ts';
import type { LogOptions, Recovered } from './log-types.ts';
import { dropNewFile, newPath, replaceLog, writeFileHeader } from './new-file.ts';
import type { Scan } from './scan.ts';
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
  try {
    const generation = generationAfter(options);
    const fields = { clusterId, nodeId, secret, base, hardState, generation, contentVersion };
    const { file } = writeFileHeader(files, path, fields);
    try {
      file.sync();
    } catch (error) {
      dropNewFile(files, path, file);
      throw error;
    }
    file.close();
    if (files.exists(indexPath(path))) files.remove(indexPath(path));
    replaceLog(files, path).close();
  } catch (error) {
    throw error instanceof RaftLogError ? error : ioError(path, 'creating the log', error);
  }
  return openLog(options);
}

/**
 * Opens a log and checks every byte of it. Cuts off the tail of a torn write, which was never
 * acknowledged. Throws a {@link RaftLogError} that names file, offset and index if there is no log,
 * its format is unknown, or durable bytes are damaged.
 */
export function openLog(options: LogOptions): Log {
  const { files, path } = options;
  const notes: string[] = [];
  const file = openFile(options, notes);
  const opened: { index: IndexFile | null } = { index: null };
  const attestedByIndex = (header: FileHeader): number => {
    opened.index = new IndexFile(files, indexPath(path), header);
    return opened.index.facts?.durableBytes ?? 0;
  };
  try {
    const found = examine({ path, file, attestedByIndex });
    const error = problem(found);
    const { scan, header } = found;
    const { index } = opened;
    if (error !== null) throw error;
    if (file === null || index === null || scan === null || header === null) {
      throw new RaftLogError('RAFTLOG_ABSENT', 'no such log', { file: path });
    }
    const size = settle(file, { found, scan, attested: index.facts?.durableBytes ?? 0 }, notes);
    const note = completeIndex(index, scan, size);
    if (note !== null) notes.push(`${indexPath(path)}: ${note}`);
    const { table, hardState, end } = scan;
    const cutBytes = found.row.verdict === 'cut' ? found.size - end : 0;
    const recovered = describe(header, scan, { row: found.row.label, cutBytes, notes });
    return new Log({
      options,
      file,
      index,
      header,
      table,
      hardState,
      end,
      size,
      recovered,
    });
  } catch (error) {
    closeQuietly(opened.index);
    closeQuietly(file);
    throw error;
  }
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
function completeIndex(index: IndexFile, scan: Scan, size: number): string | null {
  const { table, end } = scan;
  const wrong = index.firstWrong(table);
  if (wrong > table.last && index.facts !== null) return null;
  index.write(table, wrong, table.last, Math.min(end, size));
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

function openFile(options: LogOptions, notes: string[]): LogFile | null {
  const { files, path } = options;
  try {
    if (files.exists(newPath(path))) {
      files.remove(newPath(path));
      notes.push(`${newPath(path)}: removed an incomplete log`);
    }
    return files.exists(path) ? files.open(path, { create: false }) : null;
  } catch (error) {
    throw ioError(path, 'opening the log', error);
  }
}

/** Generation of the new log. Throws if there is a log that must not be replaced. */
function generationAfter(options: CreateOptions): number {
  const { files, path } = options;
  const found = readHeader(files, path);
  if (found.kind === 'empty') return 0;
  if (options.replace !== true) {
    throw new RaftLogError('RAFTLOG_EXISTS', 'the log already exists', { file: path });
  }
  return found.kind === 'log' ? found.header.generation + 1 : 0;
}

/** What the first bytes of the file at `path` are; `empty` if there is none. Changes nothing. */
export function readHeader(files: FileSystem, path: string): HeaderFound {
  if (!files.exists(path)) return { kind: 'empty' };
  const file = files.open(path, { create: false });
  try {
    const bytes = Buffer.alloc(FILE_HEADER_BYTES);
    return decodeFileHeader(bytes.subarray(0, file.read(bytes, 0, FILE_HEADER_BYTES, 0)));
  } finally {
    file.close();
  }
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

function closeQuietly(file: { close(): void } | null): void {
  try {
    file?.close();
  } catch {
    // The caller already gets an error, and that is the one that matters.
  }
}
