import t from 'tap';
import { FRAME_HANDOVER } from '../../src/replica/links/frame.ts';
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

t.test('a handover that has failed is not tried again and again', async (t) => {
  const { simulation, cluster, leader, followers } = formed(3, 3);
  simulation.run(simulation.now + SETTLED);
  const replica = leader.server?.node.replica;
  const stuck = followers[0]?.server?.node.replica?.self;
  if (!replica || stuck === undefined) throw new Error('the nodes run');
  followers[0]?.machine.pause(10_000);
  const header = Buffer.alloc(8);
  header.writeDoubleLE(replica.raft.term);
  const holdsWrites = (): boolean => {
    replica.receive(stuck, { type: FRAME_HANDOVER, header, body: Buffer.alloc(0) });
    return !replica.raft.acceptsProposals;
  };
  t.ok(holdsWrites());
  cluster.until('it is given up', () => replica.raft.acceptsProposals);
  t.notOk(holdsWrites());
});
