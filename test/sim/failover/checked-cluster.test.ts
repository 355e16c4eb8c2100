import t from 'tap';
import { Simulation } from '../machine/sim-world.ts';
import { CheckedCluster } from './checked-cluster.ts';

t.test('an error reply is a problem unless it is expected, also inside EXEC', async (t) => {
  const cluster = new CheckedCluster(new Simulation({ seed: 1 }), 1);
  cluster.expects = (error) => error.startsWith('NOSCRIPT');
  cluster.form();
  const client = cluster.client();
  const commands = ['SET k v', `EVALSHA ${'0'.repeat(40)} 0`, 'INCR k', 'MULTI', 'LPOP k', 'EXEC'];
  for (const command of commands) client.send(command.split(' '), () => {});
  cluster.until('all is answered', () => client.outstanding === 0);
  t.same(cluster.problems, [
    'unexpected error: ERR value is not an integer or out of range, for INCR k',
    'unexpected error: WRONGTYPE Operation against a key holding the wrong kind of value, for EXEC',
  ]);
});

t.test('a divergence is a problem even if the node recovers', async (t) => {
  const cluster = new CheckedCluster(new Simulation({ seed: 1 }), 3);
  cluster.form();
  cluster.converge();
  cluster.node(2).server?.node.replica?.keyspace.database(0).set('n', '100');
  cluster.ask(cluster.client(), ['INCR', 'n']);
  cluster.simulation.run(cluster.simulation.now + 15_000);
  t.equal(new Set(cluster.converge()).size, 1);
  t.match(cluster.problems[0], /^node3 .*diverged/);
});
