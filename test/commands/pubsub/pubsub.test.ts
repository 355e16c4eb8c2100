import t from 'tap';
import { Listener } from '../../sim/observing/listener.ts';
import { scene } from '../../sim/scene.ts';

t.test('subscriber counts add up for cluster clients, and are whole for others', async (t) => {
  const { cluster, leader, followers } = scene(3);
  for (const node of [leader, followers[0]]) new Listener(cluster, node).send('SUBSCRIBE c');
  const counts = (first: string): unknown[] =>
    [leader, ...followers].map(
      (node) => new Listener(cluster, node).send(first, 'PUBSUB NUMSUB c')[1],
    );
  t.strictSame(counts('PING').flat(), ['c', 2, 'c', 2, 'c', 2]);
  t.strictSame(counts('READONLY').flat(), ['c', 2, 'c', 0, 'c', 0]);
  t.strictSame(counts('CLUSTER SLOTS').flat(), ['c', 2, 'c', 0, 'c', 0]);
});

t.test('a transaction can subscribe', async (t) => {
  const { cluster, leader } = scene(4);
  const replies = new Listener(cluster, leader).send('MULTI', 'INCR n', 'SUBSCRIBE c', 'EXEC');
  t.strictSame(replies.at(-1), [1, ['subscribe', 'c', 1]]);
});
