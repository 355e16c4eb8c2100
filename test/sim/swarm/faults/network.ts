import type { Prng } from '../../../../src/base/prng.ts';
import { MAX_LAG } from '../checks/availability.ts';
import type { Feature } from '../feature.ts';
import type { Node } from '../fleet.ts';
import { between, pick, shuffled } from '../random.ts';
import type { Run } from '../run.ts';
import {
  anyGroup,
  anyNode,
  awaitGroupOf,
  duration,
  hasSeveralNodes,
  hasSpareCopy,
  moment,
} from './targets.ts';

/**
 * Nothing gets from one side to the other, for some milliseconds or until a wait ends. Clients still reach
 * every node.
 */
export async function separate(
  run: Run,
  side: readonly Node[],
  length: number | (() => Promise<unknown>),
  { others = run.fleet.nodes, isOneWay = false } = {},
): Promise<boolean> {
  const { network } = run.simulation;
  const rest = others.filter((node) => !side.includes(node));
  const pairs = side.flatMap((a) => rest.map((b) => [a.name, b.name] as const));
  if (pairs.length === 0) return false;
  const isTimed = typeof length === 'number';
  run.say(
    `cut${isTimed ? ` for ${length}` : ''}${isOneWay ? ', one way' : ''}: ${pairs.join(' ')}`,
  );
  for (const [a, b] of pairs) {
    network.cut(a, b);
    if (!isOneWay) network.cut(b, a);
  }
  await run.conditions.during('outage', isTimed ? () => run.hold(length) : length);
  for (const [a, b] of pairs) network.heal(a, b);
  return true;
}

function anySide(run: Run, random: Prng): Node[] {
  const { nodes } = run.fleet;
  const sides = [
    [anyNode(run, random) ?? []].flat(),
    anyGroup(run, random)?.nodes ?? [],
    shuffled(random, nodes).slice(0, between(random, 1, nodes.length)),
  ];
  return (
    pick(
      random,
      sides.filter(({ length }) => length > 0 && length < nodes.length),
    ) ?? []
  );
}

export const partition: Feature = {
  name: 'partition',
  fits: hasSeveralNodes,
  chance: 0.6,
  weight: 2,
  async run(run, random) {
    await moment(run, random);
    const [side, length] = [anySide(run, random), duration(random)];
    // A gateway is on either side, or reaches both.
    const others = run.fleet.servers.filter(({ isGateway }) => !isGateway || random.chance(0.5));
    const beside = others.filter(
      ({ isGateway }) => isGateway && side.length > 0 && random.chance(0.5),
    );
    return separate(run, [...side, ...beside], length, { others, isOneWay: random.chance(0.2) });
  },
};

/** A node runs on, but is cut off from its clients as well as from the other nodes. */
export const isolation: Feature = {
  name: 'isolation',
  chance: 0.2,
  maxSteps: 3,
  async run(run, random) {
    const node = anyNode(run, random);
    if (node === undefined) return false;
    const end = run.availability.impair([node]);
    const others = [...run.fleet.servers, run.clientMachine];
    await separate(run, [node], 500 + random.below(4000), { others });
    end();
  },
};

export const cut: Feature = {
  name: 'cut',
  fits: hasSeveralNodes,
  chance: 0.4,
  async run(run, random) {
    const one = anyNode(run, random);
    const other = pick(
      random,
      run.fleet.nodes.filter((node) => node !== one),
    );
    const [a, b] = shuffled(random, [one, other]);
    if (a === undefined || b === undefined) return false;
    await separate(run, [a], duration(random), { others: [b], isOneWay: random.chance(0.5) });
  },
};

/** Connections are reset, or a firewall forgets them. */
export function disconnect(
  run: Run,
  node: Node,
  others: readonly Node[],
  how: 'both' | 'half-open' | 'swallow',
): void {
  const { network } = run.simulation;
  run.say(`${how}: connections of ${node.name} with ${others.map(({ name }) => name)}`);
  for (const other of others) {
    const { name } = other;
    run.availability.disconnect(node, other);
    if (how === 'swallow' && other.group !== node.group) run.conditions.mark('silent-loss');
    if (how === 'swallow') network.swallowConnections(node.name, name);
    else network.breakConnections(node.name, name, how);
  }
  run.conditions.mark('outage');
}

export const reset: Feature = {
  name: 'reset',
  fits: hasSeveralNodes,
  chance: 0.5,
  weight: 2,
  async run(run, random) {
    await moment(run, random);
    const node = anyNode(run, random);
    const how = pick(random, ['both', 'both', 'half-open', 'swallow'] as const);
    const others = run.fleet.servers.filter((other) => other !== node && random.chance(0.7));
    if (node === undefined || others.length === 0) return false;
    disconnect(run, node, others, how);
  },
};

/** A follower cannot reach the leader, which leads again once it can: messages under way are outdated. */
export const awayAndBack: Feature = {
  name: 'away-and-back',
  fits: ({ shape }) => shape.groups.some((size) => size > 2),
  chance: 0.2,
  async run(run, random) {
    const group = await awaitGroupOf(run, random, 3);
    const leader = group?.leader;
    const [follower, successor] = shuffled(random, group?.nodes ?? []).filter((n) => n !== leader);
    if (leader === undefined || successor === undefined) return false;
    const apart = separate(run, [follower], 4000, { others: [leader], isOneWay: true });
    await run.sleep(50 + random.below(400));
    await run.ask(leader, 'RAFT.TRANSFER_LEADER', `${successor.replica?.self ?? 1}`);
    await run.sleep(1500 + random.below(1000));
    await run.ask(successor, 'RAFT.TRANSFER_LEADER', `${leader.replica?.self ?? 1}`);
    await apart;
    run.conditions.mark('outage');
  },
};

/** For some time, what nodes send to a follower arrives late, so that it decides on old state. */
export const lag: Feature = {
  name: 'lag',
  fits: hasSpareCopy,
  isBackground: true,
  chance: 0.4,
  async run(run, random) {
    const { fleet, simulation } = run;
    const node = pick(
      random,
      fleet.nodes.filter(({ leads }) => !leads),
    );
    if (node === undefined) return false;
    const others = fleet.nodes.filter((other) => other !== node);
    const minimum = between(random, 20, MAX_LAG);
    run.say(`${node.name} lags by ${minimum}`);
    const { latency } = simulation.network.options;
    for (const { name } of others)
      simulation.network.setLatency(name, node.name, { ...latency, minimum });
    const end = run.availability.delay(node);
    await run.conditions.during('lag', () => run.hold(10_000));
    end();
    for (const { name } of others) simulation.network.setLatency(name, node.name, latency);
  },
};
