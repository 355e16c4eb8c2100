import t from 'tap';
import { addressChoice } from '../../src/config/address.ts';
import { Config } from '../../src/config/config.ts';

t.test('of several addresses, a node announces the one in raft.peers', async (t) => {
  const listed = (values: Record<string, string>) => {
    const { settings } = Config.of({ bind: '0.0.0.0', 'raft.peers': 'a:6379,b:6379', ...values });
    const choice = addressChoice(settings, ['172.17.0.1', '10.0.0.2']);
    return choice?.choose(choice.hosts.includes('b') ? ['10.0.0.2'] : []) ?? null;
  };
  t.equal(listed({}), '10.0.0.2:6379');
  t.equal(listed({ bind: '127.0.0.1 -10.0.0.2' }), '10.0.0.2:6379');
  t.equal(listed({ port: '1', 'tls-port': '6379' }), '10.0.0.2:1');
  t.equal(listed({ port: '1' }), null);
  t.equal(listed({ 'raft.peers': '' }), null);
  t.equal(listed({ 'raft.addr': 'c:1' }), null);
  t.equal(listed({ 'cluster-announce-ip': '10.1.1.1' }), null);
});
