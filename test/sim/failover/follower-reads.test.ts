import t from 'tap';
import { Simulation } from '../machine/sim-world.ts';
import { Pending, pass, pipeline } from '../scene.ts';
import { SimCluster } from '../sim-cluster.ts';
import { cutOff, failoverScene, killLeader, repliesOf } from './in-doubt.ts';

const READS = ['--raft.follower-reads', 'yes'];

function proxied({ home }) {
  return home.server.proxy.stats.requests;
}

for (const options of [[], ['--raft.quorum-reads', 'lease'], ['--raft.follower-proxy', 'no']]) {
  t.test(`a follower answers from its own data, and sees every write: ${options}`, async (t) => {
    const s = failoverScene(1, [...READS, ...options]);
    const reader = s.cluster.client([s.home.address], 0, false);
    const before = proxied(s);
    for (let i = 1; i <= 20; i++) {
      s.cluster.ask(s.direct, ['INCR', 'n']);
      t.equal(s.cluster.ask(reader, ['GET', 'n']), String(i));
    }
    t.equal(proxied(s), before);
    t.match(s.cluster.ask(reader, ['INFO', 'raft']), /raft_follower_reads:20\r/);
  });
}

t.test('reads keep their place between the writes of a pipeline', async (t) => {
  const s = failoverScene(2, READS);
  const [get, incr] = [
    ['GET', 'n'],
    ['INCR', 'n'],
  ];
  t.same(pipeline(s.cluster, s.relayed, get, incr, get, get, incr, get), [
    null,
    1,
    '1',
    '1',
    2,
    '2',
  ]);
});

t.test('a follower that is cut off does not answer from the past', async (t) => {
  const s = failoverScene(3, READS);
  cutOff(s, s.home);
  s.cluster.ask(s.direct, ['SET', 'connected', 'newer']);
  t.match(repliesOf(s, new Pending(s.relayed, 'GET', 'connected'))[0], /^(CLUSTERDOWN|NOTLEADER)$/);
});

t.test('a leader without a quorum gives no read index', async (t) => {
  const cluster = new SimCluster(new Simulation({ seed: 4 }), 5, READS);
  cluster.form();
  cluster.converge();
  const leader = cluster.leader();
  const [home, ...majority] = cluster.nodes.filter((node) => node !== leader);
  const reader = cluster.client([home.address], 0, false);
  t.equal(cluster.ask(reader, ['GET', 'k']), null);
  const names = (nodes) => nodes.map(({ machine }) => machine.name);
  cluster.simulation.network.partition([names([leader, home]), names(majority)]);
  t.same(repliesOf({ cluster }, new Pending(reader, 'GET', 'k')), ['CLUSTERDOWN']);
});

t.test('a read under way outlasts the leader', async (t) => {
  const s = failoverScene(5, READS);
  cutOff(s, s.leader);
  const read = new Pending(s.relayed, 'GET', 'connected');
  killLeader(s);
  t.same(repliesOf(s, read), ['1']);
});

t.test('a follower that cannot keep up lets the leader answer', async (t) => {
  const s = failoverScene(6, READS);
  s.cluster.ask(s.relayed, ['CONFIG', 'SET', 'raft.log-disable-apply', 'yes']);
  s.cluster.ask(s.direct, ['SET', 'k', 'v']);
  t.same(pipeline(s.cluster, s.relayed, ['GET', 'k']), ['v']);
  s.cluster.ask(s.relayed, ['CONFIG', 'SET', 'raft.log-disable-apply', 'no']);
  pass(s.cluster, 500);
  const before = proxied(s);
  t.same([s.cluster.ask(s.relayed, ['GET', 'k']), proxied(s)], ['v', before]);
});

t.test('keys expire on time, and TTLs count down', async (t) => {
  const s = failoverScene(7, READS);
  s.leader.server.node.replica.appender.activeExpire = false;
  s.cluster.ask(s.direct, ['SET', 'k', 'v', 'PX', '1000']);
  pass(s.cluster, 600);
  const left = s.cluster.ask(s.relayed, ['PTTL', 'k']);
  t.ok(left > 350 && left <= 410, `${left} ms are left`);
  pass(s.cluster, 450);
  t.equal(s.cluster.ask(s.relayed, ['GET', 'k']), null);
});

t.test('a permission revoked before the read counts, though the follower lagged', async (t) => {
  const s = failoverScene(8, READS);
  s.cluster.ask(s.direct, ['ACL', 'SETUSER', 'app', 'on', '>pw', '~*', '+@all']);
  s.cluster.ask(s.relayed, ['AUTH', 'app', 'pw']);
  const { config } = s.home.server;
  config.assign('raft.log-disable-apply', 'yes');
  s.cluster.ask(s.direct, ['ACL', 'SETUSER', 'app', '-get']);
  const read = new Pending(s.relayed, 'GET', 'connected');
  pass(s.cluster, 50);
  config.assign('raft.log-disable-apply', 'no');
  t.same(repliesOf(s, read), ['NOPERM']);
});

t.test('a read that a follower cannot serve goes to the leader, also without a hold', async (t) => {
  const s = failoverScene(1, [...READS, '--raft.election-hold', '0']);
  s.cluster.ask(s.direct, ['SET', 'n', '1']);
  s.home.server.node.replica.readIndexes.answered = () => true;
  t.equal(s.cluster.ask(s.relayed, ['GET', 'n']), '1');
});
