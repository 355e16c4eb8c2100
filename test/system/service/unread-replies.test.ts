import net from 'node:net';
import t from 'tap';
import { encodeCommand } from '../../../src/resp/command-encoder.ts';
import { RealCluster } from '../../support/real-cluster.ts';

t.setTimeout(180_000);

t.test(
  'a client may send a long pipeline before it reads any reply',
  { timeout: 170_000 },
  async (t) => {
    const cluster = await RealCluster.start(2, ['--raft.follower-proxy', 'yes']);
    t.teardown(() => cluster.stop());
    const [key, value, count] = ['k'.repeat(4000), 'v'.repeat(8000), 12_000];
    for (const node of cluster.nodes) {
      await node.call('SET', key, value);
      const socket = net.connect(node.port, '127.0.0.1').pause();
      const commands = Buffer.concat(new Array(count).fill(encodeCommand(['GET', key])));
      await new Promise((resolve) => socket.end(commands, resolve));
      let received = 0;
      for await (const chunk of socket) received += chunk.length;
      t.equal(received, count * `$8000\r\n${value}\r\n`.length);
    }
  },
);
