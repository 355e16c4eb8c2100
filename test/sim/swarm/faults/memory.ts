import type { Feature } from '../feature.ts';
import { anyScale, between } from '../random.ts';
import { keepsAllKeys } from '../settings.ts';
import { awaitGroupOf, moment } from './targets.ts';

/**
 * A group's memory is full and free in quick turns, so that it runs out between any two steps of a
 * protocol.
 */
export const fullMemory: Feature = {
  name: 'full-memory',
  chance: 0.2,
  fits: keepsAllKeys,
  async run(run, random) {
    await moment(run, random);
    const nodes = (await awaitGroupOf(run, random, 1))?.nodes;
    if (nodes === undefined) return false;
    // Not over the network, where a delayed command could outlast the condition.
    const limit = (bytes?: string): void => {
      for (const { server, settings } of nodes)
        server?.config.supply('maxmemory', bytes ?? settings['maxmemory'] ?? '0');
    };
    let wasFull = false;
    for (let left = between(random, 1, 5); left > 0; left--) {
      limit('1');
      run.needs.pollRoom();
      await run.conditions.during('memory', () => run.sleep(anyScale(random, 1, 500)));
      wasFull ||= nodes.some(({ server }) => server?.facts.evictor.isFull);
      limit();
      run.stir();
      await run.sleep(anyScale(random, 1, 30));
    }
    return wasFull;
  },
};
