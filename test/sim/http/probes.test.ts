import t from 'tap';
import { MAX_FORWARDED } from '../../../src/world/http/front.ts';
import { Simulation } from '../machine/sim-world.ts';
import { pass } from '../scene.ts';
import { SimCluster } from '../sim-cluster.ts';
import { HTTP, Web, webScene } from './support.ts';

t.test('a node without a cluster is alive, and says why it is not ready', async (t) => {
  const cluster = new SimCluster(new Simulation({ seed: 1 }), 1, HTTP);
  const web = new Web(cluster, cluster.node(0));
  pass(cluster, 500);
  t.equal(web.get('/livez'), '200 ok');
  t.equal(web.get('/readyz'), '503 not a member of a cluster');
  t.equal(web.metrics['balsa_ready'], 0);
  t.has(web.cluster, { level: 'critical', isAvailable: false, failuresTolerated: null });
  t.match(web.post('snapshot'), /^409 .*NOCLUSTER/);
  cluster.form();
  pass(cluster, 200);
  t.equal(web.get('/readyz'), '200 ok');
  t.has(web.cluster, { level: 'ok', isAvailable: true, failuresTolerated: 0 });
});

t.test('without a majority a node is alive and not ready, until it is back', async (t) => {
  const { cluster, leader, third, atFollower } = webScene();
  t.equal(atFollower.get('/readyz'), '200 ok');
  leader.crash('kill');
  third.crash('kill');
  pass(cluster, 3000);
  t.equal(atFollower.get('/livez'), '200 ok');
  t.match(atFollower.get('/readyz'), /^503 no leader/);
  third.restart();
  pass(cluster, 5000);
  t.equal(atFollower.get('/readyz'), '200 ok');
});

t.test('a follower that does not apply is not ready', async (t) => {
  const { cluster, direct, relayed, atFollower } = webScene();
  cluster.ask(relayed, ['CONFIG', 'SET', 'raft.log-disable-apply', 'yes']);
  cluster.ask(direct, ['SET', 'a', '1']);
  t.match(atFollower.get('/readyz'), /^503 catching up: applied entry \d+ of \d+$/, 'at once');
  pass(cluster, 2500);
  t.equal(atFollower.metrics['balsa_ready'], 0);
  t.match(cluster.ask(relayed, ['INFO', 'raft']), /raft_readiness:catching up/);
  t.same(atFollower.cluster.groups[0]?.nodes.map(({ lag }) => lag).sort(), [0, 0, 1]);
  cluster.ask(relayed, ['CONFIG', 'SET', 'raft.log-disable-apply', 'no']);
  pass(cluster, 10);
  t.equal(atFollower.get('/readyz'), '200 ok');
});

t.test('a witness is ready, and counts as the third vote', async (t) => {
  const options = (i: number): string[] => [...HTTP, '--raft.witness', i === 2 ? 'yes' : 'no'];
  const cluster = new SimCluster(new Simulation({ seed: 1 }), 3, options);
  cluster.form();
  pass(cluster, 1000);
  const [member, witness] = [new Web(cluster, cluster.node(1)), new Web(cluster, cluster.node(2))];
  t.equal(witness.get('/readyz'), '200 ok');
  t.equal(witness.metrics['balsa_has_leader'], 1);
  for (const { cluster: view } of [member, witness]) {
    t.has(view, { level: 'ok', failuresTolerated: 1 });
    t.has(view.groups[0]?.nodes[2], { role: 'witness', state: 'up' });
  }
  cluster.node(2).crash('kill');
  pass(cluster, 500);
  t.has(member.cluster, { level: 'warning', failuresTolerated: 0 });
});

t.test('liveness answers during a long command, and fails after ten minutes', async (t) => {
  const { cluster, leader, follower, third, atLeader } = webScene();
  follower.crash('kill');
  third.crash('kill');
  leader.machine.keepBusy(700_000);
  pass(cluster, 10);
  const start = cluster.simulation.now;
  t.equal(atLeader.get('/livez'), '200 ok');
  t.ok(cluster.simulation.now - start < 10);
  t.match(atLeader.get('/readyz'), /^503 busy/);
  t.match(atLeader.get('/metrics'), /^503 The node is busy: no answer in 12 s$/);
  for (let i = 1; i < MAX_FORWARDED; i++) atLeader.begin('/metrics', {}, () => {});
  t.match(atLeader.get('/metrics'), /^503 128 requests are waiting/);
  pass(cluster, 600_000);
  t.match(atLeader.get('/livez'), /^503 the server has been stuck for 6\d\d s$/);
  pass(cluster, 90_000);
  t.equal(atLeader.get('/livez'), '200 ok');
  t.equal(atLeader.get('/metrics'), '200 metrics');
});
