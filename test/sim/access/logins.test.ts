import t from 'tap';
import { pass, pipeline } from '../scene.ts';
import { AclCluster, BOSS, NODE_PASSWORD, PEERS, WITH_FILE } from './acl-cluster.ts';

const REQUIRED = [...PEERS, ...NODE_PASSWORD, '--requirepass', 'old'];

t.test('CONFIG SET requirepass replaces the passwords of the default user', async (t) => {
  const line = '--user default on >old ~* &* +@all'.split(' ');
  const acl = new AclCluster([...REQUIRED, ...line]).settle();
  for (const [i, before, next] of [
    [0, 'old', 'a'],
    [1, 'a', 'b'],
    [2, 'b', 'c'],
  ] as const) {
    const replies = acl.run(
      i,
      `AUTH ${before}`,
      `CONFIG SET requirepass ${next}`,
      `AUTH ${before}`,
    );
    t.same(replies, ['OK', 'OK', 'WRONGPASS']);
    t.same(acl.settle().valid('default', before, next), [next]);
  }
  const leader = acl.cluster.nodes.findIndex((node) => node.leads);
  acl.run(leader, 'AUTH c', 'MULTI', 'SET a 1', 'CONFIG SET requirepass d', 'EXEC');
  acl.settle().restart(0);
  t.same(acl.valid('default', 'old', 'c', 'd'), ['d']);
  acl.run(0, 'AUTH d', 'CONFIG SET requirepass ');
  t.same(acl.run(0, 'PING'), ['PONG']);
});

t.test('ACL SETUSER default treats requirepass as one of its passwords', async (t) => {
  for (const [rules, valid] of [
    ['resetpass >new', ['new']],
    ['>new', ['old', 'new']],
    ['>new <old', ['new']],
    ['resetpass', []],
    ['-keys', ['old']],
  ] as const) {
    const acl = new AclCluster(REQUIRED).settle();
    t.same(acl.run(1, 'AUTH old', `ACL SETUSER default ${rules}`), ['OK', 'OK']);
    acl.restart(0);
    t.same(acl.valid('default', 'old', 'new'), valid, rules);
  }
});

for (const where of ['log', 'snapshot', 'log after a snapshot', 'file']) {
  t.test(`without a majority, the newest password in the ${where} works at once`, async (t) => {
    const acl = new AclCluster([...PEERS, ...NODE_PASSWORD, ...WITH_FILE], BOSS).settle();
    const { cluster } = acl;
    for (const command of ['SETUSER op', 'DELUSER op', 'SETUSER op on >old +ping +info'])
      acl.admin(`ACL ${command}`);
    if (where === 'log after a snapshot') acl.admin('SAVE');
    if (where !== 'file') acl.admin('ACL SETUSER op resetpass >new');
    if (where === 'snapshot') acl.admin('SAVE');
    acl.admin('SET a 1');
    acl.settle();
    for (const node of cluster.nodes) node.crash('kill');
    acl.start(cluster.node(0), where === 'file' ? `${BOSS}user op on >new +ping +info` : BOSS);
    const began = cluster.simulation.now;
    const client = cluster.client([cluster.node(0).address]);
    const replies = pipeline(
      cluster,
      client,
      ['PING'],
      ['AUTH', 'op', 'new'],
      ['PING'],
      ['ACL', 'LIST'],
    );
    t.same(replies, ['NOAUTH', 'OK', 'PONG', 'NOPERM']);
    t.ok(cluster.simulation.now - began < 200);
    t.match(cluster.ask(client, ['INFO', 'server']), /redis_version/);
    t.same(acl.run(0, 'AUTH op old', 'AUTH default x'), ['WRONGPASS', 'WRONGPASS']);
    t.equal(acl.admin('ACL SAVE'), 'LOADING');
    for (const i of [1, 2]) acl.start(cluster.node(i));
    acl.settle();
    t.same(pipeline(cluster, client, ['PING']), ['PONG'], 'the login outlives the replay');
  });
}

t.test(
  'a late founding member stays closed until it has the users, also after a restart',
  async (t) => {
    const acl = new AclCluster([...PEERS, ...NODE_PASSWORD]);
    const { cluster } = acl;
    cluster.until('a node founds', () => cluster.nodes.some(({ server }) => server?.node.replica));
    const i = cluster.nodes.findIndex(({ server }) => server?.node.state === 'uninitialized');
    const late = cluster.node(i);
    late.crash('kill');
    pass(cluster, 5000);
    t.same(acl.run((i + 1) % 3, 'ACL SETUSER default >secret'), ['OK']);
    acl.start(late);
    cluster.until('it has a log', () => late.server?.node.state === 'up');
    t.equal(late.server?.access.knowsUsers, false);
    for (const node of cluster.nodes) node.crash('kill');
    acl.start(late);
    pass(cluster, 500);
    t.same(acl.run(i, 'PING', 'AUTH default guess'), ['NOAUTH', 'LOADING']);
    for (const node of cluster.nodes) acl.start(node);
    t.same(acl.settle().valid('default', 'guess', 'secret'), ['secret']);
  },
);

t.test('a client may connect between the arrival of entries and their storage', async (t) => {
  const acl = new AclCluster([]);
  const { cluster } = acl;
  pass(cluster, 100);
  acl.run(0, 'RAFT.CLUSTER INIT');
  const { server } = cluster.node(1);
  cluster.client([cluster.node(1).address]).send(['RAFT.CLUSTER', 'JOIN', 'node1:6379'], () => {});
  cluster.until('it has a log', () => server?.node.state === 'up');
  const store = server?.node.replica?.store;
  if (server === null || store === undefined) throw new Error('the node has joined');
  const persist = store.persist.bind(store);
  const seen = new Set<boolean>();
  store.persist = (step, done): void => {
    seen.add(server.sessions.isOpen);
    persist(step, done);
  };
  pass(cluster, 1000);
  t.same([...seen], [true]);
});

t.test('a change of users waits for a follower whose link is being opened again', async (t) => {
  const acl = new AclCluster(PEERS).settle();
  const { nodes, simulation } = acl.cluster;
  const leader = nodes.findIndex((node) => node.leads);
  const follower = nodes[(leader + 1) % nodes.length];
  simulation.network.breakConnections(nodes[leader].machine.name, follower.machine.name);
  t.same(acl.run(leader, 'ACL SETUSER ann on >secret'), ['OK']);
  t.ok(follower.server.access.accepts('ann', 'secret'));
});
