/** What a gateway needs before its port opens. */
import t from 'tap';
import { ClusterMap } from '../../../src/features/gateway/cluster-map.ts';
import { Discovery } from '../../../src/features/gateway/discovery.ts';
import { bootGateway, logOf, oneGroup } from './gateway.ts';

function tlsWords(name: string): string[] {
  return [
    ...['--tls-cluster', 'yes', '--tls-ca-cert-file', 'ca/ca.crt'],
    ...['--tls-cert-file', `ca/${name}.crt`, '--tls-key-file', `ca/${name}.key`],
  ];
}

t.test('a gateway has its certificates for its first connection to the cluster', (t) => {
  const { start, through } = oneGroup(1, tlsWords('node'));
  t.equal(through(start(tlsWords('gateway'))).call('INCR', 'n'), 1);
  t.end();
});

t.test('a gateway that lacks a certificate says so without waiting for the cluster', (t) => {
  const { simulation, cluster, pass } = oneGroup(2, tlsWords('node'));
  try {
    bootGateway(simulation, cluster.nodes, ['--tls-cluster', 'yes']);
    pass(100);
    t.fail('it still waits');
  } catch (error) {
    t.match(String(error.cause ?? error), /tls-cluster needs tls-ca-cert-file/);
  }
  t.end();
});

t.test("a gateway on all addresses takes the cluster's settings, whatever the users are", (t) => {
  const { start, atLeader, pass } = oneGroup(3, ['--slowlog-max-len', '7']);
  const boss = atLeader();
  boss.call('ACL', 'SETUSER', 'default', 'resetpass', '>secret');
  const gateway = start(['--masterauth', 'secret', '--bind', '0.0.0.0']);
  t.equal(gateway.server.settings.slowlogMaxLen, 7, 'they come before the users');
  boss.call('ACL', 'SETUSER', 'default', 'nopass');
  boss.call('CONFIG', 'SET', 'slowlog-max-len', '8');
  pass(1000);
  t.equal(gateway.server.settings.slowlogMaxLen, 8, 'they change without a password');
  t.notMatch(logOf(gateway), 'does not hold');
  t.end();
});

t.test("a member's answer changes the map only while a leader is missing", (t) => {
  const { start, pass } = oneGroup(4);
  const { server } = start();
  const map = new ClusterMap();
  let isLinked = false;
  const search = (): void => {
    const host = { world: server.world, settings: server.settings, touch: () => {} };
    new Discovery(host, map, () => isLinked).search(() => {});
    pass(100);
  };
  search();
  const { home } = map;
  map.told({ group: home, cluster: map.clusterOf(home), nodes: map.addresses(home).slice(0, 1) });
  isLinked = true;
  search();
  t.equal(map.addresses(home).length, 1);
  isLinked = false;
  search();
  t.equal(map.addresses(home).length, 3);
  t.end();
});
