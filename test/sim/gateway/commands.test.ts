/** A gateway looks like the standalone port. */
import t from 'tap';
import { PlainClient, STANDALONE } from '../standalone/plain-client.ts';
import { logOf, oneGroup, severalGroups } from './gateway.ts';

const SHAPES = { 'one group': oneGroup, 'three groups': severalGroups };

for (const [shape, make] of Object.entries(SHAPES)) {
  t.test(`${shape}: commands about all keys, and INFO, cover the cluster`, (t) => {
    const { start, through } = make(1);
    const client = through(start());
    t.equal(client.call('MSET', 'a', 1, 'b', 2, 'c', 3), 'OK');
    t.same(client.call('KEYS', '*').sort(), ['a', 'b', 'c']);
    t.equal(client.call('DBSIZE'), 3);
    t.equal(
      client.call('EVAL', "return redis.call('GET', 'a') .. redis.call('GET', 'c')", 0),
      '13',
    );
    const info = client.info();
    t.match(info, {
      role: 'master',
      redis_mode: 'standalone',
      loading: '0',
      connected_clients: '1',
    });
    t.match(info.db0, /^keys=3,/);
    t.equal(info.tcp_port, '6379');
    t.equal(client.call('FLUSHALL'), 'OK');
    t.equal(client.info('keyspace').db0, undefined);
    t.match(client.call('CLUSTER', 'SLOTS'), /cluster support disabled/);
    t.end();
  });

  t.test(`${shape}: subscribers of gateways are counted once, and get only their messages`, (t) => {
    const { groups, start, through, pass, simulation } = make(
      2,
      ...(shape === 'one group' ? [] : [[3, 1, 1]]),
      STANDALONE,
    );
    const [first, second] = [start(), start()];
    const [one, other, publisher] = [through(first), through(second), through(second)];
    one.call('SUBSCRIBE', 'news');
    other.call('PSUBSCRIBE', 'n*');
    t.equal(publisher.call('PUBLISH', 'news', 'x'), 2);
    pass(500);
    for (const node of groups.flatMap(({ nodes }) => nodes))
      t.same(new PlainClient(simulation, node).call('PUBSUB', 'NUMSUB', 'news'), ['news', 1]);
    t.same(publisher.call('PUBSUB', 'NUMSUB', 'news'), ['news', 1]);
    t.same(one.call('SSUBSCRIBE', 'a'), ['message', 'news', 'x']);
    one.next();
    t.equal(publisher.call('SPUBLISH', 'a', 'y'), 1);
    t.same(one.next(), ['smessage', 'a', 'y']);
    t.same(other.heard, [['pmessage', 'n*', 'news', 'x']]);
    first.crash('kill');
    pass(500);
    t.equal(publisher.call('PUBLISH', 'news', 'x'), 1);
    t.end();
  });

  t.test(
    `${shape}: CLIENT LIST, KILL and UNBLOCK reach the clients of nodes and of other gateways`,
    (t) => {
      const { groups, start, through, pass, simulation } = make(
        3,
        ...(shape === 'one group' ? [] : [[3, 1, 1]]),
        STANDALONE,
      );
      const clients = {
        near: through(start()),
        far: through(start([], groups.at(-1).nodes)),
        direct: new PlainClient(
          simulation,
          groups[0].nodes.find((node) => !node.leads),
        ),
      };
      for (const [name, client] of Object.entries(clients)) client.call('CLIENT', 'SETNAME', name);
      for (const client of Object.values(clients))
        t.same(
          client
            .call('CLIENT', 'LIST')
            .match(/(?<= name=)\w+/g)
            .sort(),
          ['direct', 'far', 'near'],
        );
      const id = clients.far.call('CLIENT', 'ID');
      clients.far.send('BLPOP', 'empty', 0);
      pass(100);
      t.equal(clients.near.call('CLIENT', 'UNBLOCK', id), 1);
      t.equal(clients.far.next(), null);
      t.equal(clients.direct.call('CLIENT', 'KILL', 'ID', id), 1);
      t.equal(clients.far.call('PING'), 'closed');
      t.end();
    },
  );

  t.test(`${shape}: WAIT counts the nodes that have the write, and no gateway`, (t) => {
    const { groups, start, through } = make(4);
    const client = through(start());
    start();
    client.call('SET', 'a', 1);
    t.equal(client.call('WAIT', 2, 0), 2);
    t.equal(client.call('WAIT', 3, 700), 2);
    t.same(client.call('WAITAOF', 1, 2, 0), [1, 2]);
    groups
      .at(-1)
      .nodes.find((node) => !node.leads)
      .crash('kill');
    client.call('SET', 'a', 2);
    t.equal(client.call('WAIT', 2, 700), 1);
    t.end();
  });

  t.test(`${shape}: a search keeps its cursor on the gateway`, (t) => {
    const { start, through } = make(5);
    const client = through(start());
    t.equal(client.call('FT.CREATE', 'idx', 'SCHEMA', 'n', 'NUMERIC'), 'OK');
    for (const key of ['a', 'b', 'c']) client.call('HSET', key, 'n', 1);
    t.equal(client.call('FT.SEARCH', 'idx', '*', 'NOCONTENT')[0], 3);
    const [page, cursor] = client.call(
      'FT.AGGREGATE',
      'idx',
      '*',
      'LOAD',
      1,
      '@n',
      'WITHCURSOR',
      'COUNT',
      2,
    );
    t.equal(page.length, 3);
    t.equal(client.call('FT.CURSOR', 'READ', 'idx', cursor)[0].length, 2);
    t.equal(client.call('FT.DROPINDEX', 'idx', 'DD'), 'OK');
    t.equal(client.call('DBSIZE'), 0);
    t.end();
  });
}

t.test("CONFIG concerns the cluster, but shows the gateway's own port", (t) => {
  const { cluster, start, through, pass } = oneGroup(6);
  const gateway = start(['--tcp-backlog', '77', '--slowlog-max-len', '5']);
  const client = through(gateway);
  t.equal(
    client.call('CONFIG', 'SET', 'maxmemory', '1gb', 'timeout', 900, 'slowlog-max-len', 9),
    'OK',
  );
  pass(300);
  for (const { server } of cluster.nodes) t.equal(server.settings.maxmemory, 2 ** 30);
  t.same(client.call('CONFIG', 'GET', 'maxmemory', 'tcp-backlog'), [
    'maxmemory',
    `${2 ** 30}`,
    'tcp-backlog',
    '77',
  ]);
  t.match(gateway.server.settings, { timeout: 900, slowlogMaxLen: 5 }, 'its own values stay');
  t.match(client.call('CONFIG', 'SET', 'masterauth', 'x'), /it belongs to this gateway/);
  client.call('CLIENT', 'CAPA', 'balsa');
  t.equal(client.call('CONFIG', 'SET', 'maxclients', 88), 'OK');
  t.equal(gateway.server.settings.maxclients, 88);
  t.not(cluster.leader().server.settings.maxclients, 88);
  t.end();
});

t.test("a gateway neither obeys a node's parameters, nor keeps the cluster's as its own", (t) => {
  const { start, through, pass } = oneGroup(17);
  const gateway = start(['--maxmemory', '1']);
  const [client, operator] = [through(gateway), through(gateway)];
  t.equal(client.call('SET', 'k', 1), 'OK');
  t.match(client.call('CONFIG', 'SET', 'requirepass', 'x'), /ACL SETUSER default resetpass/);
  t.match(client.call('CONFIG', 'SET', 'daemonize', 'yes'), /can't set immutable config/);
  operator.call('CLIENT', 'CAPA', 'balsa');
  t.match(operator.call('CONFIG', 'SET', 'maxmemory', 1), /it has no effect on a gateway/);
  t.equal(operator.call('CONFIG', 'SET', 'maxclients', 88), 'OK');
  t.equal(client.call('CONFIG', 'SET', 'maxclients', 99, 'timeout', 900), 'OK');
  pass(300);
  t.match(gateway.server.settings, { maxclients: 88, timeout: 900 });
  const file = gateway.server.config.rewrite('');
  t.match(file, /^maxclients 88$/m);
  t.notMatch(file, /timeout|maxmemory/);
  t.end();
});

t.test('commands that need a node say so', (t) => {
  const { start, through } = oneGroup(7);
  const client = through(start());
  for (const command of [
    'RAFT.INFO',
    'RAFT.PEER x',
    'REPLICAOF NO ONE',
    'SYNC',
    'ACL SAVE',
    'RAFT SET k v',
  ])
    t.match(client.call(...command.split(' ')), /^-ERR this is a gateway, .* Send it to a node$/);
  t.end();
});

t.test(
  'a command that the nodes have renamed does not exist, unless the gateway renames it too',
  (t) => {
    const { start, through } = oneGroup(8, ['--rename-command', 'flushall', 'wipe']);
    const plain = start();
    t.match(through(plain).call('FLUSHALL'), /unknown command/);
    t.match(logOf(plain), /FLUSHALL is disabled/);
    t.equal(through(start(['--rename-command', 'flushall', 'wipe'])).call('WIPE'), 'OK');
    t.end();
  },
);

t.test('the databases are those of the cluster', (t) => {
  const { start, through } = oneGroup(9, ['--databases', '40']);
  const client = through(start());
  t.same(
    client.pipeline([
      ['SELECT', 39],
      ['SET', 'k', 1],
    ]),
    ['OK', 'OK'],
  );
  t.match(client.call('SELECT', 40), /out of range/);
  t.end();
});

t.test('a pipeline of reads and writes in turns is sent without waiting for replies', (t) => {
  const { cluster, start, through } = oneGroup(10);
  const gateway = start();
  const client = through(gateway);
  const rounds = Array.from({ length: 20 }, (_, i) => i + 1);
  client.sendAll(
    rounds.flatMap(() => [
      ['INCR', 'n'],
      ['GET', 'n'],
    ]),
  );
  cluster.until('something is proxied', () => gateway.server.proxy.outstanding > 0);
  t.equal(gateway.server.proxy.outstanding, 40);
  cluster.until('a follower has an entry', () =>
    cluster.nodes.some(
      (node) =>
        !node.leads && node.server.node.replica.raft.last > node.server.node.replica.applied,
    ),
  );
  cluster.leader().crash('power');
  t.same(
    rounds.map(() => [client.next(), client.next()]),
    rounds.map((n) => [n, `${n}`]),
  );
  t.end();
});

t.test('INFO is answered while the cluster is down, with what was last known', (t) => {
  const { simulation, cluster, start, through, pass } = oneGroup(11);
  const client = through(start());
  client.call('SET', 'k', 1);
  client.info();
  for (const node of cluster.nodes) node.crash('kill');
  pass(100);
  const since = simulation.now;
  t.match(client.info(), { role: 'master', db0: /^keys=1/ });
  t.ok(simulation.now - since < 50);
  t.equal(client.info('gateway').gateway_groups_linked, '0');
  t.end();
});

t.test("DEBUG follows the nodes' enable-debug-command", (t) => {
  for (const [value, reply] of [
    ['yes', /^OK$/],
    ['local', /not allowed/],
    ['no', /not allowed/],
  ]) {
    const { start, through } = oneGroup(12, ['--enable-debug-command', value]);
    const gateway = start();
    t.match(through(gateway).call('DEBUG', 'SLEEP', 0), reply);
    t.equal(gateway.server.settings.enableDebugCommand, value);
  }
  t.end();
});

t.test('a pause holds the clients of all gateways, and any of them ends it', (t) => {
  const { start, through, pass } = oneGroup(13);
  const [first, second] = [start(), start()];
  const [operator, writer, other] = [through(first), through(second), through(second)];
  t.equal(operator.call('CLIENT', 'PAUSE', 100_000, 'WRITE'), 'OK');
  writer.send('INCR', 'n');
  pass(2000);
  t.same([writer.heard, other.info('clients').blocked_clients], [[], '1']);
  t.equal(other.call('CLIENT', 'UNPAUSE'), 'OK');
  t.same([writer.next(), operator.call('INCR', 'n')], [1, 2]);
  t.end();
});

t.test('a pause of writes lets scripts pass that only read', (t) => {
  const { start, through, pass } = oneGroup(18);
  const gateway = start();
  const [client, writer] = [through(gateway), through(gateway)];
  const reading = '#!lua flags=no-writes\nreturn ';
  const hashes = [`${reading}2`, "return redis.call('INCR', 'n')"].map((source) =>
    client.call('SCRIPT', 'LOAD', source),
  );
  client.call('CLIENT', 'PAUSE', 100_000, 'WRITE');
  writer.send('EVALSHA', hashes[1], 0);
  t.same([client.call('EVAL', `${reading}1`, 0), client.call('EVALSHA', hashes[0], 0)], [1, 2]);
  pass(2000);
  t.same(writer.heard, []);
  client.call('CLIENT', 'UNPAUSE');
  t.equal(writer.next(), 1);
  t.end();
});

t.test('the slow log has a command once, also one that a leader has run', (t) => {
  const { start, through } = oneGroup(19);
  const client = through(start(['--slowlog-log-slower-than', '0']));
  client.call('SLOWLOG', 'RESET');
  client.call('SET', 'k', 1);
  t.same(
    client.call('SLOWLOG', 'GET').map((entry) => entry[3].join(' ')),
    ['SET k 1', 'SLOWLOG RESET'],
  );
  t.end();
});

t.test('a transaction refuses a write at once while the cluster has no memory', (t) => {
  const { start, through } = oneGroup(14);
  const client = through(start());
  const transaction = () => client.pipeline([['MULTI'], ['SET', 'k', 1], ['EXEC']]);
  client.call('CONFIG', 'SET', 'maxmemory', 1);
  t.match(transaction(), ['OK', /^-OOM/, /^-EXECABORT/]);
  client.call('CONFIG', 'SET', 'maxmemory', 0);
  t.same(transaction(), ['OK', 'QUEUED', ['OK']]);
  t.end();
});

t.test('a program can set the parameters to the values that it has read', (t) => {
  const { start, through } = oneGroup(15);
  const client = through(start());
  t.equal(
    client.call(
      'CONFIG',
      'SET',
      ...client.call('CONFIG', 'GET', 'gateway', 'port', 'bind', 'timeout'),
    ),
    'OK',
  );
  t.end();
});
