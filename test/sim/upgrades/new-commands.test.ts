/** Commands that a later feature level adds. */
import t from 'tap';
import { isForeignName } from '../../../src/commands/acl/foreign-names.ts';
import { level5Refusal } from '../../../src/commands/acl/level-5-rules.ts';
import { rulesOf } from '../../../src/commands/acl/stored-users.ts';
import { wholeTable } from '../../../src/commands/whole-table.ts';
import { Listener } from '../observing/listener.ts';
import { pass, scene } from '../scene.ts';

const NEW = wholeTable()
  .list()
  .flatMap((command) => {
    const all = [command, ...(command.kind === 'container' ? command.subcommands : [])];
    return all.filter(({ level = command.level ?? 1 }) => level > 2).map(({ name }) => name);
  });

t.test('nodes of level 2 accept ACL rules about every newer command, or get none', async (t) => {
  const isStorable = (name) => level5Refusal([`+${name}`], 4) === null;
  t.same(
    NEW.filter((name) => !isForeignName(name) && isStorable(name)),
    [],
  );
});

t.test('a rule about raft.gateway reaches the log only at level 5', async (t) => {
  const line = ['--user', 'g', 'on', 'nopass', '+get', '+raft.gateway'];
  const { cluster, leader } = scene(3, ['--raft.max-feature-level', '4', ...line]);
  const client = new Listener(cluster, leader);
  const stored = () => rulesOf(leader.server.node.replica.keyspace, 'g');
  pass(cluster, 3000);
  const refusal = { text: /'raft.gateway' needs feature level 5/ };
  t.match(
    client.sendRaw('ACL SETUSER u -RAFT.GATEWAY', ['ACL', 'SETUSER', 'u', '(+raft.gateway)']),
    [refusal, refusal],
  );
  t.match(stored(), /\+get$/);
  for (const node of cluster.nodes)
    new Listener(cluster, node).send('CONFIG SET raft.max-feature-level 5');
  pass(cluster, 3000);
  t.match(stored(), /\+get \+raft.gateway$/);
  t.match(client.sendRaw('ACL SETUSER u +raft.gateway'), [{ text: 'OK' }]);
});

for (const level of ['1', '2']) {
  t.test(`at level ${level} clients are told of the level, and scripts know nothing`, async (t) => {
    const { cluster, leader } = scene(1, ['--raft.max-feature-level', level]);
    const client = new Listener(cluster, leader);
    const refusal = {
      text: `'increx' needs feature level 3, and the cluster is at level ${level}`,
    };
    t.match(client.sendRaw('INCREX k', 'RAFT INCREX k', 'MULTI', 'INCREX k', 'EXEC'), [
      refusal,
      refusal,
      { text: 'OK' },
      refusal,
      { text: /^EXECABORT/ },
    ]);
    for (const call of ['pcall', 'acl_check_cmd']) {
      const script = ['EVAL', `return redis.${call}(unpack(ARGV))`, '0'];
      const [unknown, ...replies] = client.sendRaw(
        ...['nope', ...NEW].map((name) => [...script, ...name.split('|')]),
      );
      t.same(
        replies,
        NEW.map(() => unknown),
      );
    }
  });
}

t.test('a rule that was stored at level 2 takes effect at level 3', async (t) => {
  const { cluster, leader } = scene(2, ['--raft.max-feature-level', '2']);
  const client = new Listener(cluster, leader);
  t.match(client.sendRaw('ACL SETUSER u +increx|a.b'), [{ text: /Unknown command or category/ }]);
  client.send(
    'ACL SETUSER u on nopass ~* +@all -@json -increx +increx|a -commandlog|len',
    'AUTH u x',
  );
  for (const node of cluster.nodes)
    new Listener(cluster, node).send('CONFIG SET raft.max-feature-level 3');
  pass(cluster, 3000);
  const denied = { text: /^NOPERM/ };
  t.match(client.sendRaw('INCREX a', 'INCREX b', 'COMMANDLOG LEN slow', 'DELIFEQ a 1'), [
    [1, 1],
    denied,
    denied,
    1,
  ]);
});

t.test('a node that has yet to replay its log holds a new command', async (t) => {
  const { cluster } = scene(3, ['--raft.follower-proxy', 'yes']);
  for (const node of cluster.nodes) node.crash('kill');
  for (const node of cluster.nodes) node.restart();
  pass(cluster, 100);
  const clients = cluster.nodes.map((node) => new Listener(cluster, node));
  const early = clients.flatMap((client, i) => client.send(`INCREX k${i}`));
  pass(cluster, 5000);
  t.same(
    [...early, ...clients.flatMap((client) => client.send())],
    [
      [1, 1],
      [1, 1],
      [1, 1],
    ],
  );
});

t.test(
  'a write with a later option stays out of the log, where older nodes would end',
  async (t) => {
    const { cluster, leader } = scene(4, ['--raft.max-feature-level', '4']);
    const client = new Listener(cluster, leader);
    const vector = 'v VECTOR SVS-VAMANA 6 TYPE FLOAT32 DIM 2 DISTANCE_METRIC L2';
    client.send('FT.CREATE i SCHEMA g TAG');
    const { keyspace } = leader.server.node.replica;
    const before = keyspace.index;
    for (const line of [
      'FT.CREATE t TEMPORARY 1000 SCHEMA g TAG',
      'FT.CREATE t FILTER @n>1 SCHEMA g TAG',
      'FT.CREATE t SKIPINITIALSCAN SCHEMA g TAG',
      `FT.CREATE t SCHEMA ${vector}`,
      `FT.ALTER i SCHEMA ADD ${vector}`,
      'FT.DROPINDEX i _FORCEKEEPDOCS',
      'XADD s IDMP p 1 * f v',
    ]) {
      t.match(client.sendRaw(line), [{ text: String }], line);
      t.equal(keyspace.index, before, line);
    }
  },
);
