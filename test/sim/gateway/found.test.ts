/** What the swarm has found about gateways. */
import t from 'tap';
import { oneGroup, severalGroups } from './gateway.ts';

t.test('a gateway uses its certificates to find the cluster', (t) => {
  const files = ['--tls-cert-file', 'ca/node.crt', '--tls-key-file', 'ca/node.key'];
  const tls = [...files, '--tls-ca-cert-file', 'ca/ca.crt', '--tls-cluster', 'yes'];
  const { start, through } = oneGroup(1, tls);
  t.equal(through(start(tls)).call('INCR', 'n'), 1);
  t.end();
});
