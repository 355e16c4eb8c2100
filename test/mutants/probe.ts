/** What instrumented code calls for each condition. It switches on one mutant, or none. */
export class Probe {
  /** The mutants that would have changed the value of their condition. Others cannot fail this run. */
  readonly reached = new Set<number>();
  /** How many conditions were evaluated. */
  steps = 0;
  readonly #mutant: number | null;
  readonly #maxSteps: number;

  constructor(mutant: number | null, maxSteps: number) {
    this.#mutant = mutant;
    this.#maxSteps = maxSteps;
  }

  force(id: number, forced: boolean, value: unknown): unknown {
    return this.#changes(id, Boolean(value) !== forced) ? forced : value;
  }

  compare(id: number, left: number, operator: string, right: number): boolean {
    const isEqual = left <= right && left >= right;
    if (this.#changes(id, isEqual)) return !operator.endsWith('=');
    if (isEqual) return operator.endsWith('=');
    return operator.startsWith('<') ? left < right : left > right;
  }

  #changes(id: number, wouldChange: boolean): boolean {
    // This ends most endless loops long before a timeout would, and keeps the process.
    if (++this.steps > this.#maxSteps) throw new Error('The mutant does not come to an end');
    if (wouldChange && this.#mutant === null) this.reached.add(id);
    return wouldChange && id === this.#mutant;
  }
}
