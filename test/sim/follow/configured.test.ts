/** `replicaof` in the configuration: a cluster acts on a change of the line, and on nothing else. */
import t from 'tap';
import { Dataset } from '../../redis-files/fixture.ts';
import { Simulation } from '../machine/sim-world.ts';
import { Pending, pass, pipeline } from '../scene.ts';
import { SimCluster } from '../sim-cluster.ts';
import { FakeSource } from './fake-source.ts';

function sourceWith(simulation: Simulation, name: string): FakeSource {
  const source = new FakeSource(simulation, name);
  source.id = name.padEnd(40, '0');
  source.file = new Dataset([['SET', 'from', name]]).rdb();
  return source;
}

function copy(size: number, ...more: string[]) {
  const simulation = new Simulation({ seed: 1 });
  const source = sourceWith(simulation, 'first');
  const options = ['--slaveof', source.host, '6379', ...more];
  const cluster = new SimCluster(simulation, size, options);
  const ask = (...words: string[]): unknown =>
    pipeline(cluster, cluster.client([(cluster.leader() ?? cluster.node(0)).address]), words)[0];
  const restart = (...line: string[]): void => {
    options.splice(0, options.length, ...line, ...more);
    for (const node of cluster.nodes) node.crash('kill');
    for (const node of cluster.nodes) node.restart();
    pass(cluster, 5000);
  };
  return { simulation, source, cluster, ask, restart };
}

t.test('one node founds a cluster, and accepts no write before it follows', async (t) => {
  const { source, cluster, ask } = copy(1);
  const early = new Pending(cluster.client(), 'SET', 'early', 'write');
  pass(cluster, 3000);
  t.equal(early.reply, 'READONLY');
  t.equal(ask('GET', 'from'), 'first');
  source.crash();
  pass(cluster, 3000);
  t.equal(ask('GET', 'from'), 'first');
  t.match(ask('INFO', 'replication'), /master_link_status:down.*link_down_since_seconds:[23]\r/s);
  ask('CONFIG', 'SET', 'replica-serve-stale-data', 'no');
  t.same(
    [
      ask('GET', 'from'),
      ask('EVAL', 'return 1', '0'),
      ask('SET', 'a', '1'),
      ask('ACL', 'SETUSER', 'u'),
    ],
    ['MASTERDOWN', 'MASTERDOWN', 'READONLY', 'OK'],
  );
  t.match(ask('REPLICAOF', 'NO', 'ONE'), /^OK unverified/);
  t.equal(ask('GET', 'from'), 'first');
});

t.test('a restart resumes, keeps a promotion, and obeys a changed or removed line', async (t) => {
  const { simulation, source, cluster, ask, restart } = copy(1);
  const line = ['--replicaof', source.host, '6379'];
  pass(cluster, 3000);
  restart(...line);
  t.same(source.syncs, { full: 1, partial: 1 });
  t.same([ask('REPLICAOF', 'NO', 'ONE'), ask('SET', 'own', 'write')], ['OK', 'OK']);
  restart(...line);
  t.equal(ask('GET', 'own'), 'write');
  restart('--replicaof', sourceWith(simulation, 'second').host, '6379');
  t.same(ask('MGET', 'from', 'own'), ['second', null]);
  restart();
  t.equal(ask('APPEND', 'from', '!'), 7);
});

t.test('several nodes follow their first line, and later only the command', async (t) => {
  const { simulation, cluster, ask, restart } = copy(3, '--raft.init', 'no');
  cluster.form();
  pass(cluster, 3000);
  t.equal(ask('GET', 'from'), 'first');
  restart('--replicaof', sourceWith(simulation, 'second').host, '6379');
  t.equal(ask('GET', 'from'), 'first');
  restart();
  t.equal(ask('SET', 'a', '1'), 'READONLY');
  t.equal(new Set(cluster.converge()).size, 1);
});

t.test('a line that is added to a cluster with data never deletes it', async (t) => {
  const simulation = new Simulation({ seed: 2 });
  const source = sourceWith(simulation, 'first');
  const options: string[] = [];
  const cluster = new SimCluster(simulation, 3, options);
  cluster.form();
  cluster.ask(cluster.client(), ['SET', 'own', 'write']);
  options.push('--replicaof', source.host, '6379');
  for (const check of [
    ['DEL', 'own'],
    ['SETNX', 'own', 'again'],
  ]) {
    for (const node of cluster.nodes) node.crash('kill');
    for (const node of cluster.nodes) node.restart();
    t.equal(cluster.ask(cluster.client(), check), 1);
  }
  t.equal(source.syncs.full, 0);
});

t.test("MONITOR shows the source's commands", async (t) => {
  const { source, cluster } = copy(1);
  pass(cluster, 3000);
  const { host, port } = cluster.node(0).address;
  let seen = '';
  cluster.simulation.machine('watcher').call(({ network }) => {
    const socket = network.connect(
      { host, port },
      {
        connected: () => socket.write(Buffer.from('MONITOR\r\n')),
        data: (chunk) => {
          seen += chunk.latin1Slice();
        },
        closed: () => {},
      },
    );
  });
  pass(cluster, 100);
  source.write(['SELECT', '2'], ['set', 'foo', 'bar']);
  pass(cluster, 500);
  t.match(seen, `[2 ${source.host}:6379] "set" "foo" "bar"\r\n`);
});
