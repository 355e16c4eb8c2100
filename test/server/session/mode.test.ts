import t from 'tap';
import { group } from '../../sim/standalone/plain-client.ts';

t.test('the mode of an open connection follows the settings', async (t) => {
  const { followers, connect } = group(1);
  const client = connect(followers[0], followers[0].address.port);
  const codes = () =>
    [client.call('SET', 'a', 'v'), client.call('GET', 'a')].map((reply) => reply.split(' ')[0]);
  t.same(codes(), ['-MOVED', '-MOVED']);
  client.call('CONFIG', 'SET', 'raft.follower-proxy', 'yes');
  t.same(codes(), ['OK', 'v']);
  client.call('CONFIG', 'SET', 'raft.follower-proxy', 'no', 'raft.follower-reads', 'yes');
  t.same(codes(), ['-MOVED', 'v']);
});

t.test('RESET brings back the mode of the port', async (t) => {
  const { followers, connect } = group(2);
  const client = connect(followers[0]);
  client.call('CLIENT', 'CAPA', 'balsa');
  t.match(client.call('SET', 'a', 'v'), /^-MOVED/);
  client.call('RESET');
  t.equal(client.call('SET', 'a', 'v'), 'OK');
});
