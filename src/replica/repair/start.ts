import {
  createLog,
  type Log,
  type LogOptions,
  laterHardState,
  logExists,
  logFiles,
  openLog,
  RaftLogError,
  Salvage,
} from '../../../raftlog/index.ts';
import { assert } from '../../base/assert.ts';
import { highest, reaches } from '../../raft/floor.ts';
import type { Position } from '../../raft/setup.ts';
import type { Files } from '../../world/world.ts';
import type { SnapshotMeta } from '../snapshot/store/meta.ts';
import { assess } from './assessment.ts';
import { DamagedFiles } from './damaged-files.ts';
import { disabledMarkPath, isSameNode, lossOf, MARK_LEVEL, type Mark, readMarks } from './mark.ts';
import type { Findings } from './storage-repair.ts';

type Options = LogOptions & { readonly files: Files };

/** Opens a node's log at its start, and replaces a damaged one by an empty log with a floor. */
export class RepairingStart {
  readonly #options: Options;
  readonly #bootId: number;
  readonly damaged: DamagedFiles;
  readonly #mark: Mark | null;
  /** The first thing that was found wrong. */
  damage: string | null = null;

  constructor(options: Options, bootId: number) {
    this.#options = options;
    this.#bootId = bootId;
    this.damaged = new DamagedFiles(options.files, options.path);
    this.#mark = readMarks(options.files, options.path)[0] ?? null;
  }

  get floor(): Position | null {
    return highest([this.damaged.floor, this.#mark?.floor ?? null]);
  }

  /** The log, null if this node has none, or what is wrong with it. */
  open(): Log | null | string {
    const { files, path } = this.#options;
    const mark = this.#mark;
    if (!logExists(files, path))
      return mark?.hasPeers === true || this.floor !== null ? `${path} is missing` : null;
    try {
      return openLog({
        ...this.#options,
        lacks: (end, isTorn) => {
          const isUnmarked =
            mark === null &&
            (end.contentVersion ?? 0) >= MARK_LEVEL &&
            !files.exists(disabledMarkPath(path));
          if (isTorn && isUnmarked && end.lastIndex > 0)
            return 'its end is damaged, and so is its mark';
          return lossOf(end, mark, this.#bootId);
        },
      });
    } catch (error) {
      if (error instanceof RaftLogError && isDamage(error)) return error.message;
      throw error;
    }
  }

  /**
   * The old log must be closed. Throws, with all files as they were, if that would lose entries that
   * no other node has.
   */
  replaceLog(why: string, snapshot: SnapshotMeta | null, isLogSound: boolean): Log {
    const { files, path } = this.#options;
    const { damaged } = this;
    const salvage = new Salvage(files, [...damaged.logs, ...logFiles(files, path).data]);
    const facts = { mark: this.#mark, bootId: this.#bootId, isResumed: this.floor !== null };
    const restart = assess({ ...facts, salvage, snapshot, isLogSound });
    if (typeof restart === 'string') throw new Error(`${why}. ${restart}`);
    this.damage ??= why;
    damaged.moveLog(restart.floor);
    const { floor } = this;
    assert(floor !== null && reaches(floor, restart.floor), 'an empty log has its floor on disk');
    return createLog({ ...this.#options, ...restart, replace: true });
  }

  /** Once the log is settled. */
  finish(log: Log): Findings {
    const { damaged } = this;
    const { logs, snapshots, prefix } = damaged;
    const mark = this.#mark !== null && isSameNode(this.#mark, log) ? this.#mark : null;
    const floor = mark === null ? damaged.floor : this.floor;
    const salvage = floor === null ? null : new Salvage(this.#options.files, logs);
    // The mark is synced alongside the log, and a crash may have left only the older segments in place.
    const hardState = [log, mark, salvage]
      .flatMap((one) => one?.hardState ?? [])
      .reduce(laterHardState);
    if (hardState.term !== log.hardState.term || hardState.vote !== log.hardState.vote)
      log.append(
        { hardState, truncateFrom: 0, first: 0, count: 0, pieces: [], bytes: 0 },
        () => {},
      );
    const isUnfinished = floor !== null || logs.length + snapshots.length > 0;
    const damage = this.damage ?? (isUnfinished ? `${prefix}* shows an unfinished repair` : null);
    return { damaged, mark, floor, salvage, damage };
  }
}

function isDamage({ code, cause }: RaftLogError): boolean {
  if (code === 'RAFTLOG_CORRUPT' || code === 'RAFTLOG_HEADER' || code === 'RAFTLOG_ABSENT')
    return true;
  const failure: NodeJS.ErrnoException | null = cause instanceof Error ? cause : null;
  return failure?.code === 'EIO' && failure.syscall === 'read';
}
