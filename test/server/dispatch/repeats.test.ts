import t from 'tap';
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
