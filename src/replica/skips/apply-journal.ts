import { type LogIndex, NO_INDEX, type Term } from '../../base/ids.ts';

export interface JournalSettings {
  /** `index:term:checksum`, `index:term` or `index`; several are separated by blanks or commas. */
  readonly raftSkipEntry: string;
  readonly raftTrace: readonly string[];
}

/** Names one entry among those of all clusters: the checksum covers the log up to it. */
export interface EntryId {
  readonly index: LogIndex;
  readonly term: Term;
  readonly chain: number;
}

/**
 * What to leave out. `entry` skips as `skip-entry.ts` describes. `command` skips only the command: that is
 * what a name without a checksum means in balsa 0.2, and nodes of both releases must agree.
 */
export type Skip = 'entry' | 'command' | null;

interface Log {
  notice(text: string): void;
  warning(text: string): void;
}

export function entryName({ index, term, chain }: EntryId): string {
  return `${index}:${term}:${(chain >>> 0).toString(16).padStart(8, '0')}`;
}

/**
 * Tells the operator about entries that crash the process or may block it for long, and about those
 * that this node was told to skip.
 */
export class ApplyJournal {
  /** The last entry that this process has skipped by its full name. */
  lastSkipped: LogIndex = NO_INDEX;
  readonly log: Log;
  readonly #settings: JournalSettings;
  readonly #names: readonly string[];
  /** The term and checksum of each name in `raft.skip-entry`, by its index. */
  readonly #byIndex: Map<number, string[][]> = new Map();
  #isTracing = false;

  constructor(settings: JournalSettings, log: Log) {
    this.#settings = settings;
    this.log = log;
    this.#names = settings.raftSkipEntry.split(/[ ,]+/).filter((name) => name !== '');
    for (const name of this.#names) {
      const [index, ...rest] = name.split(':');
      this.#byIndex.set(Number(index), [...(this.#byIndex.get(Number(index)) ?? []), rest]);
    }
  }

  /** Called before entries are applied. Returns whether {@link begins} must see each of them. */
  look(): boolean {
    this.#isTracing = this.#settings.raftTrace.includes('raftlog');
    return this.#isTracing || this.#names.length > 0;
  }

  /** Called before an entry is applied. Returns what of it to skip. */
  begins(id: EntryId, isCommand: boolean): Skip {
    if (this.#isTracing) this.log.notice(`applying entry ${entryName(id)}`);
    const wanted = this.#byIndex.get(id.index);
    if (wanted === undefined) return null;
    const name = entryName(id);
    const fitting = wanted.filter(
      ([term = id.term, checksum]) =>
        Number(term) === id.term && (checksum === undefined || name.endsWith(`:${checksum}`)),
    );
    if (fitting.some((parts) => parts.length === 2)) {
      this.lastSkipped = id.index;
      const kept = isCommand ? '' : '. It holds no command, and what it changes stays in force';
      this.log.warning(`entry ${name} is passed over, as raft.skip-entry says${kept}`);
      return 'entry';
    }
    if (fitting.length > 0 && isCommand) {
      this.log.notice(`entry ${id.index}:${id.term} is passed over, as raft.skip-entry says`);
      return 'command';
    }
    this.log.warning(
      `Entry ${name} is applied: raft.skip-entry has its index, but not this whole name. Check that ` +
        'the setting is meant for this group',
    );
    return null;
  }

  /** Names a costly entry while it still runs, in case the process does not survive it. */
  expensive(id: EntryId): void {
    this.log.notice(`entry ${entryName(id)} takes much time or memory`);
  }

  /** The process is about to end. What the entry has changed so far is only in memory. */
  crashed(id: EntryId): void {
    const name = entryName(id);
    this.log.warning(
      `Log entry ${name} has crashed this node. No data is lost. If it crashes every node at every ` +
        `start, start all of them with --raft.skip-entry ${[...this.#names, name].join(',')} to go on ` +
        'without it. See "An entry that ends every node" in docs/troubleshooting.md',
    );
  }
}
