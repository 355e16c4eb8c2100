import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { messageOf } from '../base/message-of.ts';
import { Failure } from './failure.ts';

const NODE_FOLDER = /^node\d+$/;
/** The lock beside a Raft log has the log's name, whatever `raft.log-filename` is. */
const LOCK = /^\.(.+)\.lock$/;
const DEFAULT_LOG = 'redisraft.db';

/** Where a server keeps its data: a lone node in the directory itself, several in `node1`, `node2` … */
export class DataFolder {
  readonly path: string;
  readonly isTemporary: boolean;
  /** Each node's `dir`. */
  readonly nodes: readonly string[];
  /** The outermost directory that was created for `dir`. */
  readonly #created: string | undefined;

  constructor(dir: string | undefined, count: number) {
    this.isTemporary = dir === undefined;
    try {
      this.path = path.resolve(dir ?? mkdtempSync(path.join(tmpdir(), 'balsa-')));
      this.#created = createFolder(this.path);
      checkLayout(this.path, count);
    } catch (cause) {
      const { code = 'BAD_CONFIG' } = cause as NodeJS.ErrnoException;
      throw new Failure(code, `Cannot use ${dir ?? tmpdir()}: ${messageOf(cause)}`, { cause });
    }
    const folderOf = (i: number): string => path.join(this.path, `node${i + 1}`);
    this.nodes = count === 1 ? [this.path] : Array.from({ length: count }, (_, i) => folderOf(i));
  }

  removeIfTemporary(): void {
    if (this.isTemporary) removeFolder(this.path);
  }

  /** After a failed start: removes the directories that it has created, unless they hold data. */
  undoCreation(): void {
    if (this.#created === undefined || !existsSync(this.path)) return;
    if (this.nodes.some((folder) => existsSync(folder) && hasLog(folder))) return;
    removeFolder(this.path);
    const isCreated = (folder: string): boolean => folder.length >= (this.#created?.length ?? 0);
    for (let up = path.dirname(this.path); isCreated(up); up = path.dirname(up)) {
      if (readdirSync(up).length > 0) return;
      rmdirSync(up);
    }
  }
}

/**
 * Returns the outermost directory that it has created. Node's own `recursive` loops for ever where the
 * system refuses with ENOENT, as in /proc.
 */
function createFolder(folder: string): string | undefined {
  if (existsSync(folder)) return undefined;
  const outer = createFolder(path.dirname(folder));
  try {
    mkdirSync(folder, { mode: 0o700 });
  } catch (error) {
    // Another program may be creating the same one.
    if ((error as NodeJS.ErrnoException).code === 'EEXIST') return undefined;
    throw error;
  }
  return outer ?? folder;
}

function removeFolder(folder: string): void {
  rmSync(folder, { recursive: true, force: true, maxRetries: 3 });
}

/** With too few nodes, or in the other layout, the server would ignore data that is there. */
function checkLayout(folder: string, count: number): void {
  if (count > 1 && hasLog(folder))
    throw new Error('it has the data of one node. Use nodes: 1, or move its files into node1');
  const numbers = readdirSync(folder, { withFileTypes: true })
    .filter((entry) => entry.isDirectory() && NODE_FOLDER.test(entry.name))
    .filter(({ name }) => hasLog(path.join(folder, name)))
    .map(({ name }) => Number(name.slice('node'.length)));
  const had = Math.max(0, ...numbers);
  if (had > (count === 1 ? 0 : count))
    throw new Error(
      `it has the data of a cluster, up to node${had}. Use nodes: ${Math.max(had, 2)} or more`,
    );
}

function hasLog(folder: string): boolean {
  const names = readdirSync(folder);
  const logs = [DEFAULT_LOG, ...names.flatMap((name) => LOCK.exec(name)?.[1] ?? [])];
  return logs.some((log) => names.includes(log));
}
