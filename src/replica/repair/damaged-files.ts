import { logFiles } from '../../../raftlog/index.ts';
import { asLogIndex, asTerm } from '../../base/ids.ts';
import { fileNameOf, folderOf } from '../../base/paths.ts';
import { highest } from '../../raft/floor.ts';
import type { Position } from '../../raft/setup.ts';
import type { SnapshotStores } from '../../world/snapshot-store.ts';
import type { Files } from '../../world/world.ts';

const LOG = /^\d+$/;
const SNAPSHOT = /^\d+\.image(\.deleted)?$/;
const FLOOR = /^floor-(\d{1,16})-(\d{1,16})$/;
const NO_SPACE = 'no-space';

export { folderOf };

/** What lies beside a log while its node repairs itself: `<log>.damaged.*`. See FORMAT.md. */
export class DamagedFiles {
  readonly #files: Files;
  readonly #logPath: string;
  readonly #folder: string;
  readonly prefix: string;

  constructor(files: Files, logPath: string) {
    this.#files = files;
    this.#logPath = logPath;
    this.#folder = folderOf(logPath);
    this.prefix = `${logPath}.damaged.`;
  }

  /** Data files of damaged logs, oldest first. */
  get logs(): string[] {
    const numbers = this.#suffixes(LOG).sort((a, b) => Number(a) - Number(b));
    return numbers.map((number) => this.prefix + number);
  }

  get snapshots(): string[] {
    return this.#suffixes(SNAPSHOT).map((suffix) => this.prefix + suffix.replace('.deleted', ''));
  }

  /** It is the name of an empty file, which no torn write and no flipped byte can change. */
  get floor(): Position | null {
    const numbers = this.#suffixes(FLOOR).map((suffix) => suffix.split('-').map(Number));
    return highest(
      numbers.map(([, term = 0, index = 0]) => ({ index: asLogIndex(index), term: asTerm(term) })),
    );
  }

  /** Nothing was damaged: the node has given up its files to make room for another node's snapshot. */
  get isForSpace(): boolean {
    return this.#files.exists(this.prefix + NO_SPACE);
  }

  markAsForSpace(): void {
    this.#files.open(this.prefix + NO_SPACE, { create: true }).close();
    this.#files.syncDirectory(this.#folder);
  }

  removeSpaceMark(): void {
    this.#remove(new RegExp(`^${NO_SPACE}$`));
  }

  /** Leaves no log. The floor is durable first (SPEC, D1). */
  moveLog({ index, term }: Position): void {
    const files = this.#files;
    files.open(`${this.prefix}floor-${term}-${index}`, { create: true }).close();
    files.syncDirectory(this.#folder);
    const { data, other } = logFiles(files, this.#logPath);
    for (const path of other) files.remove(path);
    let number = this.#nextNumber;
    for (const path of data) files.rename(path, `${this.prefix}${number++}`);
    files.syncDirectory(this.#folder);
  }

  /** The store must be closed. */
  moveSnapshot(path: string): void {
    if (!this.#files.exists(path)) return;
    this.#files.rename(path, `${this.prefix}${this.#nextNumber}.image`);
    this.#files.syncDirectory(this.#folder);
  }

  removeLogs(): void {
    this.#remove(LOG);
  }

  removeFloor(): void {
    this.#remove(FLOOR);
  }

  #remove(pattern: RegExp): void {
    const suffixes = this.#suffixes(pattern);
    for (const suffix of suffixes) this.#files.remove(this.prefix + suffix);
    if (suffixes.length > 0) this.#files.syncDirectory(this.#folder);
  }

  removeSnapshots(stores: SnapshotStores, done: (error: Error | null) => void): void {
    const left = this.snapshots;
    const next = (error: Error | null): void => {
      const path = left.pop();
      if (error !== null || path === undefined) done(error);
      else stores.destroy(path, next);
    };
    next(null);
  }

  /** Keeps them for the operator, under names that no later member takes for its own. */
  archive(ending: string): void {
    for (const suffix of [...this.#suffixes(LOG), ...this.#suffixes(SNAPSHOT)])
      this.#files.rename(this.prefix + suffix, `${this.prefix}${suffix}.${ending}`);
    this.removeFloor();
    this.removeSpaceMark();
  }

  get #nextNumber(): number {
    return Math.max(0, ...this.#suffixes(/^\d/).map((name) => Number.parseInt(name, 10))) + 1;
  }

  #suffixes(pattern: RegExp): string[] {
    if (!this.#files.exists(this.#folder)) return [];
    const start = fileNameOf(this.prefix);
    return this.#files
      .list(this.#folder)
      .flatMap((name) => (name.startsWith(start) ? name.slice(start.length) : []))
      .filter((suffix) => pattern.test(suffix));
  }
}
