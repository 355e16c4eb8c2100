/** What is polled, or changes one item, does not look at all the others. */
import t from 'tap';
import { Subscriptions } from '../../../src/server/pubsub/subscriptions.ts';
import { NodeConsole, oneNode } from '../../support/node-console.ts';
import { formed } from '../../support/sent.ts';

t.test('ticks, INFO, CLIENT INFO and ACL SETUSER leave an idle connection alone', async (t) => {
  const { simulation, leader, node, other } = oneNode(1);
  const id = Number(other.ask('CLIENT ID'));
  simulation.run(simulation.now + 500);
  const connection = leader.server?.clients.find(id);
  if (connection === undefined) throw new Error('it is connected');
  const touches = t.intercept(connection, 'session');
  simulation.run(simulation.now + 2000);
  for (const line of [
    'INFO everything',
    'CLIENT INFO',
    'CLIENT LIST ID 999',
    'CLIENT KILL ID 999',
    'ACL SETUSER u on',
  ]) {
    t.notMatch(node.ask(line), /^ERR/);
    t.equal(touches().length, 0, line);
  }
  other.ask('WATCH k');
  other.send('BLPOP list 0');
  simulation.run(simulation.now + 500);
  t.ok(touches().length > 0);
  t.same([node.info('watching_clients'), node.info('blocked_clients')], ['1', '1']);
});

t.test('ACL SETUSER rereads that user and those who have it as a role', async (t) => {
  const { leader, node, other } = oneNode(2);
  const programs = leader.server?.node.replica?.keyspace.programs;
  if (programs === undefined) throw new Error('it is a member');
  for (let i = 0; i < 100; i++) node.ask(`ACL SETUSER u${i} ~* +set`);
  node.ask('ACL SETUSER holder on >pw role:u1');
  other.ask('AUTH holder pw');
  t.equal(other.ask('SET k v'), 'OK');
  const reads = t.capture(programs, 'peek', programs.peek);
  node.ask('ACL SETUSER u1 -set');
  const { length } = reads();
  t.ok(length > 0 && length < 20, `${length} keys read`);
  t.match(other.ask('SET k v'), /^NOPERM/);
});

t.test('INFO counts the channels of all nodes without listing them', async (t) => {
  const {
    simulation,
    cluster,
    leader,
    followers: [follower = leader],
  } = formed(3, 3);
  const node = new NodeConsole(cluster, leader);
  const here = new NodeConsole(cluster, leader);
  const there = new NodeConsole(cluster, follower);
  const counted = (): string => {
    simulation.run(simulation.now + 3000);
    return node.info('pubsub_channels');
  };
  there.ask('SUBSCRIBE a');
  t.equal(counted(), '1');
  const listings = t.capture(Subscriptions.prototype, 'names', Subscriptions.prototype.names);
  for (const [client, line, count] of [
    [here, 'SUBSCRIBE a', '1'],
    [here, 'SUBSCRIBE b', '2'],
    [there, 'SUBSCRIBE c', '3'],
    [there, 'UNSUBSCRIBE a', '3'],
    [here, 'UNSUBSCRIBE a', '2'],
  ] as const) {
    client.ask(line);
    t.equal(counted(), count, line);
  }
  t.equal(listings().length, 0);
  follower.crash('kill');
  t.equal(counted(), '1');
});
