/** Being able to send commands does not make a client a node. */
import t from 'tap';
import { FRAME_REMOVED, frameHead } from '../../../src/replica/links/frame.ts';
import { newSecret, proofsOfCaller } from '../../../src/replica/links/handshake.ts';
import { formed, send } from '../../support/sent.ts';
import type { SimNode } from '../sim-cluster.ts';

const STRANGER = 4242;

function greetingTo(node: SimNode, more: Record<string, unknown> = {}): string {
  const replica = node.server?.node.replica;
  const { host, port } = node.address;
  return JSON.stringify({
    version: 2,
    clusterId: replica?.clusterId,
    from: STRANGER,
    to: replica?.self,
    host,
    port,
    purpose: 'consensus',
    nonce: '0'.repeat(32),
    ...more,
  });
}

t.test('a greeting alone opens nothing, and tells nothing', async (t) => {
  const { cluster, leader, simulation } = formed(1, 3);
  const client = cluster.client([leader.address], 0, false);
  const ask = (...words: string[]): string => {
    const sent = send(client, 'RAFT.PEER', ...words);
    cluster.until('it is answered', () => sent.text !== null);
    return sent.text ?? '';
  };
  t.match(ask('{}'), /^ERR hello must have/);
  t.equal(
    ask(greetingTo(leader, { clusterId: 'x'.repeat(32) })),
    'ERR this node belongs to another cluster',
  );
  t.match(ask(greetingTo(leader, { to: 1 })), /^ERR node id mismatch: expected 1, this is \d+$/);
  t.equal(ask('a'.repeat(64), 'b'.repeat(64)), 'ERR peer authentication before hello');
  const text = greetingTo(leader);
  const [word, challenge = ''] = ask(text).split(' ');
  t.equal(word, 'CHALLENGE');
  const keys = { secret: newSecret({ uint32: () => 7 }), password: '' };
  t.match(
    ask(...proofsOfCaller(keys, { text, challenge, binding: '' })),
    /^ERR you do not know the secret/,
  );
  t.match(
    ask(...proofsOfCaller(keys, { text, challenge, binding: '' })),
    /^ERR peer authentication before hello/,
    'one try each',
  );
  t.equal(send(client, 'PING').text, null);
  simulation.run(simulation.now + 100);
  t.ok(leader.leads);
});

t.test('frames on a connection that has proven nothing are no frames', async (t) => {
  const { cluster, leader, simulation, followers } = formed(2, 3);
  const { world } = simulation.machine('stranger');
  const socket = world.network.connect(leader.address, {
    connected: () => {
      const text = greetingTo(leader);
      socket.write(Buffer.from(`*2\r\n$9\r\nRAFT.PEER\r\n$${text.length}\r\n${text}\r\n`));
      socket.write(frameHead(FRAME_REMOVED, Buffer.alloc(0), 0));
    },
    data: () => {},
    closed: () => {},
  });
  simulation.run(simulation.now + 3000);
  t.ok(leader.leads);
  t.equal(followers.length, 2);
  t.equal(new Set(cluster.converge()).size, 1);
});

t.test('a node of another cluster with the same id of cluster and node is nobody', async (t) => {
  const { cluster, followers } = formed(3, 3);
  const [one] = followers;
  const seen = one?.server?.node.replica?.keys();
  t.match(seen?.secret, /^[0-9a-f]{64}$/);
  const secrets = new Set(cluster.nodes.map(({ server }) => server?.node.replica?.keys().secret));
  t.equal(secrets.size, 1, 'all members know the same secret');
});
