import { asNodeId, NO_NODE, type NodeId } from '../../../base/ids.ts';
import { messageOf } from '../../../base/message-of.ts';
import { fileNameOf } from '../../../base/paths.ts';
import type { Files } from '../../../world/world.ts';

/**
 * - `expected`: while it was empty, another group called it as a member of a sharded cluster.
 * - `quarantined`: its group was founded in the place of a lost one.
 * - `copied`: its files are a copy of those of a node that runs elsewhere.
 */
export type Mark = 'expected' | 'quarantined' | 'copied';

export interface SideFile {
  readonly files: Files;
  readonly path: string;
}

/** What the files beside a node's log say about the node while it has no log. */
export class Markers {
  readonly #files: Files;
  readonly #directory: string;
  readonly #logPath: string;

  constructor(files: Files, directory: string, logPath: string) {
    this.#files = files;
    this.#directory = directory;
    this.#logPath = logPath;
  }

  /** An id under which this node has never voted or stored an entry for a leader; 0: none. */
  get reservedId(): NodeId {
    return asNodeId(Number(this.#find(/^(\d+)\.reserved$/)?.[1] ?? NO_NODE));
  }

  /** A file that shows that this node was a member once; null: there is none. */
  get formerMembership(): string | null {
    const found = this.#find(/^(\d+\.bak|image|mark)$/);
    return found === undefined ? null : `${this.#logPath}.${found[0]}`;
  }

  /** Where a server keeps what it knows of a sharded cluster outside its log. */
  get groupsFile(): SideFile {
    return { files: this.#files, path: `${this.#logPath}.groups` };
  }

  /** Where a member keeps the addresses of that cluster's servers. */
  get serversFile(): SideFile {
    return { files: this.#files, path: `${this.#logPath}.servers` };
  }

  /** For hosted witnesses. Named after the log, because several servers may share a `dir`. */
  get witnessesFolder(): SideFile {
    return { files: this.#files, path: `${this.#logPath}.witnesses` };
  }

  pathOf(mark: Mark): string {
    return `${this.#logPath}.${mark}`;
  }

  has(mark: Mark): boolean {
    return this.#files.exists(this.pathOf(mark));
  }

  /** Returns why the file could not be made, or null. */
  mark(mark: Mark): string | null {
    try {
      this.#files.open(this.pathOf(mark), { create: true }).close();
      this.#files.syncDirectory(this.#directory);
      return null;
    } catch (error) {
      return `cannot write ${this.pathOf(mark)}: ${messageOf(error)}`;
    }
  }

  unmark(mark: Mark): void {
    if (this.has(mark)) this.#files.remove(this.pathOf(mark));
  }

  reserve(id: NodeId): void {
    this.#files.open(`${this.#logPath}.${id}.reserved`, { create: true }).close();
    this.#files.syncDirectory(this.#directory);
  }

  /** Must precede the node's first act as a member: if it loses its log, it needs a new id. */
  release(): void {
    const id = this.reservedId;
    if (id === NO_NODE) return;
    this.#files.remove(`${this.#logPath}.${id}.reserved`);
    this.#files.syncDirectory(this.#directory);
  }

  /** Matches what follows the log's name and a dot. */
  #find(suffix: RegExp): RegExpExecArray | undefined {
    if (!this.#files.exists(this.#directory)) return undefined;
    const prefix = `${fileNameOf(this.#logPath)}.`;
    return this.#files
      .list(this.#directory)
      .filter((name) => name.startsWith(prefix))
      .map((name) => suffix.exec(name.slice(prefix.length)))
      .find((match) => match !== null);
  }
}
