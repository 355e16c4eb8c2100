import type { DataCommand } from '../../commands/command.ts';
import type { Args } from '../../resp/args.ts';

/** A power of two. Forms that share a place only mislead each other's prediction. */
const PLACES = 4096;
/** After this many trials in a row that ended at a change, a form is appended without one. */
const MAX_MISSES = 16;
/** A script is told from others by its length and by this many of its last bytes. */
const NAME_BYTES = 24;
/** Such a form is still tried at the head of a pipeline, at most once in this many milliseconds. */
const PIPELINE_INTERVAL = 2;

export const NO_FORM = -1;

/** Returns the place of a command's form: its name and number of arguments, and the script that it runs. */
export function formOf({ group }: DataCommand, args: Args): number {
  const { buffer, count } = args;
  const word = group === 'scripting' ? 1 : 0;
  const end = args.end(word);
  const length = end - args.start(word);
  let hash = 31 * count + length;
  for (let i = end - Math.min(length, NAME_BYTES); i < end; i++)
    hash = (Math.imul(hash, 33) + (buffer[i] as number)) | 0;
  return (hash ^ (hash >>> 12)) & (PLACES - 1);
}

/** Predicts which writes are worth a trial, so that those that always change something do not pay for one. */
export class TrialHistory {
  readonly #misses: Uint8Array = new Uint8Array(PLACES);
  #pipelineTriedAt: number = Number.NEGATIVE_INFINITY;
  #changesBefore = 0;

  isPromising(form: number): boolean {
    return (this.#misses[form] as number) < MAX_MISSES;
  }

  /** Whatever follows an entry in a pipeline is one too, so a wrong prediction at its head costs many. */
  mayTryPipeline(now: number): boolean {
    if (now < this.#pipelineTriedAt + PIPELINE_INTERVAL) return false;
    this.#pipelineTriedAt = now;
    return true;
  }

  /** A trial has found no change. */
  hit(form: number): void {
    this.#misses[form] = 0;
  }

  /** A trial has been in vain. One that took long counts once more for each of its milliseconds. */
  missed(form: number, milliseconds: number): void {
    const misses = (this.#misses[form] as number) + 1 + Math.floor(milliseconds);
    this.#misses[form] = Math.min(MAX_MISSES, misses);
  }

  /** An entry that had no trial is about to be applied. `changes` is the dataset's count of them. */
  applying(changes: number): void {
    this.#changesBefore = changes;
  }

  /** If that entry has changed nothing, the next command of its form gets a trial again. */
  applied(form: number, changes: number): void {
    if (changes === this.#changesBefore) this.#misses[form] = MAX_MISSES - 1;
  }
}
