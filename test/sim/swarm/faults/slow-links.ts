import type { Feature } from '../feature.ts';
import { anyScale } from '../random.ts';

/** Milliseconds in one direction, as between continents. */
const MAX_DELAY = 70;

const newSlowdowns = (): { running: number } => ({ running: 0 });

/** All nodes are far apart, each pair by its own distance. That excuses only a long line for locks. */
export const slowLinks: Feature = {
  name: 'slow-links',
  isBackground: true,
  chance: 0.25,
  maxSteps: 2,
  async run(run, random) {
    const { network } = run.simulation;
    const slowdowns = run.state(newSlowdowns);
    const setAll = (draw: () => number): void => {
      const names = [...run.fleet.all, ...run.fleet.allGateways].map(({ name }) => name);
      for (const [i, a] of names.entries()) {
        for (const b of names.slice(0, i)) {
          const delay = draw();
          network.setExtraDelay(a, b, delay);
          network.setExtraDelay(b, a, delay);
        }
      }
    };
    const longest = anyScale(random, 3, MAX_DELAY);
    run.say(`all links take up to ${longest} ms longer`);
    setAll(() => longest * (0.3 + 0.7 * random.float()));
    slowdowns.running++;
    run.needs.locks.roundTrip = 2 * longest;
    await run.conditions.during('lag', () => run.hold(8000));
    if (--slowdowns.running === 0) {
      setAll(() => 0);
      run.needs.locks.roundTrip = 0;
    }
    return run.fleet.nodes.length > 1;
  },
};
