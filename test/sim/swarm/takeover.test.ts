import t from 'tap';
import { Connection } from './connection.ts';
import { disconnect, separate } from './faults/network.ts';
import { story } from './story.ts';

t.test('a read does not see the pop behind it when their leader is elected again', (t) =>
  story(
    t,
    { groups: [3] },
    async (run, nodes) => {
      const { leader } = nodes[0].group;
      const connection = new Connection(run, run.simulation.random, { node: leader });
      await connection.call('RPUSH', 'queue', 'job');
      const followers = nodes.filter((node) => node !== leader);
      const lose = async () => {
        await run.sleep(2400);
        disconnect(run, leader, followers, 'both');
      };
      // The followers never get the pop, and cannot reach each other, so only the old leader can win.
      const faults = [
        separate(run, [leader], lose),
        separate(run, [followers[0]], 6000, { others: [followers[1]] }),
      ];
      const [length, pop] = await connection.send([
        ['LLEN', 'queue'],
        ['BLPOP', 'queue', '0'],
      ]);
      await Promise.all(faults);
      t.equal(leader.leads, true);
      t.same(pop.value, ['queue', 'job']);
      t.match(length.error, /^TIMEOUT/);
    },
    { 'raft.follower-proxy': 'no' },
  ),
);
