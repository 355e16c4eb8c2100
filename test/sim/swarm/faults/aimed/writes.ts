import { JournalClient, journals } from '../../clients/journals.ts';
import type { Feature } from '../../feature.ts';
import { between, pick } from '../../random.ts';
import { slowSyncs } from '../disks.ts';
import { awaitGroupOf, hasSeveralNodes, tagsOf } from '../targets.ts';
import { type Moment, RESETS, strikeAt } from './strikes.ts';

/** A pipeline has reached the leader, which has yet to commit its writes, or to send their replies. */
export const inWrite: Feature = {
  name: 'aim-at-write',
  chance: 0.6,
  weight: 3,
  fits: (draft) => hasSeveralNodes(draft) && journals.fits(draft),
  prepare: journals.prepare,
  check: journals.check,
  async run(run, random) {
    const group = await awaitGroupOf(run, random, 1);
    if (group === undefined) return false;
    const voters = run.fleet.nodes.filter(({ isVoter }) => isVoter);
    const node = pick(
      random,
      random.chance(0.7) ? group.nodes.filter((one) => voters.includes(one)) : voters,
    );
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
