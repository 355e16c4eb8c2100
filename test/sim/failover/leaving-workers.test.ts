/** Workers wait at a node that is removed, while jobs keep coming. */
import t from 'tap';
import { sharded } from '../groups/sharded-cluster.ts';
import { group, PlainClient, STANDALONE } from '../standalone/plain-client.ts';

for (const [place, key, owner] of [
  ['its own group', 'b', 0],
  ['another group', 'a', 1],
] as const) {
  t.test(`a node that leaves loses no job of ${place}`, async (t) => {
    const s = sharded(1, [3, 1], STANDALONE);
    const leader = s.leader(0);
    const leaving = s.groups[0].nodes.find((node) => node !== leader);
    const workers = Array.from({ length: 200 }, () => new PlainClient(s.simulation, leaving));
    const producer = new PlainClient(s.simulation, s.leader(owner));
    const operator = new PlainClient(s.simulation, leader, leader.address.port);
    for (const worker of workers) worker.send('BLPOP', key, 0);
    s.pass(500);
    operator.send('RAFT.SLOTS', 'LEAVE', leaving.server.node.replica.self);
    const jobs = 150;
    for (let i = 0; i < jobs; i++) {
      producer.send('RPUSH', key, `job${i}`);
      s.pass(0.2);
    }
    t.equal(operator.next(), 'OK');
    s.pass(3000);
    producer.heard.length = 0;
    const delivered = workers.filter(({ heard }) => Array.isArray(heard[0])).length;
    t.equal(delivered + producer.call('LLEN', key), jobs);
  });
}

t.test('a job that is pushed right behind the removal of its worker goes back', async (t) => {
  for (const seed of [1, 2, 3, 4, 5, 6]) {
    const { leader, followers, connect, pass } = group(seed);
    const [worker, producer] = [connect(followers[0]), connect(leader)];
    const { raft } = leader.server.node.replica;
    worker.send('BLPOP', 'q', 0);
    pass(300);
    const { configurationIndex } = raft;
    const { self } = followers[0].server.node.replica;
    connect(leader, leader.address.port).send('RAFT.NODE', 'REMOVE', self);
    while (raft.configurationIndex === configurationIndex) pass(0.05);
    pass(0.2);
    producer.call('RPUSH', 'q', 'job');
    pass(2000);
    t.equal(worker.heard.length + producer.call('LLEN', 'q'), 1, `seed ${seed}`);
  }
});

t.test('a pop whose reply is turned off is not undone when its client closes', async (t) => {
  const { leader, followers, connect, pass } = group(1);
  const producer = connect(leader);
  for (const node of [leader, followers[0]]) {
    const client = connect(node);
    producer.call('RPUSH', 'q', 'job');
    client.send('CLIENT', 'REPLY', 'SKIP');
    client.send('BLPOP', 'q', 0);
    pass(100);
    client.close();
    pass(500);
    t.equal(producer.call('LLEN', 'q'), 0);
  }
});
