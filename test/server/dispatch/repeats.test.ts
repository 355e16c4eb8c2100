import t from 'tap';
import { DISK_LOW } from '../../../src/replica/space/verdict.ts';
import { group, STANDALONE } from '../../sim/standalone/plain-client.ts';
import { formed, send } from '../../support/sent.ts';

t.test('repeated reads obey whatever has changed since the last one', async (t) => {
  const { cluster, leader, simulation } = formed(1, 3);
  const [client, admin] = [0, 1].map(() => cluster.client([leader.address], 0, false));
  const pipeline = (...lines) => {
    const sent = lines.map((line) => send(client, ...line.split(' ')));
    simulation.run(simulation.now + 300);
    return sent.map(({ text }) => text.split(' ')[0]);
  };
  const reads = ['GET a', 'GET a', 'GET a', 'GET b'];
  t.same(
    pipeline('MSET a 1 b 2', ...reads, 'GET', 'INCR a', 'GET a'),
    'OK 1 1 1 2 ERR 2 2'.split(' '),
  );
  t.same(pipeline(...reads, 'MULTI', 'GET a', 'EXEC', ...reads).slice(4, 7), ['OK', 'QUEUED', '2']);
  cluster.ask(admin, ['ACL', 'SETUSER', 'default', 'resetkeys', '~a']);
  t.same(pipeline('GET b', ...reads), ['NOPERM', '2', '2', '2', 'NOPERM']);
  cluster.ask(admin, ['ACL', 'SETUSER', 'default', 'allkeys']);
  pipeline(...reads);
  cluster.ask(admin, ['RAFT.TRANSFER_LEADER']);
  t.same(pipeline(...reads), Array(4).fill('MOVED'));
});

t.test('so do repeated writes', async (t) => {
  const { cluster, leader, simulation } = formed(2, 3);
  const [client, admin] = [0, 1].map(() => cluster.client([leader.address], 0, false));
  const pipeline = (...lines) => {
    const sent = lines.map((line) => send(client, ...line.split(' ')));
    simulation.run(simulation.now + 300);
    return sent.map(({ text }) => text.split(' ')[0]).join(' ');
  };
  const writes = ['INCRBY a 1', 'INCRBY a 1', 'INCRBY a 1', 'INCRBY b 1'];
  t.equal(pipeline(...writes, 'INCRBY a x', 'INCRBY a', 'INCRBY a 1'), '1 2 3 1 ERR ERR 4');
  t.equal(pipeline(...writes, 'MULTI', 'INCRBY a 1', 'DISCARD'), '5 6 7 2 OK QUEUED OK');
  cluster.ask(admin, ['ACL', 'SETUSER', 'default', 'resetkeys', '~a']);
  t.equal(pipeline(...writes), '8 9 10 NOPERM');
  cluster.ask(admin, ['ACL', 'SETUSER', 'default', 'allkeys']);
  pipeline(...writes);
  cluster.ask(admin, ['RAFT.TRANSFER_LEADER']);
  t.equal(pipeline(...writes), 'MOVED MOVED MOVED MOVED');
});

const sets = (count) => Array.from({ length: count }, (_, i) => ['SET', i, 'x'.repeat(100)]);

t.test('repeated writes are refused from the one on for which there is no room', async (t) => {
  const { connect, leader } = group(3);
  const client = connect(leader);
  client.call('SET', 'first', 1);
  const { raft, space } = leader.server.node.replica;
  const last = raft.last + 5;
  Object.defineProperty(space, 'growthRefusal', {
    get: () => (raft.last < last ? null : DISK_LOW),
  });
  const replies = client.pipeline(sets(8)).map((reply) => reply.split(' ')[0]);
  t.same(replies, [...Array(5).fill('OK'), ...Array(3).fill('-MISCONF')]);
});

t.test('repeated writes wait while too many bytes are not applied', async (t) => {
  const { connect, leader } = group(4, [...STANDALONE, '--raft.max-uncommitted-size', '1000']);
  const { replica } = leader.server.node;
  const propose = replica.propose.bind(replica);
  let most = 0;
  replica.propose = (proposal, args) => {
    most = Math.max(most, replica.unappliedBytes);
    return propose(proposal, args);
  };
  t.same(connect(leader).pipeline(sets(40)), Array(40).fill('OK'));
  t.ok(most > 500 && most <= 1000, `${most} bytes`);
});
