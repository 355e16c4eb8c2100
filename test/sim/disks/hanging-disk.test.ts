import t from 'tap';
import { LOG_HANGS } from '../../../src/replica/space/verdict.ts';
import { NodeConsole } from '../../support/node-console.ts';
import { formed, send } from '../../support/sent.ts';

const FOR_EVER = 1e9;

t.test('a leader whose disk hangs lets another node lead, and loses nothing', async (t) => {
  const { cluster, simulation, leader } = formed(1, 3);
  const client = cluster.client([leader.address]);
  leader.machine.disk.slowSyncs(FOR_EVER);
  const writes = Array.from({ length: 20 }, (_, i) => send(client, 'SET', `k${i}`, 'v'));
  cluster.until(
    'another node leads',
    () => ![undefined, leader].includes(cluster.leader()),
    10_000,
  );
  cluster.until('all are answered', () => writes.every(({ text }) => text === 'OK'));
  t.equal(new NodeConsole(cluster, leader).info('raft_log_status'), 'hangs');
  const next = cluster.client(cluster.nodes.filter((n) => n !== leader).map((n) => n.address));
  t.equal(cluster.ask(next, ['DBSIZE']), 20);
  simulation.run(simulation.now + 20_000);
  t.notOk(leader.leads, 'it does not take the lead back');
});

t.test('where nobody else can lead, clients are told', async (t) => {
  const { cluster, simulation, leader } = formed(2, 1);
  const client = cluster.client([leader.address]);
  leader.machine.disk.slowSyncs(FOR_EVER);
  const waiting = send(client, 'SET', 'a', '1');
  simulation.run(simulation.now + 10_000);
  t.match(waiting.text, /^TIMEOUT/, 'nobody waits without end');
  const refused = send(cluster.client([leader.address]), 'SET', 'b', '1');
  const read = send(cluster.client([leader.address]), 'GET', 'c');
  simulation.run(simulation.now + 100);
  t.equal(refused.text, LOG_HANGS.text);
  t.equal(read.text, 'null', 'reads are served');
});
