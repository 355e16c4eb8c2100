/** Groups whose settings differ, or change while a transaction is prepared. */
import t from 'tap';
import { ShardedCluster } from '../groups/sharded-cluster.ts';
import { Simulation } from '../machine/sim-world.ts';
import { PlainClient, STANDALONE } from '../standalone/plain-client.ts';

/** The first group has the key `b`. The second has `a`, and these options. */
function twoGroups(options: string[]) {
  const s = new ShardedCluster(new Simulation({ seed: 1 }), STANDALONE);
  const nodes = [s.start(1).node(0), s.start(1, options).node(0)];
  s.form([1, 1]);
  s.pass(1000);
  return { s, nodes, clients: nodes.map((node) => new PlainClient(s.simulation, node)) };
}

for (const [before, after, reply, stored] of [
  [0, 1000, /^OK/, 3],
  [1000, 0, /^-LIMIT/, 0],
] as const) {
  t.test(`a commit keeps to the limit of its rehearsal, ${before} and not ${after}`, async (t) => {
    const { s, nodes, clients } = twoGroups(['--json.max-document-size', `${before}`]);
    const [client] = clients;
    const { crossGroup, programs } = nodes[1].server.node.replica.keyspace;
    const large = JSON.stringify('x'.repeat(3000));
    const keys = ['{a}0', '{a}1', '{a}2'];
    const commands = keys.flatMap((key) => [
      ['SET', 'b', 1],
      ['JSON.SET', key, '$', large],
    ]);
    client.sendAll(commands);
    s.groups[1].until('the lock', () => crossGroup.ledger.hasLocks);
    const [id] = crossGroup.ledger.locks.keys();
    nodes[0].machine.pause(50);
    s.must(nodes[1], 'CONFIG', 'SET', 'json.max-document-size', after);
    t.match(commands.map(() => client.next()).at(-1), reply);
    t.equal(client.call('EXISTS', ...keys), stored);
    t.notMatch(client.call('JSON.SET', 'a', '$', large), reply, 'later writes have the new limit');
    t.notOk(programs.has(`prepared-under:${id}`));
  });
}

t.test('a database that one group lacks is refused in all', async (t) => {
  const { clients } = twoGroups(['--databases', '32']);
  clients[0].call('MSET', 'a', 1, 'b', 2);
  for (const client of clients) {
    t.match(client.call('SWAPDB', 0, 20), /DB index is out of range/);
    t.same(client.call('MGET', 'a', 'b'), ['1', '2']);
  }
  t.match(clients[0].call('COPY', 'b', 'a', 'DB', 20), /DB index is out of range/);
});
