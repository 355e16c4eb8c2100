import { Prng } from '../src/base/prng.ts';
import { slotOfKey } from '../src/slots/key-slot.ts';
import { ShardedCluster } from '../test/sim/groups/sharded-cluster.ts';
import { Simulation } from '../test/sim/machine/sim-world.ts';

/**
 * Writes per virtual second with more and more groups of three, in the simulator, where every server has a
 * machine of its own. The processors are slow, so that each leader is saturated. GROUPS='1 2 4'.
 * Clients use the leaders' standalone ports. In the second run every tenth write is an MSET in two groups.
 */
const CPU = { turn: 0.05, event: 0.02, call: 0.05, kilobyte: 0.2, clockRead: 0.002 };
const CLIENTS_PER_GROUP = 40;
const WARM_UP = 300;
/** One whole interval of the exchange of slot maps, which all groups make at about the same time. */
const MEASURED = 5000;
const VALUE = 'v'.repeat(64);

const STANDALONE_PORT = 6400;

function writesPerSecond(groups: number, crossShare: number): number {
  const simulation = new Simulation({ seed: 1, cpu: CPU, network: { splitChance: 0 } });
  const cluster = new ShardedCluster(simulation, [
    '--raft.standalone-port',
    `${STANDALONE_PORT}`,
  ]).form(Array.from({ length: groups }, () => 3));
  const leaders = cluster.groups.map((_, i) => cluster.leader(i));
  const names = Array.from({ length: 1000 * groups }, (_, i) => `key:${i}`);
  const keys = leaders.map((leader) =>
    names.filter((key) => cluster.view(leader).serves(slotOfKey(key))),
  );
  const random = new Prng(0, 1);
  const keyIn = (group: number): string => keys[group][random.below(keys[group].length)];
  let writes = 0;
  for (const [group, { address }] of leaders.entries()) {
    for (let i = 0; i < CLIENTS_PER_GROUP; i++) {
      const client = cluster.client({ address: { ...address, port: STANDALONE_PORT } });
      const next = (): void => {
        const words =
          random.below(100) < 100 * crossShare
            ? [
                'MSET',
                keyIn(group),
                VALUE,
                keyIn((group + 1 + random.below(groups - 1)) % groups),
                VALUE,
              ]
            : ['SET', keyIn(group), VALUE];
        client.send(words, (outcome) => {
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
console.log('groups  writes/s  of linear  with 10 % across groups');
for (const groups of (process.env['GROUPS'] || '1 2 4 8 16').split(' ').map(Number)) {
  const rate = writesPerSecond(groups, 0);
  single ||= rate / groups;
  const share = (rate / groups / single).toFixed(3);
  const across = groups === 1 ? '' : (writesPerSecond(groups, 0.1) / rate).toFixed(3);
  console.log(
    `${String(groups).padStart(6)}${rate.toFixed(0).padStart(10)}${share.padStart(11)}${across.padStart(25)}`,
  );
}
