import t from 'tap';
import { formed, type Sent, send } from '../support/sent.ts';

/** By then, what a node may have promised before its start no longer binds it. */
const SETTLED = 2000;

for (const which of [0, 1]) {
  t.test(`follower ${which} takes over while writes arrive, spared or not`, async (t) => {
    const { simulation, cluster, leader, followers } = formed(1, 3);
    simulation.run(simulation.now + SETTLED);
    const follower = followers[which] ?? leader;
    const term = leader.server?.node.replica?.raft.term ?? 0;
    const writer = cluster.client([leader.address]);
    const writes: Sent[] = [];
    for (let step = 0; step < 400; step++) {
      writes.push(send(writer, 'INCR', 'n'));
      if (step === 200) send(cluster.client([follower.address]), 'RAFT.TIMEOUT_NOW');
      simulation.run(simulation.now + 0.5);
    }
    t.ok(follower.leads);
    simulation.run(simulation.now + 2000);
    t.equal(follower.server?.node.replica?.raft.term, term + 1, 'by one election');
    t.equal(new Set(writes.map(({ text }) => Number(text))).size, writes.length);
  });
}

t.test('a leader that does not answer is not waited for long', async (t) => {
  const { simulation, cluster, leader, followers } = formed(2, 3);
  simulation.run(simulation.now + SETTLED);
  const [follower = leader] = followers;
  cluster.converge();
  simulation.network.cut(follower.machine.name, leader.machine.name);
  cluster.ask(cluster.client([follower.address]), ['RAFT.TIMEOUT_NOW']);
  simulation.run(simulation.now + 300);
  t.ok(follower.leads);
});
