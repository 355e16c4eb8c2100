/** Where a follower answers as a replica of Redis Cluster 8 does. */
import t from 'tap';
import { plain } from '../scene.ts';
import { sharded } from './sharded-cluster.ts';

const s = sharded(1, [2], ['--notify-keyspace-events', 'Egx']);
const [group] = s.groups;
const [leader, follower] = s.nodes;

t.test('after READONLY it waits in XREAD', async (t) => {
  const client = s.client(follower);
  group.ask(client, ['READONLY']);
  let reply = null;
  client.send(['XREAD', 'BLOCK', '0', 'STREAMS', 's', '0'], (outcome) => (reply = outcome.reply));
  s.pass(100);
  s.must(leader, 'XADD', 's', '1-1', 'f', 'v');
  s.pass(100);
  t.same(plain(reply), [['s', [['1-1', ['f', 'v']]]]]);
  t.throws(() => group.ask(client, ['BLPOP', 'l', '1']), /MOVED/);
});

t.test(
  'each node counts its own subscribers, and only the leader tells of an expiry',
  async (t) => {
    const channels = ['__keyevent@0__:expired', '__keyevent@0__:del'];
    const heard = s.nodes.map((node) => {
      const pushes = [];
      const client = group.client([node.address], 0, false, [['HELLO', '3']], (push) =>
        pushes.push(push),
      );
      client.send(['SUBSCRIBE', ...channels], () => {});
      return pushes;
    });
    s.pass(100);
    for (const node of s.nodes) t.equal(s.call(node, 'PUBSUB', 'NUMSUB', channels[0])[1], 1);
    for (const pushes of heard) pushes.length = 0;
    s.must(leader, 'SET', 'k', 'v', 'PX', 10);
    s.pass(1000);
    t.same(
      heard.map((pushes) => pushes.map(({ items }) => String(items[1]))),
      channels.map((name) => [name]),
    );
    s.must(follower, 'CONFIG', 'SET', 'raft.follower-proxy', 'yes');
    t.equal(s.call(follower, 'PUBSUB', 'NUMSUB', channels[0])[1], 2, 'plain clients ask one node');
  },
);

t.test('Sentinels are told not to promote it', async (t) => {
  t.match(s.call(follower, 'INFO', 'replication'), /^slave_priority:0/m);
});
