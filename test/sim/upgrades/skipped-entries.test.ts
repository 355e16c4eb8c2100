/** An entry crashes every node. The operator does what the message says, or only a part of it. */
import t, { type Test } from 'tap';
import { Dataset } from '../../redis-files/fixture.ts';
import { SEED } from '../../support/seed.ts';
import { catchUp, contentOf, SimReplica } from '../feed/sim-replica.ts';
import { FakeSource } from '../follow/fake-source.ts';
import { Simulation } from '../machine/sim-world.ts';
import { Pending, pass, pipeline } from '../scene.ts';
import type { Words } from '../sim-client.ts';
import { SimCluster, type SimNode } from '../sim-cluster.ts';
import { askNode, infoField, replicaOf } from './nodes.ts';
import { ADVICE, POISONED, plantPoison } from './poison.ts';

t.setTimeout(120_000);

/** Three nodes with a planted bug, of which the last may be a witness. */
class Stricken {
  readonly cluster: SimCluster;
  readonly log: string[] = [];
  /** Nodes that lack the bug. */
  readonly sound = new Set<SimNode>();
  /** What the last crash message has told to skip. */
  advice = '';
  #crashed = '';

  constructor(t: Test, options: string[] = [], last: string[] = []) {
    const log = (name: string, line: string): void => {
      this.log.push(`${name} ${line}`);
      const advice = ADVICE.exec(line)?.[1];
      if (advice !== undefined) [this.advice, this.#crashed] = [advice, name];
    };
    const all = (i: number) => [
      '--raft.follower-proxy',
      'yes',
      ...options,
      ...(i === 2 ? last : []),
    ];
    this.cluster = new SimCluster(new Simulation({ seed: SEED, log }), 3, all);
    this.cluster.form();
    const isSound = (database: unknown): boolean =>
      [...this.sound].some(({ server }) => server?.node.replica?.keyspace.database(0) === database);
    t.teardown(plantPoison((database) => !isSound(database)));
    this.ask(['SET', 'before', '1']);
  }

  /** Over a new connection to the leader. */
  ask(...commands: Words[]): unknown[] {
    const { cluster } = this;
    cluster.until('it serves', () => cluster.leader()?.server?.node.replica?.servesReads === true);
    return pipeline(cluster, cluster.client([(cluster.leader() as SimNode).address]), ...commands);
  }

  /** Lets ten seconds pass. Returns how many nodes the bug has ended. */
  crashes(): number {
    const end = this.cluster.simulation.now + 10_000;
    for (let count = 0; ; count++) {
      try {
        this.cluster.simulation.run(end);
        return count;
      } catch (error) {
        if ((error as Error).message !== POISONED) throw error;
        this.cluster.nodes.find(({ machine }) => machine.name === this.#crashed)?.crash('kill');
      }
    }
  }

  send(...words: Words): Pending {
    return new Pending(this.cluster.client([(this.cluster.leader() as SimNode).address]), ...words);
  }

  /** Starts nodes again, with this `raft.skip-entry`. */
  start(skip: string, nodes: readonly SimNode[] = this.cluster.nodes): number {
    for (const node of nodes) if (node.machine.running) node.crash('kill');
    for (const node of nodes) {
      (node.options as string[]).push('--raft.skip-entry', skip);
      node.restart();
    }
    return this.crashes();
  }

  poisoned(): this {
    this.send('SET', 'poison', '1');
    this.crashes();
    return this;
  }

  agrees(): boolean {
    const { cluster } = this;
    const states = cluster.nodes.map((node) => infoField(cluster, node, 'raft_checksum_status'));
    return new Set(cluster.converge()).size === 1 && states.every((state) => state === 'ok');
  }

  get repairs(): number[] {
    return this.cluster.nodes.map((node) => replicaOf(node).repair.count);
  }
}

for (const level of ['2', '3']) {
  t.test(
    `all go on without the entry, and need the setting only once, level ${level}`,
    async (t) => {
      const s = new Stricken(t, ['--raft.max-feature-level', level]).poisoned();
      const { cluster } = s;
      t.match(s.advice, /^\d+:\d+:[\da-f]{8}$/);
      t.ok(s.start('') > 0, 'a restart alone does not help');
      t.equal(s.start(s.advice), 0);
      t.same(s.ask(['MGET', 'before', 'poison'], ['INCR', 'after']), [['1', null], 1]);
      t.same([s.agrees(), s.repairs], [true, [0, 0, 0]]);
      t.equal(s.log.filter((line) => /remove it from raft.skip-entry/.test(line)).length, 3);
      t.equal(s.start(''), 0);
      const late = new SimCluster(cluster.simulation, 1, [], 3).node(0);
      const { host, port } = cluster.node(0).address;
      askNode(cluster, late, 'RAFT.CLUSTER', 'JOIN', `${host}:${port}`);
      t.equal(s.crashes(), 0);
      for (const node of [...cluster.nodes, late])
        t.equal(infoField(cluster, node, 'raft_skipped_entries'), s.advice);
    },
  );
}

t.test('a node without the setting ends again, and the others serve', async (t) => {
  const s = new Stricken(t).poisoned();
  const { advice } = s;
  const [lacking, ...others] = s.cluster.nodes as [SimNode, ...SimNode[]];
  if (!lacking.machine.running) lacking.restart();
  t.same([s.start(advice, others), s.advice, s.ask(['INCR', 'after'])], [1, advice, [1]]);
  t.same([s.start(advice, [lacking]), s.agrees()], [0, true]);
});

t.test('a node that has applied the entry is outvoted', async (t) => {
  const s = new Stricken(t).poisoned();
  const [sound, ...others] = s.cluster.nodes as [SimNode, ...SimNode[]];
  // A leader with the bug would crash before it tells anybody of the commit.
  for (const node of s.cluster.nodes) s.sound.add(node);
  s.start('');
  for (const node of others) s.sound.delete(node);
  t.equal(replicaOf(sound).keyspace.size, 2, 'it has applied the entry');
  s.start(s.advice, others);
  t.same([s.repairs, s.agrees(), s.ask(['GET', 'poison'])], [[1, 0, 0], true, [null]]);
});

t.test('a node that skips alone never serves its dataset', async (t) => {
  const s = new Stricken(t);
  const { cluster } = s;
  const victim = cluster.nodes.find((node) => !node.leads) as SimNode;
  for (const node of cluster.nodes) if (node !== victim) s.sound.add(node);
  const write = s.send('SET', 'poison', '1');
  t.same([s.crashes(), write.reply], [1, 'OK']);
  (victim.options as string[]).push('--raft.skip-entry', s.advice);
  victim.restart();
  const { last } = replicaOf(cluster.leader() as SimNode).raft;
  cluster.until('it has skipped', () => (victim.server?.node.replica?.applied ?? 0) >= last);
  pass(cluster, 150);
  s.send('RAFT.TRANSFER_LEADER', `${replicaOf(victim).self}`);
  cluster.until('it leads', () => victim.leads);
  const read = s.send('GET', 'poison');
  pass(cluster, 10_000);
  t.not(read.reply, null);
  t.same([replicaOf(victim).repair.count, s.agrees(), s.ask(['GET', 'poison'])], [1, true, ['1']]);
});

t.test('a name from another group, with the same index and term, skips nothing', async (t) => {
  const s = new Stricken(t).poisoned();
  t.ok(s.start(s.advice.replace(/\w+$/, '00000000')) > 0);
  t.match(s.log.join('\n'), /is applied: raft.skip-entry has its index/);
});

t.test('the message names all entries so far', async (t) => {
  const s = new Stricken(t);
  const client = s.cluster.client([(s.cluster.leader() as SimNode).address]);
  for (const key of ['poison:1', 'between', 'poison:2']) new Pending(client, 'SET', key, '1');
  s.crashes();
  t.ok(s.start(s.advice) > 0);
  t.same([s.advice.split(',').length, s.start(s.advice)], [2, 0]);
  t.same([s.ask(['KEYS', '[bp][eo][ti]*']), s.agrees()], [[['between']], true]);
});

t.test('nothing of a transaction stays that crashed halfway', async (t) => {
  const s = new Stricken(t);
  const client = s.cluster.client([(s.cluster.leader() as SimNode).address]);
  for (const line of ['MULTI', 'INCR before', 'SET poison 1', 'EXEC'])
    new Pending(client, ...line.split(' '));
  s.crashes();
  s.start(s.advice);
  t.same(s.ask(['MGET', 'before', 'poison']), [['1', null]]);
});

t.test('a configuration stays in force when it is named', async (t) => {
  const s = new Stricken(t, ['--raft.trace', 'raftlog']);
  const { index } = replicaOf(s.cluster.node(0)).roster.appliedAt;
  s.start(new RegExp(`applying entry (${index}:\\S+)`).exec(s.log.join(' '))?.[1] ?? '');
  t.match(s.log.join('\n'), /is passed over.*holds no command/);
  for (const node of s.cluster.nodes) t.equal(replicaOf(node).roster.appliedAt.index, index);
  t.ok(s.agrees());
});

t.test('a key whose expiry crashes is deleted, and others expire', async (t) => {
  const s = new Stricken(t);
  s.ask(['SET', 'rotten', '1', 'PX', '500'], ['SET', 'brief', '1', 'PX', '500']);
  s.crashes();
  t.equal(s.start(s.advice), 0);
  t.match(s.log.join('\n'), /Deleted the key "rotten" of database 0/);
  t.same([s.ask(['DBSIZE']), s.agrees()], [[1], true]);
});

t.test('a witness needs no setting, and one data member can go on with it', async (t) => {
  const s = new Stricken(t, [], ['--raft.witness', 'yes']).poisoned();
  const [first, second] = s.cluster.nodes as [SimNode, SimNode];
  s.start('', [first, second]);
  t.equal(s.start(s.advice, [first]), 0);
  t.same(s.ask(['MGET', 'before', 'poison'], ['INCR', 'after']), [['1', null], 1]);
  t.equal(s.start(s.advice, [second]), 0);
  t.equal(infoField(s.cluster, second, 'raft_checksum_status'), 'ok');
});

t.test('a proxied client whose node lives is told that its command was skipped', async (t) => {
  const s = new Stricken(t, [
    '--raft.election-hold',
    '60000',
    '--raft.proxy-response-timeout',
    '60000',
  ]);
  const { cluster } = s;
  const own = cluster.nodes.find((node) => !node.leads) as SimNode;
  const next = `${replicaOf(own).raft.last + 1}`;
  s.start(next, [own]);
  const write = new Pending(cluster.client([own.address]), 'SET', 'poison', '1');
  s.crashes();
  s.start(
    next,
    cluster.nodes.filter((node) => node !== own),
  );
  t.match(write.outcome, { reply: { text: /skipped by raft.skip-entry/ } });
});

t.test("a replica gets the dataset again, without the entry's first effects", async (t) => {
  const s = new Stricken(t);
  const replica = new SimReplica(
    s.cluster,
    s.cluster.nodes.map(({ address }) => address),
  );
  catchUp(s.cluster, replica);
  s.poisoned().start(s.advice);
  t.same(contentOf(catchUp(s.cluster, replica)), contentOf(replica.keyspace));
  t.equal(replica.syncs.full, 2);
});

t.test('following halts, instead of fetching the same command again', async (t) => {
  const s = new Stricken(t);
  const source = new FakeSource(s.cluster.simulation);
  s.ask(['REPLICAOF', source.host, '6379']);
  source.write(['SET', 'poison', '1'], ['DEL', 'poison'], ['SET', 'later', '1']);
  s.crashes();
  t.equal(s.start(s.advice), 0);
  t.match(s.ask(['INFO', 'replication']), [/source_state:halted.*was skipped/s]);
  Object.assign(source, {
    file: new Dataset([['SET', 'later', '1']]).rdb(),
    fileOffset: source.offset,
  });
  s.ask(['REPLICAOF', source.host, '6379']);
  t.same([s.crashes(), s.ask(['KEYS', '*']), s.agrees()], [0, [['later']], true]);
});

t.test('an import fails, instead of sending the same piece again', async (t) => {
  const s = new Stricken(t);
  const piece = ['RAFT.LOAD', 'PIECE', 'x', '0', '10', '\x00\x06poison\x01v'];
  s.ask(['RAFT.LOAD', 'BEGIN', 'x', 'REPLACE']);
  s.send(...piece);
  t.ok(s.crashes() > 0);
  t.equal(s.start(s.advice), 0);
  t.same(s.ask(piece, ['RAFT.LOAD', 'ABORT'], ['DBSIZE']), ['NOLOAD', 1, 1]);
});
