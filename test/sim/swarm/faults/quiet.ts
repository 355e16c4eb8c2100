import type { Feature } from '../feature.ts';
import { between } from '../random.ts';

/**
 * Clients and steps rest for about a minute, after which idle links are closed and abandoned work is
 * dropped. Half of the time the faults under way last as long.
 */
export const quiet: Feature = {
  name: 'quiet',
  chance: 0.2,
  maxSteps: 1,
  async run(run, random) {
    run.quiet = {
      until: run.now + between(random, 59_000, 70_000),
      keepsFaults: random.chance(0.5),
    };
    await run.awaitActivity();
    run.stir();
  },
};
