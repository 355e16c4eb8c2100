import { pass } from '../scene.ts';
import { cutOff, deafen } from './in-doubt.ts';

/** The default of `raft.election-hold`. */
const HOLD = 3000;
/** Beyond all that a command waits for a leader or its reply. */
const LONG = 12_000;

/**
 * An outage that spares the process of `home`, and leaves it without a majority for less than the hold time.
 * It is over when this returns. `names` narrows the kinds of outage.
 */
export function outage(cluster, home, names = Object.keys(OUTAGES)) {
  const { random, network } = cluster.simulation;
  const leader = cluster.leader() ?? home;
  const others = cluster.nodes.filter((node) => node !== home);
  const victim = leader === home ? others[random.below(others.length)] : leader;
  const kind = OUTAGES[names[random.below(names.length)]];
  const lost = { kill: victim, powerCut: victim, pause: leader, leaderCutOff: leader }[kind.name];
  const mayLast = lost !== undefined && lost !== home && isMinority(lost);
  const duration = mayLast && random.chance(0.15) ? LONG : HOLD - 1 - random.below(HOLD - 50);
  kind({ cluster, network, home, leader, victim, others, duration });
  pass(cluster, duration);
  network.healAll();
  for (const node of cluster.nodes) if (!node.machine.running) node.restart();
}

/** Whether its group has a majority without it. */
function isMinority({ server }) {
  const members = server?.node.replica?.raft.committedConfiguration.members ?? [];
  return members.filter(({ voting }) => voting).length >= 3;
}

function transfer(cluster, from, to) {
  const client = cluster.client([from.address], 5000, false);
  const id = String(to.server?.node.replica?.self ?? 0);
  client.send(['RAFT.TRANSFER_LEADER', id], () => client.close());
}

const OUTAGES = {
  kill: ({ victim }) => victim.crash('kill'),
  powerCut: ({ victim }) => victim.crash('power'),
  majorityDown: ({ others }) => {
    for (const node of others) node.crash('kill');
  },
  pause: ({ leader, duration }) => leader.machine.pause(duration),
  leaderCutOff: (s) => cutOff(s, s.leader),
  homeCutOff: (s) => cutOff(s, s.home),
  // Commands arrive and run, but neither replies nor entries come back.
  homeDeaf: deafen,
  reset: ({ network, home, victim }) =>
    network.breakConnections(home.machine.name, victim.machine.name),
  swallow: ({ network, home, victim }) =>
    network.swallowConnections(home.machine.name, victim.machine.name),
  transferAway: ({ cluster, leader, others }) =>
    transfer(
      cluster,
      leader,
      others.find((node) => node !== leader),
    ),
  transferHome: ({ cluster, leader, home }) => transfer(cluster, leader, home),
};
