import { slotOfKey } from '../src/slots/key-slot.ts';
import { ShardedCluster } from '../test/sim/groups/sharded-cluster.ts';
import { Simulation } from '../test/sim/machine/sim-world.ts';

/**
 * Writes per virtual second with more and more groups of three, in the simulator, where every server has a
 * machine of its own. The processors are slow, so that each leader is saturated. GROUPS='1 2 4'.
 */
const CPU = { turn: 0.05, event: 0.02, call: 0.05, kilobyte: 0.2, clockRead: 0.002 };
const CLIENTS_PER_GROUP = 40;
const WARM_UP = 300;
/** One whole interval of the exchange of slot maps, which all groups make at about the same time. */
const MEASURED = 5000;
const VALUE = 'v'.repeat(64);

function writesPerSecond(groups: number): number {
  const simulation = new Simulation({ seed: 1, cpu: CPU, network: { splitChance: 0 } });
  const cluster = new ShardedCluster(simulation).form(Array.from({ length: groups }, () => 3));
  let writes = 0;
  for (let group = 0; group < groups; group++) {
    const leader = cluster.leader(group);
    const keys: string[] = [];
    for (let i = 0; keys.length < CLIENTS_PER_GROUP; i++) {
      if (cluster.view(leader).serves(slotOfKey(`key:${i}`))) keys.push(`key:${i}`);
    }
    for (const key of keys) {
      const client = cluster.client(leader);
      const next = (): void => {
        client.send(['SET', key, VALUE], (outcome) => {
          if (outcome.kind === 'reply' && outcome.reply?.text === 'OK') writes++;
          next();
        });
      };
      next();
    }
  }
  cluster.pass(WARM_UP);
  writes = 0;
  cluster.pass(MEASURED);
  return (writes * 1000) / MEASURED;
}

let single = 0;
console.log('groups  writes/s  of linear');
for (const groups of (process.env['GROUPS'] || '1 2 4 8 16').split(' ').map(Number)) {
  const rate = writesPerSecond(groups);
  single ||= rate / groups;
  const share = (rate / groups / single).toFixed(3);
  console.log(`${String(groups).padStart(6)}${rate.toFixed(0).padStart(10)}${share.padStart(11)}`);
}
