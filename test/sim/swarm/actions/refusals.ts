/** An operator makes a node hold or refuse writes for a while, and asks for the status meanwhile. */
import { anyNode } from '../faults/targets.ts';
import type { Feature } from '../feature.ts';
import { between } from '../random.ts';
import { status } from './settings.ts';

export const clientPause: Feature = {
  name: 'client-pause',
  chance: 0.15,
  async run(run, random) {
    const node = anyNode(run, random);
    if (node === undefined) return false;
    const duration = between(random, 100, 4000);
    const end = run.availability.slowDown([node]);
    const { error } = await run.ask(node, 'CLIENT', 'PAUSE', `${duration}`, 'WRITE');
    await run.sleep(0.8 * duration);
    await Promise.all([status.run(run, random), run.sleep(0.2 * duration)]);
    end();
    return error === '';
  },
};

export const minReplicas: Feature = {
  name: 'min-replicas',
  chance: 0.15,
  async run(run, random) {
    const node = anyNode(run, random);
    if (node === undefined) return false;
    // Not over the network, where a delayed command could outlast the condition.
    const set = (count: number) => node.server?.config.supply('min-replicas-to-write', `${count}`);
    await run.conditions.during('min-replicas', async () => {
      set(99);
      await run.hold(between(random, 100, 4000));
      await status.run(run, random);
      set(0);
    });
  },
};
