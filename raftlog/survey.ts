import { ioError, RaftLogError } from './errors.ts';
import { type Examination, type ExamineOptions, examine, problem } from './examine.ts';
import { closeQuietly, type FileSystem, type LogFile } from './file-system.ts';
import type { FileHeader } from './layout.ts';
import { logFiles } from './log-files.ts';
import { decide } from './recovery.ts';
import type { Scan } from './scan.ts';
import { headFor, readHead, readHeader } from './segments/head.ts';
import { segmentNumbers, segmentPath } from './segments/names.ts';
import { Segments } from './segments/segments.ts';

/** Bytes that were durable according to the index of the log with this header. */
type Attested = (header: FileHeader) => number;

/** Reads and checks all files of a log, up to the first problem. Changes nothing. */
export class Survey {
  readonly segments: Segments = new Segments();
  /** The last file examined. Its scan has the entries of all files up to it. */
  readonly found: Examination;
  /** What opening the log throws, or null. */
  error: RaftLogError | null = null;
  /** The head, or the header of a single file; null if there is none. */
  header: FileHeader | null = null;
  /** The head on disk is missing, damaged or outdated. */
  isHeadRebuilt = false;
  /** Size of the files examined. */
  bytes = 0;
  /** Position of the end of the base entry, if the first segment has it; else 0. */
  baseEnd = 0;
  /** The caller keeps or closes them. */
  readonly opened: LogFile[] = [];
  readonly #files: FileSystem;
  readonly #path: string;

  constructor(files: FileSystem, path: string, attested: Attested) {
    this.#files = files;
    this.#path = path;
    try {
      const [oldest = path] = logFiles(files, path).data;
      const isSingle = oldest === path || readHead(files, path).kind === 'other-version';
      this.found = isSingle ? this.#single(attested) : this.#segmented(attested);
    } catch (error) {
      this.close();
      throw error instanceof RaftLogError ? error : ioError(path, 'opening the log', error);
    }
  }

  close(): void {
    for (const file of this.opened) closeQuietly(file);
  }

  #single(attestedByIndex: Attested): Examination {
    const path = this.#path;
    const file = this.#files.exists(path) ? this.#open(path) : null;
    const found = this.#examine({ path, file, attestedByIndex });
    const { header } = found;
    this.header = header;
    if (header?.part === 'head') this.#missing(header.generation, header.base.index + 1);
    return found;
  }

  #segmented(attested: Attested): Examination {
    const { numbers, head } = this.#findStart();
    let found: Examination | null = null;
    let expected = head?.generation ?? numbers[0];
    for (const number of numbers) {
      if (found !== null && this.error !== null) return found;
      if (found !== null && number !== expected) {
        this.#missing(expected ?? 0, found.scan?.stop.index ?? 0);
        return found;
      }
      found = this.#segment(number, found, number === numbers.at(-1) ? attested : null);
      if (head !== null && number !== expected) this.#missing(head.generation, head.base.index + 1);
      expected = number + 1;
    }
    const last = found as Examination;
    if (this.error === null && last.scan !== null) this.#dropToBase(last.scan);
    return last;
  }

  /** The segments of the log, at least one, and the head on disk if it is theirs. Sets {@link header}. */
  #findStart(): { readonly numbers: number[]; readonly head: FileHeader | null } {
    const stored = readHead(this.#files, this.#path);
    let head = stored.kind === 'log' && stored.header.part === 'head' ? stored.header : null;
    const numbers: number[] = [];
    let first: FileHeader | null = null;
    let contentVersion: number | undefined;
    for (const number of segmentNumbers(this.#files, this.#path).reverse()) {
      if (numbers.length > 0 && number < (head?.generation ?? 0)) break;
      numbers.unshift(number);
      const found = readHeader(this.#files, segmentPath(this.#path, number));
      if (found.kind !== 'log') continue;
      first = found.header;
      contentVersion ??= first.contentVersion;
      if (head !== null && !isSameNode(head, first)) head = null;
      if (first.part !== 'first') continue;
      // The log was replaced, and a crash came before its head was.
      if (head !== null && head.generation < number) head = null;
      break;
    }
    this.isHeadRebuilt = head === null;
    this.header = head ?? (first && headFor(first, first.base, contentVersion ?? 1));
    return { numbers, head };
  }

  /** `attested` is null for all segments but the last: they were durable as a whole. */
  #segment(number: number, before: Examination | null, attested: Attested | null): Examination {
    const path = segmentPath(this.#path, number);
    const named = readHeader(this.#files, path);
    const { header: head, segments } = this;
    const header = named.kind === 'log' ? named.header : null;
    const isOwn = header?.generation === number && head !== null && isSameNode(head, header);
    if (isOwn && before?.scan && !follows(header, before.scan)) {
      const findings = { ...before.findings, attested: true };
      const detail = `${before.detail}; the next segment follows entry ${header.base.index} and term ${header.hardState.term}`;
      const cut = { ...before, findings, row: decide(findings), detail };
      this.error = problem(cut);
      return cut;
    }
    const start = segments.nextStart;
    let truncated = Infinity;
    const found = this.#examine({
      path,
      file: this.#open(path),
      isSealed: attested === null,
      attestedByIndex: () => (attested === null || head === null ? 0 : attested(head) - start),
      ...(isOwn && before?.scan && { after: { scan: before.scan, start } }),
      visit: ({ truncates, first }) => {
        if (truncates) truncated = Math.min(truncated, first);
      },
    });
    segments.truncated(truncated);
    if (isOwn || named.kind === 'other-version') return found;
    const why =
      header === null
        ? `${found.row.meaning} (${found.row.label}): ${found.detail}`
        : 'the file has the header of another segment';
    const index = before?.scan?.stop.index ?? (head?.base.index ?? 0) + 1;
    this.error = new RaftLogError('RAFTLOG_CORRUPT', why, { file: path, offset: 0, index });
    return { ...found, scan: before?.scan ?? null };
  }

  #dropToBase({ table, end }: Scan): void {
    const { index, chain } = (this.header as FileHeader).base;
    if (index < table.base.index || index > table.last || table.chain(index) !== chain) {
      const facts = { file: this.segments.last.path, offset: end, index };
      this.error = new RaftLogError(
        'RAFTLOG_CORRUPT',
        `the base, entry ${index}, is missing`,
        facts,
      );
    } else this.baseEnd = table.dropThrough(index);
  }

  #examine(options: ExamineOptions): Examination {
    const found = examine(options);
    const { path, header, scan, size } = found;
    if (options.file && header && scan) this.segments.add(path, options.file, header, scan.end);
    this.bytes += size;
    this.error = problem(found);
    return found;
  }

  #open(path: string): LogFile {
    const file = this.#files.open(path, { create: false });
    this.opened.push(file);
    return file;
  }

  #missing(number: number, index: number): void {
    const file = segmentPath(this.#path, number);
    const message = `the segment is missing, with the entries from ${index} on`;
    this.error = new RaftLogError('RAFTLOG_CORRUPT', message, { file, index });
  }
}

function isSameNode(one: FileHeader, other: FileHeader): boolean {
  return one.clusterId === other.clusterId && one.nodeId === other.nodeId;
}

function follows({ base, hardState }: FileHeader, { table, hardState: before }: Scan): boolean {
  const isSameEntry = base.index === table.last && base.chain === table.lastChain;
  return isSameEntry && hardState.term === before.term && hardState.vote === before.vote;
}
