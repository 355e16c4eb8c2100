/** Faults while a client's writes are on their way through one group. */
import type { Prng } from '../../../../../src/base/prng.ts';
import { JournalClient, journals } from '../../clients/journals.ts';
import type { Feature } from '../../feature.ts';
import type { Group, Node } from '../../fleet.ts';
import { between, pick } from '../../random.ts';
import type { Run } from '../../run.ts';
import { slowSyncs } from '../disks.ts';
import { disconnect, separate } from '../network.ts';
import { keepDown, keepPaused } from '../processes.ts';
import { awaitGroupOf, hasSeveralNodes, orGateway, tagsOf } from '../targets.ts';
import { compact, type Moment, proxyTimeout, RESETS, strikeAt } from './strikes.ts';

/**
 * A follower hears nothing from its leader while its client's writes are committed, and the others compact
 * their logs. Only a snapshot can then tell it what has become of them.
 */
async function missEntries(run: Run, random: Prng, group: Group, node: Node): Promise<boolean> {
  const { leader } = group;
  const client = new JournalClient(run, random, node);
  await client.connection.call('PING');
  let ends: Promise<unknown>[] = [];
  const miss = async (): Promise<void> => {
    const writing = client.send({ reads: pick(random, [0, 0.4]), tags: tagsOf(group).slice(0, 2) });
    await run.hold(between(random, 20, 200));
    // A leader keeps the entries for a follower whose connection it still has.
    disconnect(run, node, [leader], 'both');
    const mates = group.nodes.filter((one) => one !== node && one.isVoter);
    await Promise.all(mates.map((mate) => compact(run, mate)));
    ends = random.chance(0.3) ? [writing, keepDown(run, random, [leader], 1000)] : [writing];
  };
  run.stir();
  const hasStruck = await separate(run, [leader], miss, { others: [node], isOneWay: true });
  await Promise.all(ends);
  client.connection.close();
  return hasStruck;
}

/** The leader stands still with a pipeline in its socket, until the node that has sent it has given up. */
async function freezeLeader(run: Run, random: Prng, group: Group, node: Node): Promise<boolean> {
  const client = new JournalClient(run, random, node);
  const mix = { reads: 0, scripts: 0, tags: tagsOf(group).slice(0, 1) };
  await client.send(mix);
  const { leader } = group;
  const isFrozen = leader !== undefined && leader !== node;
  if (isFrozen) {
    const length = proxyTimeout(run) + between(random, 200, 600);
    await Promise.all([keepPaused(run, [leader], length), client.send(mix)]);
  }
  client.connection.close();
  return isFrozen;
}

/** A leader takes a pipeline that it can neither confirm nor commit, and stays cut off until it gives up. */
async function strandLeader(run: Run, random: Prng, group: Group): Promise<boolean> {
  const { leader } = group;
  const client = new JournalClient(run, random, leader);
  await client.connection.call('PING');
  const send = (): Promise<void> =>
    client.send({ reads: 0.5, scripts: 0, tags: tagsOf(group).slice(0, 2), least: 6 });
  const hasStruck = await separate(run, [leader], send);
  client.connection.close();
  return hasStruck;
}

/** A pipeline has reached the leader, which has yet to commit its writes, or to send their replies. */
export const inWrite: Feature = {
  name: 'aim-at-write',
  chance: 0.6,
  weight: 2,
  fits: (draft) => hasSeveralNodes(draft) && journals.fits(draft),
  prepare: journals.prepare,
  check: journals.check,
  async run(run, random) {
    const group = await awaitGroupOf(run, random, 1);
    if (group === undefined) return false;
    const voters = run.fleet.nodes.filter(({ isVoter }) => isVoter);
    const near = random.chance(0.7) ? group.nodes.filter((one) => voters.includes(one)) : voters;
    const node = orGateway(run, random, pick(random, near));
    const isSpare = node.group === group && !node.leads && group.voters.length > 2;
    if (isSpare && random.chance(0.4)) return missEntries(run, random, group, node);
    if (node.leads && node.group === group && group.voters.length > 2 && random.chance(0.5))
      return strandLeader(run, random, group);
    if (!node.leads && random.chance(0.2)) return freezeLeader(run, random, group, node);
    const client = new JournalClient(run, random, node);
    await client.connection.call('PING');
    // With slow disks, it is still not committed when a broken link is open again.
    const slow = random.chance(0.4) ? group.nodes : [];
    const syncs = slow.map((one) => slowSyncs(run, one, between(random, 150, 300), 600));
    const writing = client.send({ reads: 0.4, tags: tagsOf(group).slice(0, 2) });
    const moment: Moment = () =>
      group.leader?.replica.proposals.count > 0 ? [group.leader, node, node] : [];
    const hasStruck = await strikeAt(
      run,
      random,
      moment,
      slow.length > 0 && random.chance(0.6) ? RESETS : undefined,
    );
    await Promise.all([writing, ...syncs]);
    client.connection.close();
    return hasStruck;
  },
};
