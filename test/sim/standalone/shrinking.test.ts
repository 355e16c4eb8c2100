import t from 'tap';
import { adminOn } from '../data/sim-admin.ts';
import { addressOf, sharded } from '../groups/sharded-cluster.ts';
import { PlainClient, STANDALONE } from './plain-client.ts';

t.test('while members and a group leave, every write is answered or has not run', async (t) => {
  const s = sharded(1, [3, 2], STANDALONE);
  const stays = s.groups[0].nodes.find((node) => !node.leads);
  const clients = s.nodes.map((node) => new PlainClient(s.simulation, node));
  const { run, machine } = adminOn(s.groups[0]);
  let isOver = false;
  const write = () => {
    for (const client of clients) if (!client.isClosed) client.send('INCR', 'a');
    if (!isOver) machine.world.timers.after(2, write);
  };
  write();
  const leaving = s.nodes.filter((node) => node !== stays).map(addressOf);
  t.match(await run('cluster', 'leave', addressOf(stays), ...leaving), /^0 /);
  isOver = true;
  s.pass(2000);
  const replies = clients.flatMap(({ heard }) => heard);
  t.same([...new Set(replies.filter((reply) => typeof reply !== 'number'))], []);
  t.equal(s.call(stays, 'GET', 'a'), `${replies.length}`);
});

t.test('a member whose removal does not come serves again', async (t) => {
  const s = sharded(2, [2], STANDALONE);
  const node = s.nodes.find((one) => !one.leads);
  t.match(s.call(node, 'RAFT.SLOTS', 'DRAIN', 0, 'BEGIN'), /id of this node/);
  s.must(node, 'RAFT.SLOTS', 'DRAIN', node.server.node.replica.self, 'BEGIN');
  const client = new PlainClient(s.simulation, node);
  client.send('INCR', 'a');
  s.pass(500);
  t.same([client.heard.length, client.next()], [0, 1]);
});
