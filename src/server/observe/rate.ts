const SAMPLES = 16;

/** How fast a counter grows: the mean of the latest samples. */
export class Rate {
  readonly #samples: number[] = [];
  #last = 0;

  sample(total: number, elapsedMs: number): void {
    this.#samples.push(((total - this.#last) * 1000) / elapsedMs);
    if (this.#samples.length > SAMPLES) this.#samples.shift();
    this.#last = total;
  }

  get perSecond(): number {
    return this.#samples.reduce((sum, rate) => sum + rate, 0) / Math.max(1, this.#samples.length);
  }

  /** The counter starts over at 0. */
  reset(): void {
    this.#samples.length = 0;
    this.#last = 0;
  }
}
