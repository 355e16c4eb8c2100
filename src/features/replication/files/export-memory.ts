import { MOST_DOUBT, safeHeap } from '../../../server/memory-guard.ts';
import type { ProcessFacts } from '../../../world/world.ts';

/** Any node has room for a copy of so many bytes of records. */
const SMALL_BYTES: number = 1024 * 1024;

/** Keeps what an export holds, such as its copy of a large value, from ending the process. */
export class ExportMemory {
  readonly #process: ProcessFacts;
  /** The number of garbage collections when the memory was found full; null: it was not. */
  #fullAt: number | null = null;

  constructor(facts: ProcessFacts) {
    this.#process = facts;
  }

  /** `wait`: a garbage collection has to tell. Ask again later. */
  check(heldBytes: number): 'fits' | 'wait' | 'full' {
    if (heldBytes < SMALL_BYTES) return 'fits';
    const { limits } = this.#process;
    const { heap, total, liveHeap, live, collections } = this.#process.memory();
    const fits = (inHeap: number, inAll: number): boolean =>
      inHeap <= safeHeap(limits.heap) && inAll <= limits.usable + MOST_DOUBT;
    if (!fits(heap, total)) {
      this.#fullAt ??= collections;
      if (collections === this.#fullAt) {
        this.#process.collectGarbage();
        return 'wait';
      }
      if (!fits(liveHeap, live)) return 'full';
    }
    this.#fullAt = null;
    return 'fits';
  }
}
