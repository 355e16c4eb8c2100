import type { LogFile } from '../file-system.ts';
import { FILE_HEADER_BYTES, type FileHeader } from '../layout.ts';

/**
 * An open data file; a single-file log has one. A *position* is the offset that a byte would have if all
 * batches of the log were in one file.
 */
export interface Segment {
  readonly path: string;
  readonly file: LogFile;
  readonly header: FileHeader;
  /** Position minus offset, for every byte of its batches. */
  readonly start: number;
  /** Offset of the end of its last batch. */
  end: number;
  /** Its base was never truncated, so it can be read without the segments before it. */
  canBeFirst: boolean;
  /** A compaction through this index must get rid of it. */
  retiredAt: number;
}

/** The data files of a log, oldest first, read by position. */
export class Segments {
  readonly all: Segment[] = [];

  get first(): Segment {
    return this.all[0] as Segment;
  }

  /** The one that is appended to. */
  get last(): Segment {
    return this.all[this.all.length - 1] as Segment;
  }

  /** {@link Segment.start} of the next one. */
  get nextStart(): number {
    return this.all.length === 0 ? 0 : this.last.start + this.last.end - FILE_HEADER_BYTES;
  }

  add(path: string, file: LogFile, header: FileHeader, end: number = FILE_HEADER_BYTES): void {
    const start = this.nextStart;
    this.all.push({ path, file, header, start, end, canBeFirst: true, retiredAt: Infinity });
  }

  /** The log has dropped its entries from `from` on. */
  truncated(from: number): void {
    for (const segment of this.all)
      if (from <= segment.header.base.index) segment.canBeFirst = false;
  }

  /** The segments that the entries after `base` need; at least one. */
  neededAfter(base: number): Segment[] {
    const at = this.all.findLastIndex((one) => one.canBeFirst && one.header.base.index <= base);
    return this.all.slice(Math.max(0, at));
  }

  /** File and offset of a position. */
  locate(position: number): { readonly file: string; readonly offset: number } {
    const { path, start } = this.#at(position);
    return { file: path, offset: position - start };
  }

  /** As {@link LogFile.read}. Stops early where a file is cut short. */
  read(into: Uint8Array, offset: number, length: number, position: number): number {
    let done = 0;
    while (done < length) {
      const { file, start, end } = this.#at(position + done);
      const from = position + done - start;
      const wanted = Math.min(length - done, end - from);
      const got = wanted > 0 ? file.read(into, offset + done, wanted, from) : 0;
      if (got === 0) break;
      done += got;
    }
    return done;
  }

  #at(position: number): Segment {
    return this.all.findLast(({ start }) => start + FILE_HEADER_BYTES <= position) ?? this.first;
  }
}
