import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  rmdirSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { messageOf } from '../base/message-of.ts';
import { withRemedy } from './failure.ts';
import type { Plan } from './options.ts';

const NODE_FOLDER = /^node\d+$/;
/** The lock beside a Raft log has the log's name, whatever `raft.log-filename` is. */
const LOCK = /^\.(.+)\.lock$/;
const DEFAULT_LOG = 'redisraft.db';
const GROUP_FOLDER = /^group\d+$/;
/** This empty file exists once all groups have been formed. From then on, none may be missing. */
const FORMED = /^formed-(\d+)x(\d+)$/;

type Shape = Pick<Plan, 'groups' | 'nodes'>;

/**
 * Where a server keeps its data: a lone node in the directory itself, several in `node1`, `node2` …, and
 * several groups in `group1/node1` …
 */
export class DataFolder {
  readonly path: string;
  readonly isTemporary: boolean;
  /** Each node's `dir`. */
  readonly nodes: readonly string[];
  /** No node has any data yet. */
  readonly isNew: boolean;
  readonly #shape: Shape;
  /** The outermost directory that was created for `dir`. */
  readonly #created: string | undefined;

  constructor(dir: string | undefined, shape: Shape) {
    this.#shape = shape;
    this.isTemporary = dir === undefined;
    try {
      this.path = path.resolve(dir ?? mkdtempSync(path.join(tmpdir(), 'balsa-')));
      this.#created = createFolder(this.path);
      checkGroups(this.path, shape);
      if (shape.groups === 1) checkLayout(this.path, shape.nodes);
      this.nodes = nodeFolders(this.path, shape);
      this.isNew = !this.nodes.some(hasLog);
      for (const folder of this.nodes) createFolder(path.dirname(folder));
    } catch (cause) {
      const { code = 'BAD_CONFIG' } = cause as NodeJS.ErrnoException;
      throw withRemedy(code, `Cannot use ${dir ?? tmpdir()}: ${messageOf(cause)}`, { cause });
    }
  }

  markFormed(): void {
    const { groups, nodes } = this.#shape;
    if (groups === 1) return;
    const mark = `formed-${groups}x${nodes}`;
    for (const name of readdirSync(this.path))
      if (FORMED.test(name) && name !== mark) rmSync(path.join(this.path, name));
    writeFileSync(path.join(this.path, mark), '');
  }

  removeIfTemporary(): void {
    if (this.isTemporary) removeFolder(this.path);
  }

  /** After a failed start: removes the directories that it has created, if they hold only its locks. */
  undoCreation(): void {
    const created = this.#created;
    if (created === undefined || this.nodes.some(hasLog)) return;
    for (const node of this.nodes) {
      const names = existsSync(node) ? readdirSync(node) : [];
      for (const name of names) if (LOCK.test(name)) removeFolder(path.join(node, name));
      for (let up = node; up.length >= created.length; up = path.dirname(up))
        if (existsSync(up) && readdirSync(up).length === 0) rmdirSync(up);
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

function nodeFolders(root: string, { groups, nodes }: Shape): string[] {
  if (groups > 1)
    return numbered(root, 'group', groups).flatMap((group) => numbered(group, 'node', nodes));
  return nodes > 1 ? numbered(root, 'node', nodes) : [root];
}

function numbered(folder: string, word: string, count: number): string[] {
  return Array.from({ length: count }, (_, i) => path.join(folder, `${word}${i + 1}`));
}

/** Keys are spread over the groups, so their number cannot change from one start to the next. */
function checkGroups(root: string, { groups, nodes }: Shape): void {
  if (groups > 1 && (hasLog(root) || lastNode(root) > 0))
    throw new Error('it has the data of one group. Leave out groups, or use another dir');
  const formed = readdirSync(root)
    .map((name) => FORMED.exec(name))
    .find((match) => match !== null);
  const last = lastWithData(root, GROUP_FOLDER, (folder) => lastNode(folder) > 0);
  if (last === 0) return;
  const had = formed
    ? { groups: Number(formed[1]), nodes: Number(formed[2]) }
    : {
        groups: Math.max(2, last, groups),
        nodes: Math.max(nodes, ...numbered(root, 'group', last).map(lastNode)),
      };
  if (had.groups !== groups || had.nodes !== nodes)
    throw new Error(
      `it has the data of a sharded cluster. Use groups: ${had.groups} and nodes: ${had.nodes}, or another dir`,
    );
  const lost = formed && numbered(root, 'group', groups).find((folder) => lastNode(folder) === 0);
  if (lost)
    throw new Error(
      `the data of ${path.basename(lost)} is missing. Put it back, or use another dir`,
    );
}

function lastNode(folder: string): number {
  return lastWithData(folder, NODE_FOLDER, hasLog);
}

/** Returns the highest number among the subfolders with such a name and with data, or 0. */
function lastWithData(
  folder: string,
  pattern: RegExp,
  hasData: (folder: string) => boolean,
): number {
  const numbers = (existsSync(folder) ? readdirSync(folder, { withFileTypes: true }) : [])
    .filter((entry) => !entry.isFile() && pattern.test(entry.name))
    .filter(({ name }) => hasData(path.join(folder, name)))
    .map(({ name }) => Number(name.replace(/\D+/, '')));
  return Math.max(0, ...numbers);
}

/** With too few nodes, or in the other layout, the server would ignore data that is there. */
function checkLayout(folder: string, count: number): void {
  if (count > 1 && hasLog(folder))
    throw new Error('it has the data of one node. Use nodes: 1, or move its files into node1');
  const had = lastNode(folder);
  if (had > (count === 1 ? 0 : count))
    throw new Error(
      `it has the data of a cluster, up to node${had}. Use nodes: ${Math.max(had, 2)} or more`,
    );
}

function hasLog(folder: string): boolean {
  const names = existsSync(folder) ? readdirSync(folder) : [];
  const logs = [DEFAULT_LOG, ...names.flatMap((name) => LOCK.exec(name)?.[1] ?? [])];
  return logs.some((log) => names.includes(log));
}
