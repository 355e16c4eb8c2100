import { contentOf, SimReplica } from '../../feed/sim-replica.ts';
import type { Feature } from '../feature.ts';
import type { Group } from '../fleet.ts';
import type { Run } from '../run.ts';
import { levelOf } from '../settings.ts';

/** Milliseconds in which a replica of a healthy group must catch up. */
const LIMIT = 60_000;

const newReplicas = (): Map<Group, SimReplica> => new Map();

/** Keeps a replica connected to the members of each group. */
function attach(run: Run): void {
  const all = run.state(newReplicas);
  const { requirepass } = run.scenario.settings;
  const greeting = [...(requirepass ? [['AUTH', requirepass]] : []), ['REPLCONF', 'capa', 'balsa']];
  for (const group of run.fleet.groups) {
    const addresses = group.nodes.filter(({ isVoter }) => isVoter).map(({ address }) => address);
    const replica = all.get(group);
    if (replica === undefined)
      all.set(group, new SimReplica(run, addresses, greeting, run.newMachine('replica')));
    else if (JSON.stringify(addresses) !== JSON.stringify(replica.addresses))
      replica.moveTo(addresses);
  }
}

async function compare(run: Run, group: Group, replica: SimReplica): Promise<void> {
  const isLevel = (): boolean => {
    const source = group.leader?.replica?.keyspace;
    if (!replica.isOnline || source === undefined || source.hasDue(source.clock)) return false;
    return source.feed?.id === replica.id && source.feed.offset === replica.offset;
  };
  const what = `the replica of group ${group.name}`;
  if (!(await run.tasks.until(isLevel, LIMIT)))
    return run.fail('recovery', `${what} does not catch up: ${replica.refusals.at(-1)}`);
  const [copy, original] = [replica, group.leader.replica].map(({ keyspace }) =>
    contentOf(keyspace),
  );
  const key = Object.keys({ ...copy, ...original }).find((one) => copy[one] !== original[one]);
  if (key !== undefined)
    run.fail('history', `${what} has ${copy[key]} in ${key}, and not ${original[key]}`);
  run.count('replicas compared');
}

/** A Redis replica of each group ends up with that group's keys, and with none that it has borrowed. */
export const replicas: Feature = {
  name: 'replicas',
  chance: 0.15,
  fits: (draft) => levelOf(draft) > 2,
  async run(run) {
    while (!run.isEnding) {
      attach(run);
      await run.sleep(500);
    }
  },
  async check(run) {
    attach(run);
    for (const group of run.fleet.groups)
      await compare(run, group, run.state(newReplicas).get(group));
  },
};
