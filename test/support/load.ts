import { setTimeout as sleep } from 'node:timers/promises';
import { eventually } from '../../examples/support/eventually.ts';
import { RealNode } from './real-node.ts';

const TRICKLE_MS = 200;

/**
 * The pause between two requests of a background load. It is longer while a node's process boots: that node
 * sees none of the load, which would only take the CPU from it. Its catching up meets the full load again.
 */
export async function pace(milliseconds = 0): Promise<void> {
  if (milliseconds > 0) await sleep(milliseconds);
  for (let waited = 0; RealNode.starting > 0 && waited < TRICKLE_MS; waited += 50) await sleep(50);
}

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
        await pace();
      } catch (error) {
        this.errors.push(error instanceof Error ? error.message : String(error));
        await pace(10);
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
