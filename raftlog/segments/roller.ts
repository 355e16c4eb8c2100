import { dirname } from 'node:path';
import { ioError } from '../errors.ts';
import { closeQuietly, type LogFile, syncDirectoryLater } from '../file-system.ts';
import type { GroupCommit } from '../group/commit.ts';
import { encodeFileHeader, FILE_HEADER_BYTES, type FileHeader, withIdentity } from '../layout.ts';
import type { LogOptions } from '../log-types.ts';
import { segmentPath, sparePath } from './names.ts';
import type { Segments } from './segments.ts';

const DEFAULT_SEGMENT_BYTES: number = 8 * 1024 * 1024;
/** A segment has at least the log's size divided by this, so open files grow with its logarithm. */
const GROWTH = 16;
/** A roll that fails is tried so many times while one segment's worth of bytes is appended. */
const RETRIES = 4;

export function segmentBytes(options: LogOptions): number {
  return options.segmentBytes?.() ?? DEFAULT_SEGMENT_BYTES;
}

interface RollerHost {
  readonly options: LogOptions;
  readonly commit: GroupCommit;
  readonly segments: Segments;
  /** The state at the end of what is written. */
  readonly written: () => Pick<FileHeader, 'base' | 'hardState' | 'contentVersion'>;
  readonly mayRoll: () => boolean;
}

/**
 * Ends the last segment and begins the next. Appends wait meanwhile, but the thread does not. A segment
 * gets its name only when its header and all earlier segments are durable, so only the last can be torn.
 * If no segment can be made, the log goes on in the old one.
 */
export class Roller {
  readonly #host: RollerHost;
  /** When the running roll last heard from the disk, or null if none is running. */
  #since: number | null = null;
  readonly #waiting: (() => void)[] = [];
  #hasSpare = false;
  /** Where the last roll was tried. */
  #tried: { readonly file: LogFile; readonly end: number } | null = null;

  constructor(host: RollerHost) {
    this.#host = host;
  }

  /** Microseconds for which a roll has waited for its current sync. */
  get syncingFor(): number {
    return this.#since === null ? 0 : this.#host.options.microseconds() - this.#since;
  }

  /** Rolls if the last segment is long enough. */
  poll(): void {
    const { options, segments, mayRoll } = this.#host;
    if (this.#since !== null || !mayRoll()) return;
    this.reserve();
    const { start, end, file } = segments.last;
    const size = Math.max(segmentBytes(options), (start - segments.first.start) / GROWTH);
    if (end < size || (this.#tried?.file === file && end < this.#tried.end + size / RETRIES))
      return;
    this.roll();
  }

  /** Creates the spare file that becomes the next segment, so that a roll works on a full disk too. */
  reserve(): void {
    if (this.#hasSpare || this.#since !== null || !this.#host.mayRoll()) return;
    const file = this.#writeSpare(Buffer.alloc(FILE_HEADER_BYTES));
    this.#hasSpare = file !== null;
    closeQuietly(file);
  }

  /** Calls back when no roll is running, which may be at once. */
  whenIdle(next: () => void): void {
    if (this.#since === null) next();
    else this.#waiting.push(next);
  }

  /** Starts a roll unless one is running. It makes all that is written durable, or fails the log. */
  roll(): void {
    const { commit, options, mayRoll } = this.#host;
    if (this.#since !== null || !mayRoll()) return;
    this.#since = options.microseconds();
    commit.hold(() => {
      if (this.#mayContinue()) commit.settleFile(() => this.#writeHeader());
    });
  }

  #writeHeader(): void {
    const { commit, segments, written } = this.#host;
    if (!this.#mayContinue()) return;
    // The file's last entry may be about to be truncated, and then cannot be a base.
    if (commit.truncatesFrom !== Infinity) {
      this.#end();
      return;
    }
    const { header: old, file: oldFile, end } = segments.last;
    this.#tried = { file: oldFile, end };
    const header = withIdentity({
      ...old,
      ...written(),
      part: 'next',
      generation: old.generation + 1,
    });
    const file = this.#writeSpare(encodeFileHeader(header));
    this.#hasSpare = false;
    if (file === null) {
      this.#end();
      return;
    }
    file.syncCallback((error) => {
      closeQuietly(file);
      if (error !== null) this.#end();
      else if (this.#mayContinue()) this.#publish(header);
    });
  }

  #publish(header: FileHeader): void {
    const { commit, segments, options } = this.#host;
    const { files } = options;
    const path = segmentPath(options.path, header.generation);
    // Once the name may survive a crash, the old segment must not grow.
    const fail = (cause: unknown): void =>
      commit.abandon(ioError(path, 'starting a segment', cause));
    let file: LogFile;
    try {
      files.rename(sparePath(options.path), path);
      file = files.open(path, { create: false });
    } catch (error) {
      if (files.exists(path)) fail(error);
      this.#end();
      return;
    }
    syncDirectoryLater(files, dirname(path), (error) => {
      if (error !== null) fail(error);
      if (!this.#mayContinue(file)) return;
      segments.add(path, file, header);
      segments.truncated(commit.truncatesFrom);
      const { identity, base } = header;
      commit.replaceFile({
        file,
        identity,
        end: FILE_HEADER_BYTES,
        last: base.index,
        chain: base.chain,
      });
      this.#end();
    });
  }

  #writeSpare(bytes: Buffer): LogFile | null {
    const { files, path } = this.#host.options;
    let file: LogFile | null = null;
    try {
      file = files.open(sparePath(path), { create: true });
      if (file.size() > bytes.length) file.truncate(bytes.length);
      file.write([bytes], 0);
      return file;
    } catch {
      closeQuietly(file);
      return null;
    }
  }

  /** Ends the roll if the log has failed or was abandoned: its names may belong to another by now. */
  #mayContinue(file: LogFile | null = null): boolean {
    const { commit, options } = this.#host;
    this.#since = options.microseconds();
    if (commit.failure === null) return true;
    this.#end(file);
    return false;
  }

  #end(unused: LogFile | null = null): void {
    closeQuietly(unused);
    this.#host.commit.release();
    this.#since = null;
    while (this.#since === null && this.#waiting.length > 0) this.#waiting.shift()?.();
  }
}
