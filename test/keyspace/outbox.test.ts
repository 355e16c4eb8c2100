import t from 'tap';
import { Outbox } from '../../src/keyspace/outbox.ts';

t.test('a flood of notifications is bounded, and those with a subscriber come first', async (t) => {
  const outbox = new Outbox();
  outbox.receivers = ({ channel }) => (channel === 'wanted' ? 1 : 0);
  const text = 'x'.repeat(1024 ** 2);
  const flood = (channel: string): number => {
    for (let i = 0; i < 200; i++) outbox.add({ kind: 'channel', channel, text });
    return outbox.length;
  };
  t.equal(flood('other'), 4);
  t.equal(flood('wanted'), 96);
  outbox.take();
  t.equal(flood('other'), 4, 'the next entry starts over');
});
