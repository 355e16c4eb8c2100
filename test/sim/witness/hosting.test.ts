import t from 'tap';
import { logFiles } from '../../../raftlog/index.ts';
import { witnessesOf } from '../../../src/raft/configuration.ts';
import { loseVolume } from '../bootstrap/peers-cluster.ts';
import { Simulation } from '../machine/sim-world.ts';
import { pass } from '../scene.ts';
import { SimCluster, type SimNode } from '../sim-cluster.ts';
import { fill, memberOf, nameOf, said, textOf } from './witness-cluster.ts';

const ID = 'c'.repeat(32);
const FOLDER = 'redisraft.db.witnesses';
const OPTIONS = ['--raft.log-max-file-size', '4000'];

interface Scene {
  readonly cluster: SimCluster;
  readonly a: SimNode;
  readonly b: SimNode;
  /** The only node of another cluster. It has the same node id as `a`. */
  readonly host: SimNode;
}

function scene(seed: number): Scene {
  const simulation = new Simulation({ seed });
  const cluster = new SimCluster(simulation, 2, (i) => [...OPTIONS, '--raft.id', String(i + 1)]);
  const host = new SimCluster(simulation, 1, [...OPTIONS, '--raft.id', '1'], 2).node(0);
  cluster.form();
  said(cluster, host, 'RAFT.CLUSTER', 'INIT');
  const made = { cluster, a: cluster.node(0), b: cluster.node(1), host };
  hostWitness(made);
  return made;
}

function hostWitness({ cluster, a, b, host }: Scene): void {
  const reply = said(cluster, host, 'RAFT.NODE', 'HOST', ID, nameOf(b), nameOf(a));
  if (reply !== 'OK') throw new Error(reply);
  cluster.until('the witness votes', () => {
    const [witness] = witnessesOf(memberOf(a).raft.committedConfiguration);
    return witness?.voting === true && memberOf(a).membership.answers(witness.id);
  });
}

function witnessIds({ a }: Scene): number[] {
  return witnessesOf(memberOf(a).raft.configuration).map(({ id }) => id);
}

/** The simulated store leaves its empty folder behind. */
function filesOf({ host }: Scene): readonly string[] {
  const { files } = host.machine.world;
  const isEmpty = (name: string): boolean =>
    name.endsWith('.image') && files.list(`${FOLDER}/${name}`).length === 0;
  return files.list(FOLDER).filter((name) => !isEmpty(name));
}

t.test('a hosted witness keeps a group of two alive, across a restart of its host', async (t) => {
  const { cluster, a, b, host } = scene(1);
  t.equal(said(cluster, host, 'SET', 'own', '1'), 'OK');
  b.crash('kill');
  fill(cluster, a, 0, 60);
  pass(cluster, 2000);
  fill(cluster, a, 60, 5);
  loseVolume(a);
  host.crash('power');
  host.restart();
  b.restart();
  cluster.until('it serves', () => b.server?.node.replica?.servesReads === true);
  t.equal(said(cluster, b, 'GET', 'key:64'), textOf(64));
  t.equal(said(cluster, host, 'DBSIZE'), '1');
  t.match(said(cluster, host, 'INFO', 'raft'), `raft_hosted_witness0:dbid=${ID},state=up`);
  said(cluster, host, 'SHUTDOWN');
  pass(cluster, 1000);
  t.equal(host.exitCode, 0);
});

t.test('asking again changes nothing', async (t) => {
  const made = scene(2);
  const before = witnessIds(made);
  hostWitness(made);
  t.same(witnessIds(made), before);
});

t.test('a removed witness deletes its files, also if its host was down', async (t) => {
  for (const isDown of [false, true]) {
    const made = scene(3);
    const { cluster, a, host } = made;
    fill(cluster, a, 0, 60);
    pass(cluster, 1000);
    t.ok(filesOf(made).includes(`${ID}.db.image`));
    if (isDown) host.crash('kill');
    t.equal(said(cluster, a, 'RAFT.NODE', 'REMOVE', String(witnessIds(made)[0])), 'OK');
    pass(cluster, isDown ? 15_000 : 0);
    if (isDown) host.restart();
    pass(cluster, 3000);
    t.same(filesOf(made), []);
    t.match(said(cluster, host, 'INFO', 'raft'), 'raft_hosted_witnesses:0');
    t.equal(said(cluster, host, 'SET', 'own', '1'), 'OK');
  }
});

t.test('files beyond repair stop the witness, not its host, and it is replaced', async (t) => {
  const made = scene(4);
  const { cluster, host } = made;
  const before = witnessIds(made);
  host.crash('kill');
  host.machine.restart();
  const file = host.machine.world.files.open(
    logFiles(host.machine.world.files, `${FOLDER}/${ID}.db`).data[0] ?? '',
    { create: false },
  );
  file.write([Buffer.alloc(64, 'x')], 0);
  file.close();
  host.machine.disk.remove(`${FOLDER}/${ID}.db.mark`);
  host.boot();
  pass(cluster, 3000);
  t.match(said(cluster, host, 'INFO', 'raft'), `dbid=${ID},state=failed`);
  t.equal(said(cluster, host, 'SET', 'own', '1'), 'OK');
  hostWitness(made);
  t.equal(witnessIds(made).length, 1);
  t.notSame(witnessIds(made), before);
});

t.test('a wrong request is refused, and leaves nothing behind', async (t) => {
  const made = scene(5);
  const { cluster, a, b, host } = made;
  const ask = (node: SimNode, ...words: string[]): string =>
    said(cluster, node, 'RAFT.NODE', ...words);
  t.match(ask(b, 'HOST', ID, nameOf(a)), /is a member of that cluster/);
  t.match(ask(host, 'HOST', 'short', nameOf(a)), /must be 32 characters/);
  t.match(ask(host, 'UNHOST', 'd'.repeat(32)), /hosts no witness/);
  t.equal(ask(host, 'UNHOST', ID), 'OK');
  pass(cluster, 2000);
  t.match(ask(host, 'HOST', '../'.padEnd(32, 'D'), nameOf(a)), `belong to cluster ${ID}`);
  pass(cluster, 1000);
  t.same(filesOf(made), []);
  t.match(said(cluster, host, 'INFO', 'raft'), 'raft_hosted_witnesses:0');
});

t.test('one that was never called, and has nobody to ask after a restart, goes', async (t) => {
  const made = scene(6);
  const { cluster, a, host } = made;
  const remove = (): string => said(cluster, a, 'RAFT.NODE', 'REMOVE', String(witnessIds(made)[0]));
  remove();
  pass(cluster, 3000);
  // Only the leader's own calls fail.
  for (const { peers } of cluster.nodes.map(memberOf)) peers.ensure = () => {};
  t.equal(said(cluster, host, 'RAFT.NODE', 'HOST', ID, nameOf(a)), 'OK');
  pass(cluster, 15_000);
  t.match(said(cluster, host, 'INFO', 'raft'), 'raft_hosted_witnesses:1');
  host.crash('kill');
  t.equal(remove(), 'OK');
  host.restart();
  pass(cluster, 15_000);
  t.same(filesOf(made), []);
});

t.test('a hosted witness repairs its log, and its host tells', async (t) => {
  const made = scene(4);
  const { cluster, host } = made;
  const before = witnessIds(made);
  const [path] = logFiles(host.machine.world.files, `${FOLDER}/${ID}.db`).data;
  host.machine.disk.cut(path, 300);
  pass(cluster, 13_000);
  const info = said(cluster, host, 'INFO', 'raft');
  t.match(info, /raft_storage_status:ok\s+raft_storage_damages:1\s+raft_storage_repairs:1/);
  t.same([witnessIds(made), host.machine.lives], [before, 1]);
});
