import { eventually } from '../../examples/support/eventually.ts';

/** Runs tasks over and over, each again as soon as it is done, and collects their errors. */
export class Load {
  readonly errors: string[] = [];
  /** How often a task has succeeded. */
  completed = 0;
  readonly #loops: Promise<void>[] = [];
  #running = true;

  /** Repeats `task` until {@link stop}, even if it rejects. */
  add(task: () => Promise<unknown>): void {
    this.#loops.push(this.#run(task));
  }

  async #run(task: () => Promise<unknown>): Promise<void> {
    while (this.#running) {
      try {
        await task();
        this.completed++;
      } catch (error) {
        this.errors.push(error instanceof Error ? error.message : String(error));
        await new Promise((resolve) => setTimeout(resolve, 10));
      }
    }
  }

  async stop(): Promise<void> {
    this.#running = false;
    await Promise.all(this.#loops);
  }

  /** Resolves once more than `count` further tasks have succeeded. */
  async progress(count: number): Promise<void> {
    const goal = this.completed + count;
    await eventually('tasks to go on', () => this.completed > goal || undefined);
  }
}
