/** A leader takes frames from a machine that it does not trust. */
import t from 'tap';
import { Prng } from '../../../src/base/prng.ts';
import {
  FRAME_PROXY_COMMAND,
  FRAME_SUBSCRIBERS,
  frameHead,
} from '../../../src/replica/links/frame.ts';
import { encodeCommand } from '../../../src/resp/command-encoder.ts';
import { packNumbers } from '../../../src/server/proxy/protocol.ts';
import { oneGroup } from './gateway.ts';

let origin = 2 ** 31;

function frame(type: number, header: Buffer, body: Buffer): Buffer {
  return Buffer.concat([frameHead(type, header, body.length), body]);
}

/** Asks the leader for a link, with these frames in the same packet. Returns what it answers. */
function link({ simulation, cluster, pass }, frames: readonly Buffer[]): string {
  const leader = cluster.leader();
  const words = [
    'RAFT.GATEWAY',
    'LINK',
    leader.server.node.replica.clusterId,
    `${++origin}`,
    '1',
    '0',
  ];
  let answer = '';
  const socket = simulation.machine(`raw${origin}`).world.network.connect(leader.address, {
    connected: () => socket.write(Buffer.concat([encodeCommand(words), ...frames])),
    data: (chunk) => {
      answer += chunk.latin1Slice();
    },
    closed: () => {},
  });
  pass(300);
  socket.destroy();
  return answer;
}

t.test('a command in the packet that asks for the link is filtered like any later one', (t) => {
  const scene = oneGroup(1);
  const { term } = scene.cluster.leader().server.node.replica.raft;
  const head = packNumbers([1, 1, 1, term, 2 ** 40, 0, 2]);
  const answer = link(scene, [
    frame(FRAME_PROXY_COMMAND, head, encodeCommand(['raft.user-set', 'intruder', 'on'])),
  ]);
  t.match(answer, /NOPERM A gateway may not send 'raft.user-set'/);
  t.same(scene.atLeader().call('ACL', 'USERS'), ['default']);
  t.end();
});

t.test('random frames end no node, and leave no subscriber behind', (t) => {
  const scene = oneGroup(2);
  const random = new Prng(3);
  const pick = (items) => items[random.below(items.length)];
  const word = () => pick(['', '0', '-1', '1e99', 'a:b', 'channel', 'x'.repeat(300)]);
  const bytes = () =>
    Buffer.from(Array.from({ length: random.below(12) }, () => random.below(256)));
  const counts = () => ({
    isWhole: random.chance(0.3),
    counts: [
      [pick(['channel', 'pattern', 'shard', 'other']), pick(['a', '*']), pick([0, 1, 7, -1, 0.5])],
    ],
  });
  const report = () => ({
    version: word(),
    port: 1,
    clients: pick([0, -1]),
    isHome: true,
    users: word(),
  });
  const content = () =>
    pick([
      bytes,
      () => Buffer.alloc(0),
      () => packNumbers(Array.from({ length: random.below(6) }, () => pick([0, 1, 2 ** 40]))),
      () => encodeCommand(Array.from({ length: 1 + random.below(5) }, word)),
      () => encodeCommand([word(), word()]).subarray(0, random.below(12)),
      () => Buffer.from(JSON.stringify(counts())),
      () => Buffer.from(JSON.stringify(report())),
    ])();
  const types = [FRAME_SUBSCRIBERS, 43, 48, 50, 51, 52, 53, 54, 55];
  for (let i = 0; i < 150; i++)
    t.match(
      link(
        scene,
        Array.from({ length: 8 }, () => frame(pick(types), content(), content())),
      ),
      /^\+OK/,
    );
  t.equal(scene.atLeader().call('PUBLISH', 'a', 'x'), 0);
  t.same(scene.cluster.leader().server.services.gateways.list(), []);
  t.end();
});
