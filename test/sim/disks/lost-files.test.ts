/** Files deleted while their node runs. */
import t from 'tap';
import { NodeConsole, oneNode } from '../../support/node-console.ts';
import type { SimCluster, SimNode } from '../sim-cluster.ts';
import { copyLog, putLog } from './disk-fixture.ts';
import { BATCHES } from './stored-snapshot.ts';

/** Restarts a node after a power cut, with only what is on the disk. */
function startedAgain(cluster: SimCluster, node: SimNode): NodeConsole {
  node.crash('power');
  node.restart();
  cluster.until('it leads', () => node.leads);
  return new NodeConsole(cluster, node);
}

t.test('a snapshot that is gone is written anew, whole, before the log is cut', async (t) => {
  const { simulation, leader, node, cluster } = oneNode(1);
  node.fill();
  t.equal(node.ask('RAFT.DEBUG COMPACT'), 'OK');
  const before = node.ask('RAFT.DEBUG DIGEST');
  leader.machine.disk.remove(BATCHES);
  node.ask('SET one more');
  node.ask('DEL one');
  simulation.run(simulation.now + 10_000);
  t.not(leader.machine.disk.contents(BATCHES), null, 'it is there again');
  const later = startedAgain(cluster, leader);
  t.equal(later.ask('RAFT.DEBUG DIGEST').split(',')[0], before.split(',')[0]);
});

t.test('SAVE notices it at once', async (t) => {
  const { leader, node, cluster } = oneNode(2);
  node.fill();
  t.equal(node.ask('SAVE'), 'OK');
  leader.machine.disk.remove(BATCHES);
  t.equal(node.ask('SAVE'), 'OK');
  t.not(leader.machine.disk.contents(BATCHES), null, 'it is there again when that is answered');
  const later = startedAgain(cluster, leader);
  t.equal(later.info('db0').split(',')[0], 'keys=26');
});

t.test('a log in whose place there is another one is written anew', async (t) => {
  const { simulation, leader, node, cluster } = oneNode(4);
  node.fill();
  putLog(leader, copyLog(leader));
  node.ask('SET later v');
  simulation.run(simulation.now + 10_000);
  node.ask('SET last v');
  const next = startedAgain(cluster, leader);
  t.equal(next.ask('MGET later last'), 'v,v');
});

t.test('a log that is gone is written anew', async (t) => {
  const { simulation, leader, node, cluster } = oneNode(3);
  node.fill();
  const before = node.ask('DBSIZE');
  putLog(leader, new Map());
  simulation.run(simulation.now + 10_000);
  t.equal(node.ask('SET later v'), 'OK');
  const next = startedAgain(cluster, leader);
  t.equal(Number(next.ask('DBSIZE')), Number(before) + 1);
});
