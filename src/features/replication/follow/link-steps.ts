import type { Proposed } from './full-sync.ts';
import type { StepSink } from './step-sink.ts';

/** Numbers the steps that one link appends, and so knows when its file and a requested cut are applied. */
export class LinkSteps {
  sink: StepSink;
  #count = 0;
  /** The number of the step that completes the source's file. */
  #validFrom = 0;
  /** The last request for a cut, and the number of the step that has that cut. */
  #request = { number: 0, step: 0 };

  constructor(sink: StepSink) {
    this.sink = sink;
  }

  /** The source has begun a file whose last step is not appended. */
  get awaitsFile(): boolean {
    return this.#validFrom === Number.POSITIVE_INFINITY;
  }

  /** Applied offsets are those of this link's source, because its file, if any, is applied. */
  get isValid(): boolean {
    return this.#hasApplied(this.#validFrom);
  }

  fileBegins(): void {
    this.#validFrom = Number.POSITIVE_INFINITY;
  }

  add(proposed: Proposed): void {
    this.#count++;
    this.sink.add(proposed);
    if (proposed.step.kind === 'loaded') this.#validFrom = this.#count;
  }

  /** Returns the number to send to the source, and a function that tells whether the cut is applied. */
  requestCut(): { readonly number: number; readonly isApplied: () => boolean } {
    const request = { number: this.#request.number + 1, step: Number.POSITIVE_INFINITY };
    this.#request = request;
    return { number: request.number, isApplied: () => this.#hasApplied(request.step) };
  }

  /** The steps so far include the cuts for all requests up to this number. */
  answered(number: number): void {
    const request = this.#request;
    if (number >= request.number) request.step = Math.min(request.step, this.#count);
  }

  #hasApplied(step: number): boolean {
    return this.#count - this.sink.pending >= step;
  }
}
