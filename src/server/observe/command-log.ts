import type { LoggedCommand } from '../../commands/observer.ts';

/** Entries that the leader has reported as slow, and that this node may not have applied yet. */
const MAX_REPORTED = 10_000;

interface Line extends LoggedCommand {
  /** The log entry, if this node has applied it without knowing its client; otherwise 0. */
  readonly index: number;
}

/** The latest commands that were slow or large; newest first. */
export class CommandLog {
  readonly #maxLength: () => number;
  #lines: Line[] = [];
  readonly #reported: number[] = [];
  #nextId = 0;

  constructor(maxLength: () => number) {
    this.#maxLength = maxLength;
  }

  get commands(): readonly LoggedCommand[] {
    return this.#lines;
  }

  add(line: Omit<Line, 'id'>): void {
    while ((this.#reported[0] ?? line.index) < line.index) this.#reported.shift();
    if (this.#reported[0] === line.index) return;
    this.#lines.unshift({ ...line, id: this.#nextId++ });
    const maxLength = this.#maxLength();
    if (this.#lines.length > maxLength) this.#lines.length = maxLength;
  }

  /** The leader reports on a proxied write. This node applies it too, and must log it only once. */
  supersede(index: number): void {
    this.#lines = this.#lines.filter((line) => line.index !== index);
    this.#reported.push(index);
    if (this.#reported.length > MAX_REPORTED) this.#reported.shift();
  }

  clear(): void {
    this.#lines = [];
  }
}
