import { pass, scene } from '../scene.ts';

/** A scene, and the node that `relayed` is connected to. */
export function failoverScene(seed, options = []) {
  const s = scene(seed, options);
  const [home, third] = s.followers;
  s.cluster.ask(s.relayed, ['SET', 'connected', '1']);
  s.cluster.ask(s.direct, ['PING']);
  s.cluster.converge();
  return { ...s, home, third, network: s.cluster.simulation.network };
}

/** What `home` sends still arrives and runs, but it hears nothing of that. */
export function deafen({ cluster, network, home }) {
  for (const { machine } of cluster.nodes) {
    if (machine !== home.machine) network.cut(machine.name, home.machine.name);
  }
}

/** Cuts a node off from the other nodes, but not from its clients. */
export function cutOff({ cluster }, node) {
  const others = cluster.nodes.filter((other) => other !== node);
  for (const { machine } of others) {
    cluster.simulation.network.cut(node.machine.name, machine.name);
    cluster.simulation.network.cut(machine.name, node.machine.name);
  }
}

/** What was on its way from the leader to `home` stays lost. */
export function killLeader({ cluster, network, leader, home }) {
  pass(cluster, 100);
  leader.crash('power');
  for (const { machine } of cluster.nodes) {
    if (machine !== leader.machine && machine !== home.machine)
      network.heal(machine.name, home.machine.name);
  }
}

/** Waits for the replies of commands under way. */
export function repliesOf({ cluster }, ...commands) {
  cluster.until('all are answered', () => commands.every(({ outcome }) => outcome !== null));
  return commands.map(({ reply }) => reply);
}

/** Moves the log of these nodes past everything that has happened. */
export function compact({ cluster }, ...nodes) {
  for (const node of nodes) {
    const client = cluster.client([node.address]);
    cluster.ask(client, ['SET', 'filler', '1']);
    pass(cluster, 20);
    cluster.ask(client, ['RAFT.DEBUG', 'COMPACT']);
  }
}

export function snapshotsReceived(node) {
  return node.server.node.replica.snapshots.received;
}
