import type { Shared } from '../../server/node/shared.ts';

const MAX_WAITS = 10_000;

interface Wait {
  readonly holds: () => boolean;
  readonly deadline: number;
  readonly done: (holds: boolean) => void;
}

/** Requests that wait until something is true of this node. */
export class Waits {
  readonly #host: Shared;
  #waits: Wait[] = [];

  constructor(host: Shared) {
    this.#host = host;
    host.events.turnEnded.add(() => this.#look());
    host.events.tick.add(() => this.#look());
  }

  until(holds: () => boolean, timeout: number, done: (holds: boolean) => void): void {
    if (holds()) done(true);
    else if (this.#waits.length >= MAX_WAITS) done(false);
    else {
      this.#waits.push({ holds, deadline: this.#host.now() + timeout, done });
      this.#host.node.replica?.awaitCommits();
    }
  }

  #look(): void {
    if (this.#waits.length === 0) return;
    this.#host.node.replica?.awaitCommits();
    const waits = this.#waits;
    this.#waits = [];
    for (const wait of waits) {
      const holds = wait.holds();
      if (holds || this.#host.now() >= wait.deadline) wait.done(holds);
      else this.#waits.push(wait);
    }
  }
}
