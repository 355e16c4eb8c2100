/** balsa follows balsa. */
import t from 'tap';
import { Simulation } from '../machine/sim-world.ts';
import { pass, pipeline } from '../scene.ts';
import { SimCluster, type SimNode } from '../sim-cluster.ts';

const PROXY = ['--raft.follower-proxy', 'yes'];

function sites(seed: number) {
  const simulation = new Simulation({ seed });
  const main = new SimCluster(simulation, 3, PROXY);
  main.form();
  const named = main.node(0);
  const line = ['--replicaof', named.address.host, `${named.address.port}`];
  const standby = new SimCluster(simulation, 1, [...PROXY, ...line], 3);
  const ask = (node: SimNode, ...words: string[]): unknown =>
    pipeline(main, main.client([node.address]), words)[0];
  const copy = standby.node(0);
  const comesTo = (node: SimNode, value: string): void => {
    for (let tries = 0; tries < 200 && ask(node, 'GET', 'n') !== value; tries++) pass(main, 500);
    t.equal(ask(node, 'GET', 'n'), value);
  };
  ask(named, 'SET', 'n', '0');
  comesTo(copy, '0');
  return { main, named, copy, ask, comesTo };
}

t.test('another node stands in for the named one, also after a restart of the copy', async (t) => {
  const { main, named, copy, ask, comesTo } = sites(1);
  pass(main, 500);
  named.crash('power');
  copy.crash('kill');
  copy.restart();
  main.ask(main.client([main.node(1).address]), ['INCR', 'n']);
  comesTo(copy, '1');
  t.match(
    ask(copy, 'INFO', 'replication'),
    /link_status:up.*sync_full:0\r\nsource_sync_partial_ok:1/s,
  );
  for (const node of main.nodes.slice(1)) ask(node, 'INCR', 'n');
  t.same([ask(copy, 'REPLICAOF', 'NO', 'ONE'), ask(copy, 'INCR', 'n')], ['OK', 4]);
});

t.test('the standby takes over from a lost site, and hands back', async (t) => {
  const { main, named, copy, ask, comesTo } = sites(2);
  for (const node of main.nodes) node.crash('power');
  t.match(ask(copy, 'REPLICAOF', 'NO', 'ONE'), /^OK unverified/);
  ask(copy, 'INCR', 'n');
  for (const node of main.nodes) node.restart();
  main.ask(main.client(), ['REPLICAOF', copy.address.host, `${copy.address.port}`]);
  comesTo(named, '1');
  t.equal(main.ask(main.client(), ['REPLICAOF', 'NO', 'ONE'])?.text, 'OK');
  ask(named, 'INCR', 'n');
  t.equal(ask(copy, 'REPLICAOF', named.address.host, `${named.address.port}`), 'OK');
  comesTo(copy, '2');
});
