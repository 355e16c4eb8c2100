import { Connection, type Result } from '../../connection.ts';
import type { Feature } from '../../feature.ts';
import { spreadPrefix, TAGS } from '../../keys.ts';
import { pick } from '../../random.ts';
import { hasStandalonePort, levelOf } from '../../settings.ts';
import { inTransaction } from '../commands.ts';
import { repeat } from '../pace.ts';
import { inTime } from '../standalone.ts';
import { described, hasSucceeded, lastOf, SPREAD_DATABASE } from './spread.ts';

/** A node delivers no message of entries that it skips by a snapshot, be it another's or its own. */
const MAY_SKIP = /Installed the snapshot|loading the dataset from the snapshot/;

/** As Celery waits for a result: a transaction's message reaches a subscriber at any node, and only once. */
export const crossMessages: Feature = {
  name: 'cross-messages',
  chance: 0.15,
  fits: (draft) => hasStandalonePort(draft) && levelOf(draft) > 2,
  async run(run, random) {
    const heard = new Set<string>();
    const push = ({ items: [kind, , text] }) => {
      if (kind !== 'message') return;
      const receipt = `${text} on connection ${subscriber.number}`;
      if (heard.has(receipt)) run.fail('history', `message ${receipt} arrives twice`);
      heard.add(receipt);
    };
    const subscriber = new Connection(run, random, {
      isStandalone: true,
      push,
      // A confirmation is no reply, except inside a transaction.
      greeting: () => [['HELLO', '3'], ...inTransaction([['SUBSCRIBE', 'results']])],
    });
    const greeting = () => [['SELECT', `${SPREAD_DATABASE}`]];
    const publisher = new Connection(run, random, { isStandalone: true, greeting });
    let [skippedAt, count] = [0, 0];
    run.logReaders.push((line) => {
      // A node that starts from its snapshot cannot pass earlier messages on, should it lead next.
      const mayLead =
        line.includes('the dataset is loaded') && run.fleet.groups.some(({ leader }) => !leader);
      if (MAY_SKIP.test(line) || mayLead) skippedAt = run.now;
    });
    const mayMiss = ({ node, start }: Result): boolean =>
      !subscriber.isOpen ||
      !node.isServing ||
      (skippedAt >= start && !node.isGateway) ||
      run.conditions.held(['no-holder'], start);
    await repeat(run, random, 60, async () => {
      const ping = await subscriber.call('PING');
      if (!hasSucceeded(ping) || !ping.node.isServing) return;
      const text = `${++count}`;
      const store = ['DEL', `${spreadPrefix(pick(random, TAGS))}result`];
      const sent = await lastOf(publisher, inTransaction([store, ['PUBLISH', 'results', text]]));
      if (!hasSucceeded(sent)) return;
      const committed = ping.node.group?.leader?.replica?.raft.commit ?? 0;
      const isSettled = () =>
        heard.has(`${text} on connection ${subscriber.number}`) || mayMiss(ping);
      // A machine that has died silently leaves its connections open until they are used.
      if (!(await inTime(run, isSettled))) await subscriber.call('PING');
      // A member that is left behind, as after failed snapshots, delivers when it catches up.
      if (!isSettled() && (ping.node.isGateway || ping.node.replica.applied >= committed))
        run.fail('history', `the message of ${described(sent)} misses ${ping.node.name}`);
      if (!mayMiss(ping)) run.count('messages heard');
    });
    for (const connection of [subscriber, publisher]) connection.close();
  },
};
