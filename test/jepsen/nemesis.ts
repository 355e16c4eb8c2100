import { setTimeout as sleep } from 'node:timers/promises';
import type { Prng } from '../../src/base/prng.ts';
import { type Fault, type Ground, type Ongoing, pick } from './faults/fault.ts';
import type { Disturbance } from './history.ts';
import type { FaultSpan } from './record.ts';

/** Ms. Faults must last longer than an election, and peace long enough to come back. */
const SHORTEST_FAULT = 1500;
const LONGEST_FAULT = 7000;
const LONGEST_PEACE = 5000;
/** No fault takes more of a run than this part, nor does peace: a short run has several as well. */
const LARGEST_PART = 0.3;
/** How often a second fault comes on top, where there are several. */
const MIXED = 0.35;

/** A fault in force. */
interface Running extends Ongoing {
  readonly name: string;
  readonly start: number;
}

export interface Pace {
  /** Ms of the run. */
  readonly time: number;
  /** Ms between the beginnings of two faults; null: as chance has it. */
  readonly every: number | null;
}

/** Does harm for a while, again and again, by a seed. */
export class Nemesis {
  readonly spans: FaultSpan[] = [];
  readonly disturbances: Disturbance[] = [];
  /** What could not be done, one line each. */
  readonly problems: Set<string> = new Set();
  readonly #ground: Ground;
  readonly #random: Prng;
  readonly #faults: readonly Fault[];
  readonly #now: () => number;
  readonly #pace: Pace;
  /** The faults whose kind has not had its turn in this round. */
  #due: readonly Fault[] = [];

  constructor(ground: Ground, faults: readonly Fault[], now: () => number, pace: Pace) {
    this.#ground = ground;
    this.#random = ground.random;
    this.#faults = faults;
    this.#now = now;
    this.#pace = pace;
  }

  /** Returns when `isOver`, with everything mended. */
  async rage(isOver: () => boolean): Promise<void> {
    if (this.#faults.length === 0) return;
    const { time, every } = this.#pace;
    const part = time * LARGEST_PART;
    while (!isOver()) {
      const began = this.#now();
      const first = this.#next();
      const others = this.#faults.filter(
        ({ name }) =>
          kindOf(name) !== kindOf(first.name) && !(losesData(name) && losesData(first.name)),
      );
      const isMixed = others.length > 0 && this.#random.float() < MIXED;
      const chosen = isMixed ? [first, pick(this.#random, others)] : [first];
      const running: (Running | null)[] = [];
      for (const fault of chosen) running.push(await this.#begin(fault));
      await this.#wait(this.#between(SHORTEST_FAULT, Math.min(part, LONGEST_FAULT)), isOver);
      for (const one of running.reverse()) if (one !== null) await this.#end(one);
      if (chosen.some(({ name }) => losesData(name)))
        await this.#ground.readmit().catch((error) => this.#note('members', error));
      for (const { name } of chosen)
        this.disturbances.push({ name, start: began, end: this.#now() });
      const rest =
        every === null
          ? this.#random.below(Math.min(part, LONGEST_PEACE))
          : Math.max(0, began + every - this.#now());
      await this.#wait(rest, isOver);
    }
  }

  /** Kinds take turns, so that a short run has each, however many variants the others have. */
  #next(): Fault {
    if (this.#due.length === 0) this.#due = this.#faults;
    const fault = pick(this.#random, this.#due);
    this.#due = this.#due.filter(({ name }) => kindOf(name) !== kindOf(fault.name));
    return fault;
  }

  #between(least: number, most: number): number {
    return least + this.#random.below(Math.max(1, most - least));
  }

  async #wait(milliseconds: number, isOver: () => boolean): Promise<void> {
    const end = this.#now() + milliseconds;
    while (this.#now() < end && !isOver()) await sleep(50);
  }

  async #begin({ name, begin }: Fault): Promise<Running | null> {
    try {
      const begun = await begin(this.#ground);
      // What is answered from now on is answered in spite of it.
      return { ...begun, name, start: this.#now() };
    } catch (error) {
      this.#note(name, error);
      return null;
    }
  }

  async #end({ name, detail, start, end }: Running): Promise<void> {
    try {
      await end();
      this.spans.push({ name, detail, start, end: this.#now() });
    } catch (error) {
      this.#note(name, error);
    }
  }

  #note(name: string, error: unknown): void {
    this.problems.add(`${name}: ${error instanceof Error ? error.message : error}`);
  }
}

/** Two of these at once could destroy all copies of a write. */
function losesData(name: string): boolean {
  return kindOf(name) === 'members' || kindOf(name) === 'damage';
}

function kindOf(name: string): string {
  return name.split('-', 1)[0] ?? name;
}
