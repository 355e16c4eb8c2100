import t from 'tap';
import { dataCommands } from '../../../src/commands/data-commands.ts';
import { Args } from '../../../src/resp/args.ts';
import { REPLY_OF_READ } from '../../../src/server/session/reply-state.ts';
import { PendingReply, Session, type Transport } from '../../../src/server/session/session.ts';
import { EARLIER_COMMANDS } from '../../../src/server/session/wait.ts';
import { Simulation } from '../../sim/machine/sim-world.ts';
import { SimCluster } from '../../sim/sim-cluster.ts';
import { formed, send } from '../../support/sent.ts';

const NOWHERE: Transport = {
  kind: 'socket',
  flush: () => {},
  close: () => {},
  hold: () => {},
  release: () => {},
};

t.test('reads whose client has gone are not kept, nor what it left unread', async (t) => {
  const cluster = new SimCluster(new Simulation({ seed: 1 }), 1);
  cluster.form();
  const server = cluster.node(0).server;
  if (server === null) throw new Error('the node runs');
  const session = new Session({
    id: 99,
    host: server.sessions,
    transport: NOWHERE,
    port: server.dataPort,
    authenticated: true,
  });
  const pending = new PendingReply(session, REPLY_OF_READ);
  pending.barrier = Number.POSITIVE_INFINITY;
  session.replies.enqueue(pending);
  server.reads.wait(session);
  server.reads.progressed();
  t.equal(server.reads.waiting, 1);
  session.gone = true;
  server.reads.progressed();
  t.equal(server.reads.waiting, 0);
});

t.test('a command behind reads that are given up goes on', async (t) => {
  const cluster = new SimCluster(new Simulation({ seed: 1 }), 1);
  cluster.form();
  const server = cluster.node(0).server;
  if (server === null) throw new Error('the node runs');
  let released = 0;
  const transport: Transport = {
    ...NOWHERE,
    release: () => released++,
  };
  const session = new Session({
    id: 99,
    host: server.sessions,
    transport,
    port: server.dataPort,
    authenticated: true,
  });
  const pending = new PendingReply(session, REPLY_OF_READ);
  session.replies.enqueue(pending);
  server.reads.wait(session);
  server.waiting.hold(session, null, EARLIER_COMMANDS);
  server.reads.park(0);
  cluster.simulation.run(cluster.simulation.now + 10);
  t.equal(session.pending, 0, 'they are answered');
  t.equal(released, 1);
});

t.test('reads do not wait for writes that were cut off the log', async (t) => {
  const { simulation, cluster, leader, followers } = formed(1, 3);
  const client = cluster.client([leader.address]);
  cluster.ask(client, ['SET', 'a', '0']);
  const { network } = simulation;
  for (const { machine } of followers) {
    network.cut(leader.machine.name, machine.name);
    network.cut(machine.name, leader.machine.name);
  }
  const writes = Array.from({ length: 100 }, () => send(client, 'SET', 'a', '1'));
  simulation.run(simulation.now + 6000);
  t.ok(writes.every(({ text }) => text === 'TIMEOUT not committed yet'));
  network.healAll();
  simulation.run(simulation.now + 3000);
  const next = followers.find((node) => node.leads);
  if (next === undefined) throw new Error('nobody else leads');
  const admin = cluster.client([next.address]);
  cluster.ask(admin, ['RAFT.TRANSFER_LEADER', String(leader.server?.node.replica?.self)]);
  cluster.until('it leads again', () => leader.leads);
  simulation.run(simulation.now + 100);
  const read = send(client, 'GET', 'a');
  simulation.run(simulation.now + 500);
  t.equal(read.text, '0');
});

t.test('a read that loses its leader is redirected with the slot of its key', async (t) => {
  const { simulation, cluster, leader, followers } = formed(2, 3);
  const client = cluster.client([leader.address], 0, false);
  cluster.ask(client, ['SET', 'foo', '0']);
  for (const { machine } of followers) simulation.network.cut(leader.machine.name, machine.name);
  const reads = [send(client, 'GET', 'foo'), send(client, 'HGET', '{foo}x', 'field')];
  cluster.until('another node leads', () => followers.some((node) => node.leads));
  simulation.network.healAll();
  simulation.run(simulation.now + 3000);
  for (const { text } of reads) t.match(text, /^MOVED 12182 /);
});

t.test('a request that is only a text is the key, if that is the only argument', async (t) => {
  for (const command of dataCommands) {
    if (command.kind !== 'read' || command.arity !== 2 || command.keys === undefined) continue;
    const request = command.parse(Args.of([command.name, 'Key']));
    if (typeof request === 'string') t.equal(request, 'Key', command.name);
  }
});
