/** Reads in pipelines, while locks and other clients' writes come between them. */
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

t.test('a later read of a pipeline sees no older state than an earlier one', async (t) => {
  const { s, connect } = threeGroups(1, [1, 1, 1]);
  const [near, far] = [s.leader(0), s.leader(2)];
  const [reader, writesNear, writesFar] = [connect(near), connect(near), connect(far)];
  const reads = ['a', 'b', 'a', 'b', 'a', 'b'].map((key) => ['GET', key]);
  reader.call('MSET', 'a', 'old', 'b', 'old');
  reader.pipeline(reads);
  const { network } = s.simulation;
  network.setLatency(near.machine.name, far.machine.name, {
    ...network.options.latency,
    minimum: 200,
  });
  reader.sendAll(reads);
  // Both writes fall between the answers of the two groups.
  s.pass(50);
  writesNear.call('SET', 'b', 'new');
  writesFar.call('SET', 'a', 'new');
  t.same(
    reads.map(() => reader.next()),
    Array(6).fill('new'),
  );
});
