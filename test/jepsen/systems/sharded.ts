import { setTimeout as sleep } from 'node:timers/promises';
import type { Prng } from '../../../src/base/prng.ts';
import { SLOTS } from '../../../src/slots/key-slot.ts';
import { formatRanges, within } from '../../../src/slots/ranges.ts';
import { served } from '../../../src/slots/state.ts';
import { pick } from '../faults/fault.ts';
import { REGIONS } from '../regions.ts';
import { Balsa, type BalsaOptions } from './balsa.ts';
import type { Node } from './node.ts';
import { cannot, type System } from './system.ts';

const SETTLE_TIMEOUT = 90_000;

async function slotStateOf(node: Node) {
  return JSON.parse(String(await node.call('RAFT.SLOTS', 'STATE')));
}

/** Several groups of balsa nodes, each with a share of the slots. */
export class Sharded implements System {
  readonly electionTimeout = 1000;
  readonly nodes: readonly Node[];
  readonly addresses: Balsa['addresses'];
  readonly groups: readonly Balsa[];
  /** The group whose leader the faults aim at. It changes with each move. */
  #watched = 0;

  constructor(options: BalsaOptions, count: number) {
    const { hosts } = options.hosts;
    const part = (total: number, i: number): number => Math.round((total * i) / count);
    this.groups = Array.from({ length: count }, (_, i) => {
      const own = hosts.slice(part(hosts.length, i), part(hosts.length, i + 1));
      const slots = ['--raft.slot-config', `${part(SLOTS, i)}:${part(SLOTS, i + 1) - 1}`];
      return new Balsa({
        ...options,
        hosts: { ...options.hosts, hosts: own },
        leaderZone: options.leaderZone && REGIONS[i % REGIONS.length],
        words: [...options.words, ...slots],
      });
    });
    this.nodes = this.groups.flatMap(({ nodes }) => nodes);
    this.addresses = this.groups.flatMap(({ addresses }) => addresses);
  }

  readonly promote = cannot('promote: its nodes elect their leader');

  async start(): Promise<void> {
    await Promise.all(this.groups.map((group) => group.start()));
    const { address, port } = this.nodes[0].host;
    for (const { nodes } of this.groups.slice(1))
      await nodes[0].order('CLUSTER', 'MEET', address, String(port));
    await this.recover();
    await this.readmit();
  }

  #groupOf(node: Node): Balsa {
    return this.groups.find(({ nodes }) => nodes.includes(node));
  }

  join(node: Node): Promise<void> {
    return this.#groupOf(node).join(node);
  }

  async expel(node: Node): Promise<void> {
    await this.#groupOf(node).leader();
    await this.#groupOf(node).expel(node);
  }

  wipe(node: Node): Promise<void> {
    return this.#groupOf(node).wipe(node);
  }

  async readmit(): Promise<void> {
    await Promise.all(this.groups.map((group) => group.readmit(true)));
  }

  leader(): ReturnType<System['leader']> {
    return this.groups[this.#watched].leader();
  }

  /** Moves what one group has of a random half of the slots to another group. */
  async move(random: Prng): Promise<void> {
    this.#watched = random.below(this.groups.length);
    const { node: name } = await this.leader();
    const source = this.nodes.find((node) => node.name === name);
    if (source === undefined) throw new Error('the group has no leader');
    const { state } = await slotStateOf(source);
    const first = random.below(SLOTS) - SLOTS / 4;
    const slots = within(served(state), [{ first: Math.max(0, first), last: first + SLOTS / 2 }]);
    const target = pick(
      random,
      state.groups.filter(({ id, status }) => id !== state.self && status === 'active'),
    );
    if (slots.length > 0)
      await source.order('RAFT.SLOTS', 'MOVE', target.id, ...formatRanges(slots).split(' '));
  }

  async recover(): Promise<void> {
    await Promise.all(this.groups.map((group) => group.recover()));
    for (
      const deadline = performance.now() + SETTLE_TIMEOUT;
      performance.now() < deadline;
      await sleep(200)
    ) {
      const states = (await Promise.all(this.nodes.map(slotStateOf))).map(({ state }) => state);
      const isStill = states.every(
        (state) => state?.departure === null && state.groups.length === this.groups.length,
      );
      if (isStill && new Set(states.map(({ ranges }) => JSON.stringify(ranges))).size === 1) return;
    }
    throw new Error('the groups did not agree on their slots again');
  }

  async inspect(): Promise<readonly string[]> {
    return (await Promise.all(this.groups.map((group) => group.inspect()))).flat();
  }
}
