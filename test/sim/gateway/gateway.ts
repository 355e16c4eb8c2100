import { addressOf, sharded } from '../groups/sharded-cluster.ts';
import { SimNode } from '../sim-cluster.ts';
import { group, PlainClient } from '../standalone/plain-client.ts';

let count = 0;
const logs = new WeakMap();

/**
 * A simulated machine has one process. So the applications beside a gateway run on other machines, and the
 * gateway sees their connections as if they came over loopback.
 */
export function withNeighbours(world, address: string) {
  const { network } = world;
  const listen = network.listen.bind(network);
  network.listen = (place, events) => {
    if (place.host !== '127.0.0.1') return listen(place, events);
    const accepted = (socket) => {
      const raw = socket.raw ?? socket;
      raw.ends = { ...raw.ends, remote: { ...raw.ends.remote, host: '127.0.0.1' } };
      return events.accepted(socket);
    };
    return listen({ ...place, host: address }, { ...events, accepted });
  };
  return world;
}

/** Starts a gateway of these nodes on a machine of its own. It may never get ready. */
export function bootGateway(simulation, nodes, options: readonly string[] = []): SimNode {
  const machine = simulation.machine(`gateway${++count}`);
  const seeds = nodes.map(addressOf).join(' ');
  const gateway = new SimNode(machine, ['--gateway', seeds, '--bind', '127.0.0.1', ...options]);
  const lines = [];
  logs.set(gateway, lines);
  gateway.view = (world) => {
    const log = world.process.log.bind(world.process);
    world.process.log = (line) => {
      lines.push(line);
      log(line);
    };
    return withNeighbours(world, machine.address);
  };
  gateway.boot();
  return gateway;
}

export function isServing(gateway: SimNode): boolean {
  return gateway.server?.node.state === 'up';
}

/** The helpers of a test with gateways. `nodes` are the addresses that they start with. */
function withGateways(cluster, nodes) {
  const { simulation } = cluster;
  const start = (options: readonly string[] = [], seeds = nodes): SimNode => {
    const gateway = bootGateway(simulation, seeds, options);
    cluster.until('the gateway serves', () => isServing(gateway));
    return gateway;
  };
  const through = (gateway: SimNode) => new PlainClient(simulation, gateway, gateway.address.port);
  const pass = (milliseconds: number) => simulation.run(simulation.now + milliseconds);
  return { simulation, start, through, pass };
}

/** Three nodes without a standalone port. */
export function oneGroup(seed: number, options: readonly string[] = []) {
  const { cluster } = group(seed, options);
  const helpers = withGateways(cluster, cluster.nodes);
  const atLeader = () => helpers.through(cluster.leader());
  return { ...helpers, cluster, groups: [cluster], atLeader };
}

/** The keys `b`, `c` and `a` are in the groups 0, 1 and 2. Gateways know only the nodes of the first. */
export function severalGroups(seed: number, sizes = [3, 3, 3], options: readonly string[] = []) {
  const s = sharded(seed, sizes, [...options]);
  const [cluster] = s.groups;
  const helpers = withGateways(cluster, cluster.nodes);
  const atLeader = () => helpers.through(cluster.leader());
  return { ...helpers, s, cluster, groups: s.groups, atLeader };
}

export function logOf(gateway: SimNode): string {
  return logs.get(gateway).join('\n');
}
