/**
 * Keys that blocked commands wait for, and which of them have changed. Usually nothing waits, and
 * then a change costs one comparison.
 */
export class Interests {
  /** Number of waiters by database and key. */
  readonly #waiting: Map<string, number> = new Map();
  /** In the order of their first change since the last {@link take}. */
  readonly #changed: Set<string> = new Set();
  /** Set around a change that cannot end any wait, so that it is not noted. */
  isMuted: boolean = false;
  /** Those of reads that wait on this node alone. They are kept apart, so that no entry depends on them. */
  readonly ofReads: Interests | null;

  constructor(ofReads: Interests | null = null) {
    this.ofReads = ofReads;
  }

  get isEmpty(): boolean {
    return this.#waiting.size === 0 && this.ofReads?.isEmpty !== false;
  }

  get hasChanges(): boolean {
    return this.#changed.size > 0;
  }

  add(name: string): void {
    this.#waiting.set(name, (this.#waiting.get(name) ?? 0) + 1);
  }

  remove(name: string): void {
    const left = (this.#waiting.get(name) ?? 1) - 1;
    if (left > 0) this.#waiting.set(name, left);
    else this.#waiting.delete(name);
  }

  /** A key was created, changed or deleted. */
  note(db: number, key: string): void {
    if (this.isMuted) return;
    const name = interestName(db, key);
    if (this.#waiting.has(name)) this.#changed.add(name);
    if (this.ofReads?.isEmpty === false) this.ofReads.note(db, key);
  }

  /**
   * Anything in the database may have changed. Keys are noted in name order: the order they were
   * added in differs on a node whose waiters come from a snapshot.
   */
  noteDatabase(db: number): void {
    const prefix = interestName(db, '');
    const names = [...this.#waiting.keys()].filter((name) => name.startsWith(prefix));
    for (const name of names.sort()) this.#changed.add(name);
    this.ofReads?.noteDatabase(db);
  }

  /** The keys that have changed since the last call, in the order of their first change. */
  take(): readonly string[] {
    if (this.#changed.size === 0) return NONE;
    const names = [...this.#changed];
    this.#changed.clear();
    return names;
  }
}

const NONE: readonly string[] = [];

/** Database and key as one string. */
export function interestName(db: number, key: string): string {
  return `${db}:${key}`;
}
