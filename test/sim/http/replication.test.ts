import t from 'tap';
import { Flood } from '../disks/bound/flood.ts';
import { catchUp, SimReplica } from '../feed/sim-replica.ts';
import { pass } from '../scene.ts';
import { askNode } from '../upgrades/nodes.ts';
import { nameOf, webScene } from './support.ts';

t.test('replicas are in the metrics and the overview, with the figures of INFO', async (t) => {
  const { cluster, direct, follower, atLeader, atFollower } = webScene();
  const replicas = [0, 1].map(() => new SimReplica(cluster, [follower.address]));
  for (const replica of replicas) catchUp(cluster, replica);
  cluster.ask(direct, ['SET', 'a', '1']);
  pass(cluster, 1500);
  const info = String(askNode(cluster, follower, 'INFO', 'replication'));
  const [, host, port] = /slave0:ip=(.*),port=(\d+)/.exec(info) ?? [];
  const offset = Number(/master_repl_offset:(\d+)/.exec(info)?.[1]);
  t.has(atFollower.metrics, {
    balsa_replicas: 2,
    balsa_replica_max_lag_bytes: 0,
    redis_connected_slaves: 2,
    redis_replica_resyncs_full: 2,
    redis_master_repl_offset: offset,
    [`redis_connected_slave_offset_bytes{slave_ip=${host},slave_port=${port},slave_state=online}`]:
      offset,
  });
  const shown = { node: nameOf(follower), state: 'online', offset, lagBytes: 0 };
  t.has(atLeader.cluster.groups[0]?.replicas, [shown, shown]);
  t.has(atLeader.metrics, { balsa_replicas: 0, redis_connected_slaves: 2 });
});

t.test('writers that wait for room in the log are counted', async (t) => {
  const slow = ['--raft.log-max-file-size', '1mb', '--raft.snapshot-delay', '50'];
  const { cluster, leader, atLeader } = webScene(slow);
  t.has(atLeader.metrics, { balsa_slowed_clients: 0, balsa_log_full_seconds_total: 0 });
  const flood = new Flood(cluster, cluster.client([leader.address]));
  const bound = leader.server?.node.replica?.snapshots.bound;
  cluster.until('a full log', () => bound?.holdsWrites === true, 1000);
  pass(cluster, 300);
  flood.stop();
  t.equal(atLeader.metrics['balsa_slowed_clients'], 1);
  t.equal(atLeader.metrics['balsa_waiting_clients{reason=backpressure}'], 1);
  t.ok(Number(atLeader.metrics['balsa_log_full_seconds_total']) > 0);
  t.match(atLeader.cluster.problems, [{ level: 'warning', text: /slows writes down/ }]);
});
