import t from 'tap';
import { formed, send } from '../support/sent.ts';

for (const how of ['yes', 'lease', 'no']) {
  t.test(`a new leader reads only after all that the old one has answered (${how})`, async (t) => {
    const { simulation, cluster, leader, followers } = formed(1, 3, ['--raft.quorum-reads', how]);
    const raftOf = (node) => node.server.node.replica.raft;
    const writer = cluster.client([leader.address]);
    const readers = followers.map(({ address }) => cluster.client([address], 0, false));
    cluster.ask(writer, ['SET', 'a', 'old']);
    for (const reader of readers) cluster.ask(reader, ['PING']);
    cluster.converge();
    // Heartbeats are now answered long before a new leader's first entry is synced.
    for (const { machine } of followers) machine.disk.slowSyncs(100);
    const index = raftOf(leader).last + 1;
    const write = send(writer, 'SET', 'a', 'new');
    cluster.until('a follower has it', () => followers.some((node) => raftOf(node).last >= index));
    for (const { machine } of followers) simulation.network.cut(leader.machine.name, machine.name);
    cluster.until('it is answered', () => write.text !== null);
    leader.crash('power');
    cluster.until('another node leads', () => followers.some(({ leads }) => leads));
    const next = followers.findIndex(({ leads }) => leads);
    t.ok(raftOf(followers[next]).commit < index, 'it does not know of the commit');
    const read = send(readers[next], 'GET', 'a');
    cluster.until('the read is answered', () => read.text !== null);
    t.same([write.text, read.text], ['OK', 'new']);
  });
}
