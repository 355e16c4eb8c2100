import t from 'tap';
import { slotEntry } from '../../../src/commands/slots/slot-entry.ts';
import { Keyspace } from '../../../src/keyspace/keyspace.ts';
import { firstState } from '../../../src/slots/state.ts';
import { reportedProblems } from '../../../src/status/health.ts';
import { Simulation } from '../machine/sim-world.ts';
import { addressOf, ShardedCluster, sharded } from './sharded-cluster.ts';

const IMPORT = /an import is under way/;

for (const level of ['2', '3']) {
  const options = ['--raft.max-feature-level', level];

  t.test(
    `at level ${level} no slots move into an import, whose abort would delete them`,
    async (t) => {
      const s = sharded(1, [1, 1], options);
      const [a, b] = [s.leader(0), s.leader(1)];
      s.must(a, 'SET', '{b}k', 'v');
      s.must(b, 'RAFT.LOAD', 'BEGIN', 'x');
      t.match(s.move(0, 1, 3300), IMPORT);
      t.match(s.move(1, 0, 9000), /during an import/);
      t.equal(s.call(b, 'RAFT.LOAD', 'ABORT'), 1);
      t.equal(s.call(a, 'GET', '{b}k'), 'v');
      t.equal(s.move(0, 1, 3300), 'OK');
      t.equal(s.call(b, 'GET', '{b}k'), 'v');
    },
  );

  t.test(
    `at level ${level} an import and an orchestrator's migration exclude each other`,
    async (t) => {
      const s = new ShardedCluster(new Simulation({ seed: 2 }), options);
      const [own, other] = ['a', 'b'].map((digit) => digit.repeat(32));
      const group = s.start(1, ['--raft.sharding', 'yes', '--raft.external-sharding', 'yes']);
      group.form(own);
      const node = group.node(0);
      const listed = (id, type) => [id, 1, 1, 0, 16383, type, 7, `${id}00000001`, addressOf(node)];
      const replace = (...words) => s.call(node, 'RAFT.SHARDGROUP', 'REPLACE', ...words);
      const migrating = [2, ...listed(own, 3), ...listed(other, 2)];
      t.equal(replace(1, ...listed(own, 1)), 'OK');
      s.must(node, 'RAFT.LOAD', 'BEGIN', 'x');
      t.match(replace(...migrating), IMPORT);
      t.match(replace(1, ...listed(other, 1)), IMPORT);
      t.equal(replace(1, ...listed(own, 1)), 'OK', 'the same slots');
      s.must(node, 'RAFT.LOAD', 'ABORT');
      t.equal(replace(...migrating), 'OK');
      t.match(s.call(node, 'RAFT.LOAD', 'BEGIN', 'y'), /Finish that migration first/);
    },
  );
}

t.test(
  'a piece that was appended behind the start of an import is refused from level 3 on',
  async (t) => {
    const slots = [{ first: 0, last: 0, epoch: 1 }];
    const piece = { source: 'a', attempt: [1, 1], number: 0, slots, isLast: true, clock: 0 };
    const replies = [2, 3].map((level) => {
      const keyspace = new Keyspace();
      keyspace.level = level;
      keyspace.setSlots(firstState('b', []));
      keyspace.isImporting = true;
      return slotEntry.run(
        { keyspace },
        { operation: { kind: 'piece', piece }, keys: Buffer.alloc(0) },
      );
    });
    t.equal(replies[0], 'taken');
    t.match(replies[1].text, IMPORT);
  },
);

t.test('an unfinished import is a problem, and is neither sharded nor backed up', async (t) => {
  const s = new ShardedCluster(new Simulation({ seed: 3 }));
  s.start(1).form();
  const [node, empty] = [s.groups[0].node(0), s.start(1).node(0)];
  const meet = (from, { address }) => s.call(from, 'CLUSTER', 'MEET', address.host, address.port);
  const problems = () => {
    const status = node.server.status.read();
    return reportedProblems(status, [status]);
  };
  s.must(node, 'RAFT.LOAD', 'BEGIN', 'x');
  t.match(problems(), [{ level: 'critical', text: /An import has not ended/ }]);
  t.match(meet(node, empty), IMPORT);
  t.match(meet(empty, node), IMPORT);
  t.match(s.call(node, 'RAFT.BACKUP', 'BEGIN'), IMPORT);
  t.equal(s.view(node), null);
  s.must(node, 'RAFT.LOAD', 'ABORT');
  t.same(problems(), []);
  t.equal(meet(node, empty), 'OK');
});

t.test('keys that a move has left behind are deleted after an import is undone', async (t) => {
  const s = sharded(1, [1, 1]);
  const node = s.leader(0);
  s.must(node, 'EVAL', "for i = 1, 40000 do redis.call('SET', KEYS[1] .. i, i) end", 1, '{b}');
  s.must(node, 'SET', '{f}kept', 1);
  t.equal(s.move(0, 1, 3300), 'OK');
  s.must(node, 'RAFT.LOAD', 'BEGIN', 'x', 'REPLACE');
  const { keyspace } = node.server.node.replica;
  t.ok(keyspace.replaced.databases[0].size > 1, 'some are set aside');
  s.pass(1000);
  s.must(node, 'RAFT.LOAD', 'ABORT');
  s.pass(1000);
  t.same([keyspace.size, s.view(node).state.stale], [1, []]);
});
