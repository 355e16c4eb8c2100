/** A lock that comes between a read and a later write of the same connection fails neither. */
import t from 'tap';
import { threeGroups } from './three-groups.ts';

t.test('reads ahead of writes to another slot are answered', async (t) => {
  const { s, connect } = threeGroups(1, [3, 3, 1]);
  const [client, mover] = [connect(s.leader(1)), connect(s.leader(2))];
  const rounds = 1500;
  // The keys `c` and `g` are in two slots of one group.
  client.call('MSET', 'c', 0, 'g', 0);
  for (let i = 0; i < rounds && !client.isClosed; i++) {
    if (i % 30 === 0) mover.send('MSET', 'c', 0, 'a', 0);
    client.send(...(i % 2 === 0 ? ['GET', 'c'] : ['SET', 'g', 0]));
    s.pass(0.3);
  }
  s.pass(2000);
  t.same([client.heard.length, [...new Set(client.heard)]], [rounds, ['0', 'OK']]);
});
