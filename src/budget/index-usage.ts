/** The memory of the indexes that one log entry has searched, by name. They share one limit. */
export class IndexUsage {
  readonly #weights: Map<string, number> = new Map();
  #total = 0;
  /** The first index that did not fit. Nodes differ in how far they built it, so it counts as all room. */
  #refused: string | null = null;

  #of(name: string): number {
    return this.#weights.get(name) ?? 0;
  }

  /** What the other indexes leave of `limit`. */
  roomFor(name: string, limit: number): number {
    if (this.#refused !== null && this.#refused !== name) return 0;
    return limit - (this.#total - this.#of(name));
  }

  /** The highest weight counts, because tables do not shrink. */
  note(name: string, weight: number): void {
    if (weight <= this.#of(name)) return;
    this.#total += weight - this.#of(name);
    this.#weights.set(name, weight);
  }

  noteRefusal(name: string): void {
    this.#refused ??= name;
  }
}
