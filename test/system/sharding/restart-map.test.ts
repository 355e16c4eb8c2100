/** Cluster clients keep the slot map that they are told, and some never ask again about a missing slot. */
import t from 'tap';
import { isError } from '../../../src/resp/reply.ts';
import { SLOTS } from '../../../src/slots/key-slot.ts';
import { eventually } from '../../support/real-cluster.ts';
import { RespClient } from '../../support/resp-client.ts';
import { RealGroups } from './real-groups.ts';

t.test(
  'a restarted node does not show the gaps of a map that it replays',
  { timeout: 300_000 },
  async (t) => {
    const cluster = await RealGroups.start(2, [3, 1]);
    t.teardown(() => cluster.stop());
    for (let round = 0; round < 3; round++) {
      const node = await cluster.groups[0].follower();
      await node.stop('SIGKILL');
      const starting = node.start();
      const client = await eventually('the port', () => RespClient.connect(node.port));
      let ranges = await client.call('CLUSTER', 'SLOTS');
      while (isError(ranges)) ranges = await client.call('CLUSTER', 'SLOTS');
      client.close();
      await starting;
      t.equal(
        ranges.reduce((sum, [first, last]) => sum + last - first + 1, 0),
        SLOTS,
      );
    }
  },
);
