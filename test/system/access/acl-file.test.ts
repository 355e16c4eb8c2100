import { chmodSync, mkdirSync, writeFileSync } from 'node:fs';
import t from 'tap';
import { eventually, RealCluster } from '../../support/real-cluster.ts';
import { RespClient, replyText } from '../../support/resp-client.ts';

t.test(
  'a missing or wrong ACL file stops the start, and a read-only one in dir is enforced',
  async (t) => {
    const cluster = await RealCluster.unformed(0);
    t.teardown(() => cluster.stop());
    const node = await cluster.newcomer(['--aclfile', 'users.acl', '--raft.init', 'yes']);
    const file = `${cluster.folder}/node1/users.acl`;
    mkdirSync(`${cluster.folder}/node1`, { recursive: true });
    node.spawn();
    t.equal(await node.exited(), 1);
    t.match(node.log, /node1\/users.acl.*ENOENT/);
    writeFileSync(file, 'user a +@reed\n\nuser b db=1\n');
    node.spawn();
    t.equal(await node.exited(), 1);
    t.match(node.log, /users.acl:1: .*'\+@reed'.*\n.*users.acl:3: .*'db=1'/);
    writeFileSync(file, 'user default off\nuser app on >pw ~* &* alldbs +@all -migrate\n');
    chmodSync(file, 0o444);
    node.spawn();
    const client = await eventually('the port', () => RespClient.connect(node.port));
    t.teardown(() => client.close());
    const replies = await client.pipeline([
      ['SET', 'a', '1'],
      ['AUTH', 'app', 'pw'],
      ['SET', 'a', '1'],
      ['ACL', 'LOAD'],
    ]);
    t.same(replies.map(replyText), ['NOAUTH Authentication required.', 'OK', 'OK', 'OK']);
  },
);
