import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import type { Mutant } from './instrument.ts';
import type { Player, Trial } from './player.ts';

/** By the digest of a source and a test file: whether that file kills a mutant, by the mutant's name. */
export type Verdicts = Record<string, Record<string, boolean>>;

/** Plays test files against mutants, and remembers the verdicts. */
export class Hunt {
  readonly #player: Player;
  readonly #verdicts: Verdicts;
  readonly #digests = new Map<string, string>();
  #atLoad: ReadonlySet<number> | null = null;

  constructor(player: Player, verdicts: Verdicts) {
    this.#player = player;
    this.#verdicts = verdicts;
  }

  isKilled(mutant: Mutant, paths: readonly string[]): boolean {
    return paths.some((path) => this.#verdictsOf(mutant, path)[mutant.name]);
  }

  /** Plays the file against those of the mutants that it has not met in its present form. */
  async play(path: string, mutants: readonly Mutant[]): Promise<void> {
    const open = mutants.filter((mutant) => !(mutant.name in this.#verdictsOf(mutant, path)));
    if (open.length === 0) return;
    this.#atLoad ??= await this.#player.reachedAtLoad();
    const trials = (await this.#player.survey(path)).sort((a, b) => a.seconds - b.seconds);
    for (const mutant of open)
      this.#verdictsOf(mutant, path)[mutant.name] = this.#atLoad.has(mutant.id)
        ? await this.#player.killsFromLoad(path, mutant.id)
        : await this.#kills(trials, mutant);
  }

  async #kills(trials: Trial[], { id }: Mutant): Promise<boolean> {
    for (const [i, trial] of trials.entries()) {
      if (!trial.reached.has(id) || !(await this.#player.kills(trial, id))) continue;
      // The next mutant is a neighbour, which the same test is likely to kill.
      trials.unshift(...trials.splice(i, 1));
      return true;
    }
    return false;
  }

  #verdictsOf(mutant: Mutant, path: string): Record<string, boolean> {
    const key = `${this.#digestOf(mutant.file)} ${this.#digestOf(path)}`;
    this.#verdicts[key] ??= {};
    return this.#verdicts[key];
  }

  #digestOf(file: string): string {
    if (!this.#digests.has(file))
      this.#digests.set(file, createHash('sha1').update(readFileSync(file)).digest('base64'));
    return this.#digests.get(file);
  }
}
