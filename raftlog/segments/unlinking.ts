import { dirname } from 'node:path';
import { type Compaction, endedError } from '../compaction.ts';
import { ioError, isNoSpace } from '../errors.ts';
import { closeQuietly, type FileSystem, type LogFile, syncDirectoryLater } from '../file-system.ts';
import type { GroupCommit } from '../group/commit.ts';
import type { AppendCallback } from '../group/encoder.ts';
import type { Base, FileHeader } from '../layout.ts';
import { headFor, repairHead, writeHead } from './head.ts';
import { segmentsBefore } from './names.ts';
import type { Roller } from './roller.ts';
import type { Segment, Segments } from './segments.ts';

interface UnlinkingHost {
  readonly files: FileSystem;
  readonly path: string;
  readonly commit: GroupCommit;
  readonly segments: Segments;
  readonly roller: Roller;
  readonly base: Base;
  readonly contentVersion: number;
  readonly lastIndex: () => number;
  /** The log now begins where `head` says. */
  readonly dropped: (head: FileHeader) => void;
  readonly ended: () => void;
}

/** Compacts a segmented log: stores the new base in the head, then unlinks the segments before it. */
export class Unlinking implements Compaction {
  readonly base: Base;
  readonly #host: UnlinkingHost;
  #state: 'new' | 'finishing' | 'ended' = 'new';

  constructor(host: UnlinkingHost) {
    this.base = host.base;
    this.#host = host;
  }

  get copiedIndex(): number {
    return this.#host.lastIndex();
  }

  step(): boolean {
    this.#check();
    return true;
  }

  flush(done: AppendCallback): void {
    this.#check();
    done(null);
  }

  finish(done: AppendCallback): void {
    const { roller, segments, contentVersion } = this.#host;
    this.#check();
    this.#state = 'finishing';
    roller.whenIdle(() => {
      if (!this.#goesOn(done)) return;
      // A roll makes a base in the last segment durable, and lets that segment go, now or next time.
      const { header, canBeFirst } = segments.last;
      const holdsBase = !canBeFirst || header.base.index < this.base.index;
      if (holdsBase || header.contentVersion !== contentVersion) roller.roll();
      roller.whenIdle(() => this.#storeHead(done));
    });
  }

  abort(): void {
    if (this.#state === 'ended') return;
    this.#state = 'ended';
    this.#host.ended();
  }

  #storeHead(done: AppendCallback): void {
    const { files, path, segments, contentVersion } = this.#host;
    if (!this.#goesOn(done)) return;
    const first = segments.neededAfter(this.base.index)[0] as Segment;
    const head = headFor(first.header, this.base, contentVersion);
    let file: LogFile;
    try {
      file = writeHead(files, path, head);
    } catch (error) {
      this.#drop(head, error, done);
      return;
    }
    file.syncCallback((error) => {
      closeQuietly(file);
      if (this.#goesOn(done)) this.#drop(head, error, done);
    });
  }

  /** `failure`: why the head could not be stored, or null. */
  #drop(head: FileHeader, failure: unknown, done: AppendCallback): void {
    const { files, path, commit, dropped } = this.#host;
    this.abort();
    try {
      if (isNoSpace(failure)) this.#unlinkWithoutHead(head);
      else if (failure !== null) throw failure;
    } catch (error) {
      done(ioError(path, 'storing the base of the log', error));
      return;
    }
    dropped(head);
    // Names that a crash brings back are removed at the next opening.
    syncDirectoryLater(files, dirname(path), () => {});
    done(null);
    commit.retry();
  }

  /**
   * A full copy-on-write file system cannot even overwrite. With an empty head the log begins at its
   * oldest segment, so the segments must go in order.
   */
  #unlinkWithoutHead(head: FileHeader): void {
    const { files, path } = this.#host;
    const file = files.open(path, { create: true });
    try {
      file.truncate(0);
      file.sync();
    } finally {
      closeQuietly(file);
    }
    for (const name of segmentsBefore(files, path, head.generation)) {
      files.remove(name);
      files.syncDirectory(dirname(path));
    }
    repairHead(files, path, head);
  }

  #goesOn(done: AppendCallback): boolean {
    const { commit, path } = this.#host;
    const error = this.#state === 'ended' ? endedError(path) : commit.failure;
    if (error === null) return true;
    this.abort();
    done(error);
    return false;
  }

  #check(): void {
    if (this.#state !== 'new') throw endedError(this.#host.path);
  }
}
