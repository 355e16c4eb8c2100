import t from 'tap';
import { NULL_ARRAY } from '../../../src/resp/reply.ts';
import { Simulation } from '../../sim/machine/sim-world.ts';
import type { SimClient } from '../../sim/sim-client.ts';
import { SimCluster, type SimNode } from '../../sim/sim-cluster.ts';
import { formed, send } from '../../support/sent.ts';

const SENTINEL_PORT = 26379;

interface Watched {
  readonly simulation: Simulation;
  readonly cluster: SimCluster;
  /** A client of the first node's port for Sentinel. */
  readonly client: () => SimClient;
}

function sentinelOf(cluster) {
  return cluster.node(0).server.features.find(({ port }) => port).port.handler;
}

function start(...options: string[]): Watched {
  const simulation = new Simulation({ seed: 11 });
  const cluster = new SimCluster(simulation, 1, [
    '--raft.sentinel-port',
    `${SENTINEL_PORT}`,
    ...options,
  ]);
  cluster.form();
  const { host } = cluster.node(0).address;
  return { simulation, cluster, client: () => cluster.client([{ host, port: SENTINEL_PORT }]) };
}

t.test('subscribers that are gone are forgotten', async (t) => {
  const { simulation, cluster, client } = start();
  const subscriber = client();
  subscriber.send(['SUBSCRIBE', '+switch-master'], () => {});
  simulation.run(simulation.now + 100);
  const subscriptions = sentinelOf(cluster).subscriptions;
  t.equal(subscriptions?.count('channel', '+switch-master'), 1);
  subscriber.close();
  simulation.run(simulation.now + 100);
  t.equal(subscriptions?.count('channel', '+switch-master'), 0);
});

t.test('of many names that are asked for, the last ones are kept', async (t) => {
  const { cluster, client } = start();
  const program = client();
  const names = Array.from({ length: 70 }, (_, i) => `name${i}`);
  for (const name of [...names, 'name6']) cluster.ask(program, ['SENTINEL', 'MASTER', name]);
  const known = sentinelOf(cluster).asked;
  t.equal(known.size, 64);
  t.ok(known.has('name69') && known.has('name6'));
  t.notOk(known.has('name5'));
});

t.test('who need not log in gets little memory, and may stay', async (t) => {
  const { simulation, cluster, client } = start('--raft.sentinel-auth', 'no');
  cluster.ask(cluster.client(), ['CONFIG', 'SET', 'requirepass', 'secret']);
  const stranger = client();
  cluster.ask(stranger, ['HELLO', '3']);
  simulation.run(simulation.now + 120_000);
  cluster.ask(stranger, ['SENTINEL', 'MASTERS']);
  t.equal(stranger.connection, 1, 'still the same connection');
  const long = ['SENTINEL', 'MASTER', 'x'.repeat(20_000)];
  t.throws(() => cluster.ask(stranger, long), /unauthenticated/);
  const subscriber = client();
  for (let i = 0; i < 40; i++) subscriber.send(['SUBSCRIBE', `name${i}`], () => {});
  simulation.run(simulation.now + 100);
  const { subscriptions } = sentinelOf(cluster);
  t.equal(subscriptions?.names('channel').length, 16);
});

t.test('questions wait no longer than there is no leader, also if it is the old one', (t) => {
  const { simulation, cluster } = start();
  let isAnswered = false;
  sentinelOf(cluster).whenLed(() => {
    isAnswered = true;
  });
  simulation.run(simulation.now + 500);
  t.ok(isAnswered);
  t.end();
});

t.test('a command that arrives together with word of the next leader gets no MOVED', async (t) => {
  const { simulation, cluster, leader, followers } = formed(3, 3, [
    '--raft.sentinel-port',
    `${SENTINEL_PORT}`,
  ]);
  const program = cluster.client([leader.address], 0, false);
  cluster.ask(program, ['INCR', 'n']);
  cluster.converge();
  const admin = cluster.client(followers.map(({ address }) => address));
  // Nodes elect nobody just after their start (SPEC, R11).
  simulation.run(simulation.now + 500);
  leader.machine.pause(700);
  cluster.ask(admin, ['RAFT.TIMEOUT_NOW']);
  simulation.run(simulation.now + 600);
  t.ok(followers.some((node) => node.leads));
  const late = send(program, 'INCR', 'n');
  simulation.run(simulation.now + 1000);
  t.match(late.text, /connection/);
});

t.test('a read that is dropped with its client does not get the reply behind it', async (t) => {
  const { simulation, cluster, leader, followers } = formed(4, 3, [
    '--raft.sentinel-port',
    `${SENTINEL_PORT}`,
  ]);
  const program = cluster.client([leader.address], 0, false);
  cluster.ask(program, ['SET', 'a', '1']);
  for (const { machine } of followers) simulation.network.cut(leader.machine.name, machine.name);
  const sent = [send(program, 'GET', 'a'), send(program, 'PING')];
  cluster.until('another node leads', () => followers.some((node) => node.leads));
  simulation.network.healAll();
  simulation.run(simulation.now + 3000);
  for (const { text } of sent) t.match(text, /connection/);
});

t.test('with raft.sentinel-names set, other names are unknown', async (t) => {
  const { cluster, client } = start('--raft.sentinel-names', 'mymaster');
  const ask = (...words: string[]): unknown => cluster.ask(client(), ['SENTINEL', ...words]);
  t.same(ask('GET-MASTER-ADDR-BY-NAME', 'mymaster'), [cluster.node(0).address.host, '6379']);
  t.same(ask('GET-MASTER-ADDR-BY-NAME', 'other'), NULL_ARRAY);
  for (const word of ['MASTER', 'REPLICAS', 'SENTINELS', 'CKQUORUM', 'FAILOVER']) {
    t.throws(() => ask(word, 'other'), /ERR No such master with that name/);
  }
});

/** Asks a node for the master, and collects the `+switch-master` messages that follow. */
function listen(cluster: SimCluster, { address }: SimNode) {
  const at = [{ ...address, port: SENTINEL_PORT }];
  const heard: unknown[] = [];
  const subscriber = cluster.client(at, 0, false, [['HELLO', '3']], ({ items }) => {
    if (items[0] === 'message') heard.push(items[2]);
  });
  subscriber.send(['SUBSCRIBE', '+switch-master'], () => {});
  const [host] = cluster.ask(cluster.client(at), [
    'SENTINEL',
    'GET-MASTER-ADDR-BY-NAME',
    'mymaster',
  ]);
  return { host, heard };
}

t.test(
  'a restarted node corrects the master that it has named before it knew the leader',
  async (t) => {
    const { simulation, cluster, leader, followers } = formed(5, 3, [
      '--raft.sentinel-port',
      `${SENTINEL_PORT}`,
    ]);
    leader.crash('kill');
    cluster.until('another node leads', () => followers.some((node) => node.leads));
    simulation.network.isolate(leader.machine.name);
    leader.restart();
    simulation.run(simulation.now + 100);
    const { host, heard } = listen(cluster, leader);
    simulation.network.healAll();
    simulation.run(simulation.now + 5000);
    t.equal(host, leader.address.host);
    t.same(heard, [`mymaster ${host} 6379 ${cluster.leader().address.host} 6379`]);
  },
);

t.test('subscribers hear of a new address of the same leader', async (t) => {
  const { simulation, cluster } = start();
  const { host, heard } = listen(cluster, cluster.node(0));
  cluster.ask(cluster.client(), ['CONFIG', 'SET', 'replica-announce-ip', 'front']);
  simulation.run(simulation.now + 2000);
  t.same(heard, [`mymaster ${host} 6379 front 6379`]);
});
