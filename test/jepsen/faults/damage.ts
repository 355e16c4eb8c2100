import { harmFolder } from '../../sim/disks/repair/damage.ts';
import { type Fault, type Ground, type Ongoing, pick } from './fault.ts';

/** The node restarts at the end, so that no damage is left unnoticed when the next comes. */
async function damage({ random, nodes, leader }: Ground, isStopped: boolean): Promise<Ongoing> {
  if (nodes.length < 3) throw new Error('the other nodes would be no majority');
  const node = random.chance(0.5) ? await leader() : pick(random, nodes);
  if (isStopped) await node.stop('SIGKILL');
  return {
    detail: `${node.name}: ${harmFolder(node.folder, random)}`,
    async end() {
      await node.stop('SIGKILL');
      await node.start();
    },
  };
}

export const damageFaults: readonly Fault[] = [
  {
    name: 'damage-stopped',
    about: 'kill -9 of a node, and a flipped byte, a cut or zeroed tail or a lost file on its disk',
    system: 'balsa',
    begin: (ground) => damage(ground, true),
  },
  {
    name: 'damage-running',
    about: 'the same damage while the node runs, and kill -9 later',
    system: 'balsa',
    begin: (ground) => damage(ground, false),
  },
];
