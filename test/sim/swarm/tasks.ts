import type { SimMachine } from '../machine/sim-machine.ts';
import type { Simulation } from '../machine/sim-world.ts';

/**
 * Async functions in virtual time. Promises only continue between events, so the simulation stops
 * whenever one is resolved, and goes on once every function waits again. A seed still decides all.
 */
export class Tasks {
  readonly #simulation: Simulation;
  readonly #failed: (error: unknown) => void;
  /** Machines that run promise-based code, with the CPU time that they had used at the last stop. */
  readonly #watched: Map<SimMachine, number> = new Map();
  #isDue = false;

  constructor(simulation: Simulation, failed: (error: unknown) => void) {
    this.#simulation = simulation;
    this.#failed = failed;
  }

  /** Waits for a callback of the simulation. */
  wait<T>(start: (done: (value: T) => void) => void): Promise<T> {
    return new Promise((resolve) =>
      start((value) => {
        this.#isDue = true;
        resolve(value);
      }),
    );
  }

  sleep(milliseconds: number): Promise<void> {
    return this.wait((done) => this.#simulation.after(milliseconds, () => done()));
  }

  /** False if it has not come true within `limit` ms. */
  async until(holds: () => unknown, limit: number, interval = 20): Promise<boolean> {
    const end = this.#simulation.now + limit;
    while (!holds()) {
      if (this.#simulation.now >= end) return false;
      await this.sleep(interval);
    }
    return true;
  }

  /** Starts a function beside the others. */
  spawn(task: () => Promise<unknown>): Promise<unknown> {
    return task().catch(this.#failed);
  }

  /** Lets promises continue after every turn of this machine. Returns a function that ends this. */
  watch(machine: SimMachine): () => void {
    this.#watched.set(machine, machine.cpuUsed);
    return () => void this.#watched.delete(machine);
  }

  /** Runs the simulation until `isOver`. Rethrows what a process throws. */
  async drive(isOver: () => boolean): Promise<void> {
    for (;;) {
      await new Promise(setImmediate);
      if (isOver()) return;
      this.#isDue = false;
      for (const machine of this.#watched.keys()) this.#watched.set(machine, machine.cpuUsed);
      this.#simulation.run(() => this.#isDue || (this.#watched.size > 0 && this.#hasTurned()));
    }
  }

  #hasTurned(): boolean {
    for (const [machine, used] of this.#watched) if (machine.cpuUsed !== used) return true;
    return false;
  }
}
