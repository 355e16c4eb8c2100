import t from 'tap';
import { asNodeId } from '../../src/base/ids.ts';
import { withoutMember } from '../../src/raft/configuration.ts';
import { Cluster } from './harness.ts';
import { Chaos } from './support/chaos.ts';
import { RAFT } from './support/sim-node.ts';

const T = RAFT.electionTimeout;
const WITNESS = 3;
const FIRST = Number(process.env['SEED'] ?? 1);
const ROUNDS = Number(process.env['ROUNDS'] ?? 40);

/** Two data members and a witness; `a` leads. */
function group(seed: number): { cluster: Cluster; a: number; b: number } {
  const cluster = new Cluster({ seed, voters: 3, witnesses: [WITNESS] });
  cluster.runUntil(() => cluster.leader()?.raft?.acceptsProposals === true, 10 * T);
  cluster.run(T);
  const a = cluster.leader()?.id ?? 0;
  return { cluster, a, b: 3 - a };
}

/** Commits some entries, and returns the last. */
function write(cluster: Cluster, at: number): number {
  for (let i = 0; i < 10; i++) cluster.propose(at);
  cluster.run(T);
  return cluster.raft(at).commit;
}

function serves(cluster: Cluster, id: number): boolean {
  const raft = cluster.raft(id);
  return raft.acceptsProposals && raft.commit >= raft.leadershipStart;
}

t.test('a witness hands over entries that the surviving data member lacks', async (t) => {
  const { cluster, a, b } = group(1);
  cluster.crash(b);
  const committed = write(cluster, a);
  cluster.crash(a);
  cluster.restart(b);
  t.ok(cluster.raft(b).last < committed);
  t.ok(cluster.runUntil(() => cluster.leader()?.id === WITNESS, 3 * T));
  t.equal(cluster.propose(WITNESS), null, 'it takes no entries');
  t.ok(cluster.runUntil(() => serves(cluster, b), T / 2));
  t.equal(cluster.raft(b).commit, committed + 2, 'each has added its no-op');
});

t.test(
  'a witness sends its snapshot to a data member that stays away past compaction',
  async (t) => {
    const { cluster, a, b } = group(2);
    cluster.crash(b);
    write(cluster, a);
    cluster.snapshots.cutAll(cluster.node(WITNESS));
    const committed = write(cluster, a);
    cluster.crash(a);
    cluster.restart(b);
    t.ok(cluster.raft(b).last + 1 < cluster.raft(WITNESS).firstIndex);
    t.ok(cluster.runUntil(() => serves(cluster, b), 6 * T));
    t.equal(cluster.snapshots.swaps, 1);
    t.equal(cluster.raft(b).commit, committed + 2);
  },
);

t.test('a data member that has all entries is elected, not the witness', async (t) => {
  for (let seed = 1; seed <= 20; seed++) {
    const { cluster, a, b } = group(seed);
    write(cluster, a);
    cluster.crash(a);
    cluster.runUntil(() => cluster.leader() !== null, 10 * T);
    t.equal(cluster.leader()?.id, b);
  }
});

t.test('a leader spares the witness, not the data member', async (t) => {
  const { cluster, a } = group(3);
  write(cluster, a);
  const spared = [...cluster.raft(a).progress()].filter(({ isSpared }) => isSpared);
  t.same(
    spared.map(({ id }) => id),
    [WITNESS],
  );
});

t.test('leadership is not transferred to a witness', async (t) => {
  const { cluster, a, b } = group(4);
  t.equal(cluster.raft(a).transfer(asNodeId(WITNESS)), 'a witness cannot take over');
  cluster.crash(b);
  write(cluster, a);
  t.equal(cluster.raft(a).bestSuccessor, 0);
});

t.test('the last data voter cannot leave before the witness', async (t) => {
  const { cluster, a, b } = group(5);
  t.ok(cluster.remove(a, b));
  cluster.run(T);
  const raft = cluster.raft(a);
  const next = withoutMember(raft.configuration, asNodeId(a));
  t.equal(raft.refuseConfiguration(next), 'only witnesses would remain: remove them first');
  t.ok(cluster.remove(a, WITNESS));
});

t.test(
  'with a witness, random faults keep all invariants, and a data member leads after them',
  async (t) => {
    let committed = 0;
    for (let seed = FIRST; seed < FIRST + ROUNDS; seed++) {
      try {
        committed += new Chaos(seed, { witnesses: [2] }).run().committed;
      } catch (error) {
        t.fail(`seed ${seed}: ${String(error)}`);
      }
    }
    t.ok(committed > 10 * ROUNDS);
  },
);
