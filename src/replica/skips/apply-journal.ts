import type { LogIndex, Term } from '../base/ids.ts';

export interface JournalSettings {
  /** `index` or `index:term`, several separated by blanks or commas. */
  readonly raftSkipEntry: string;
  readonly raftTrace: readonly string[];
}

/**
 * Tells the operator about entries that may crash the process or block it for long, and about those
 * that this node was told to skip.
 */
export class ApplyJournal {
  readonly #settings: JournalSettings;
  readonly #notice: (text: string) => void;
  /** The term of each entry to skip; null: any. */
  readonly #skipped: ReadonlyMap<number, number | null>;
  #namesAll = false;

  constructor(settings: JournalSettings, notice: (text: string) => void) {
    this.#settings = settings;
    this.#notice = notice;
    this.#skipped = readEntries(settings.raftSkipEntry);
  }

  /** Called before entries are applied. Returns whether {@link begins} must see each of them. */
  look(): boolean {
    this.#namesAll = this.#settings.raftTrace.includes('raftlog');
    return this.#namesAll || this.#skipped.size > 0;
  }

  /** Called before a command is applied. Returns whether to skip it. */
  begins(index: LogIndex, term: Term): boolean {
    if (this.#namesAll) this.#notice(`applying entry ${index}:${term}`);
    const wanted = this.#skipped.get(index);
    if (wanted === undefined || (wanted !== null && wanted !== term)) return false;
    this.#notice(`entry ${index}:${term} is passed over, as raft.skip-entry says`);
    return true;
  }

  /** An entry takes much time or memory, and may take more. */
  expensive(index: LogIndex, term: Term): void {
    this.#notice(`entry ${index}:${term} takes much time or memory`);
  }
}

function readEntries(text: string): Map<number, number | null> {
  const entries = new Map<number, number | null>();
  for (const word of text.split(/[ ,]+/)) {
    const [index = '', term] = word.split(':');
    if (index !== '') entries.set(Number(index), term === undefined ? null : Number(term));
  }
  return entries;
}
