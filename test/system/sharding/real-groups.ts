import { SLOTS } from '../../../src/slots/key-slot.ts';
import { formatRanges, within } from '../../../src/slots/ranges.ts';
import { heldBy } from '../../../src/slots/state.ts';
import { eventually, RealCluster } from '../../support/real-cluster.ts';

/** Linked groups of real processes, with equal shares of the slots. */
export class RealGroups {
  readonly groups: RealCluster[] = [];

  static async start(
    count: number,
    size: number | readonly number[],
    options: readonly string[] = [],
  ): Promise<RealGroups> {
    const all = new RealGroups();
    const bound = (i: number): number => Math.round((i * SLOTS) / count);
    const groups = Array.from({ length: count }, (_, i) => {
      const slots = ['--raft.slot-config', `${bound(i)}:${bound(i + 1) - 1}`];
      return RealCluster.start(typeof size === 'number' ? size : size[i], [...slots, ...options]);
    });
    all.groups.push(...(await Promise.all(groups)));
    const [first] = all.ports;
    for (const { nodes } of all.groups.slice(1))
      await nodes[0].call('CLUSTER', 'MEET', '127.0.0.1', `${first}`);
    for (const node of all.nodes) {
      await eventually('all groups to be known', async () =>
        (await node.call('CLUSTER', 'SLOTS')).length === count ? true : undefined,
      );
    }
    return all;
  }

  get nodes() {
    return this.groups.flatMap(({ nodes }) => nodes);
  }

  get ports(): number[] {
    return this.nodes.map(({ port }) => port);
  }

  async state(group: number) {
    const leader = await this.groups[group].leader();
    return JSON.parse(String(await leader.call('RAFT.SLOTS', 'STATE'))).state;
  }

  /** Moves what one group has of a range to another, and asks again after an election. */
  async move(from: number, to: number, first: number, last: number): Promise<void> {
    const attempt = async () => {
      const [source, target] = [await this.state(from), await this.state(to)];
      const slots = formatRanges(within(heldBy(source, source.self), [{ first, last }]));
      if (slots === '') return true;
      await (await this.groups[from].leader()).call(
        'RAFT.SLOTS',
        'MOVE',
        target.self,
        ...slots.split(' '),
      );
      return true;
    };
    await eventually('the slots to move', () => attempt().catch(() => undefined), 120_000);
  }

  async stop(): Promise<void> {
    await Promise.all(this.groups.map((group) => group.stop()));
  }
}
