/** Elements for each attempt that runs at a time, since other nodes want some too; and the most attempts. */
const ELEMENTS_PER_ATTEMPT = 4;
const MAX_ATTEMPTS = 64;

interface Line {
  /** One for each blocked client. */
  readonly waiting: Set<() => void>;
  running: number;
  limit: number;
}

/**
 * Lets this node's clients that pop from the same keys try one by one while those are nearly empty. Otherwise
 * all would take locks for one element, and keep its producers waiting.
 */
export class Turns {
  readonly #lines: Map<string, Line> = new Map();

  /** `attempt` must be followed by {@link end}. */
  take(keys: string, attempt: () => void): void {
    const line = this.#lines.get(keys) ?? { waiting: new Set(), running: 0, limit: 1 };
    this.#lines.set(keys, line);
    line.waiting.add(attempt);
    this.#advance(keys, line);
  }

  /** Whether the attempt had not begun. */
  cancel(keys: string, attempt: () => void): boolean {
    return this.#lines.get(keys)?.waiting.delete(attempt) === true;
  }

  /** Begins the attempt out of turn, unless it has begun. */
  skip(keys: string, attempt: () => void): void {
    const line = this.#lines.get(keys);
    if (line?.waiting.delete(attempt) !== true) return;
    line.running++;
    attempt();
  }

  /** `backlog`: the elements that the attempt has seen. */
  end(keys: string, backlog: number): void {
    const line = this.#lines.get(keys) as Line;
    line.running--;
    line.limit = Math.max(1, Math.min(Math.floor(backlog / ELEMENTS_PER_ATTEMPT), MAX_ATTEMPTS));
    this.#advance(keys, line);
  }

  #advance(keys: string, line: Line): void {
    for (const attempt of line.waiting) {
      if (line.running >= line.limit) return;
      line.waiting.delete(attempt);
      line.running++;
      attempt();
    }
    if (line.running === 0) this.#lines.delete(keys);
  }
}
