import t from 'tap';
import { Simulation } from '../machine/sim-world.ts';
import { handOver, Pending, pass, pipeline } from '../scene.ts';
import { SimCluster } from '../sim-cluster.ts';
import {
  compact,
  cutOff,
  deafen,
  failoverScene,
  killLeader,
  repliesOf,
  snapshotsReceived,
} from './in-doubt.ts';

/** A pipeline of everything that writes, with reads in between, and its replies. */
function mixed(client) {
  const commands = [
    [['INCR', 'n'], 1],
    [['GET', 'n'], '1'],
    [['EVAL', "return redis.call('INCRBY', 'n', 10)", '0'], 11],
    [['MULTI'], 'OK'],
    [['INCR', 'n'], 'QUEUED'],
    [['LPUSH', 'n', 'x'], 'QUEUED'],
    [['EXEC'], [12, 'WRONGTYPE']],
    [['INCRBY', 'n', 'x'], 'ERR'],
    [['SET', 'n', '100', 'GET'], '12'],
    [['GET', 'n'], '100'],
  ];
  return {
    sent: commands.map(([words]) => new Pending(client, ...words)),
    expected: commands.map(([, reply]) => reply),
  };
}

t.test('writes that ran on a leader that dies are answered from the log', async (t) => {
  const s = failoverScene(1);
  deafen(s);
  const { sent, expected } = mixed(s.relayed);
  pass(s.cluster, 100);
  t.equal(s.cluster.ask(s.direct, ['GET', 'n']), '100', 'they have run');
  killLeader(s);
  t.same(repliesOf(s, ...sent), expected);
  t.equal(s.cluster.ask(s.relayed, ['GET', 'n']), '100');
});

t.test('writes that never reached the log go to the next leader, in order', async (t) => {
  const s = failoverScene(2);
  cutOff(s, s.leader);
  const { sent, expected } = mixed(s.relayed);
  killLeader(s);
  t.same(repliesOf(s, ...sent), expected);
  t.match(s.cluster.ask(s.relayed, ['INFO', 'raft']), /raft_proxy_resent_reqs:7\r/);
});

for (const ran of [true, false]) {
  t.test(`a link breaks under writes that ${ran ? 'ran' : 'did not arrive'}`, async (t) => {
    const s = failoverScene(3);
    const [home, leader] = [s.home.machine.name, s.leader.machine.name];
    const { term } = s.leader.server.node.replica.raft;
    if (ran) deafen(s);
    else s.network.cut(home, leader);
    const { sent, expected } = mixed(s.relayed);
    pass(s.cluster, 100);
    s.network.breakConnections(home, leader);
    s.network.healAll();
    t.same(repliesOf(s, ...sent), expected);
    t.equal(s.leader.server.node.replica.raft.term, term, 'without an election');
  });
}

t.test('the clients of a leader that is cut off go on under its successor', async (t) => {
  const s = failoverScene(4);
  cutOff(s, s.leader);
  const { sent, expected } = mixed(s.direct);
  s.cluster.until('another leads', () => s.followers.some((node) => node.leads));
  s.network.healAll();
  t.same(repliesOf(s, ...sent), expected);
});

t.test('replies survive a snapshot, a restart of its maker, and a change of leader', async (t) => {
  const s = failoverScene(5, ['--raft.election-hold', '20000']);
  s.cluster.ask(s.relayed, ['HELLO', '3']);
  deafen(s);
  const sent = [
    new Pending(s.relayed, 'INCR', 'n'),
    new Pending(s.relayed, 'ZINCRBY', 'z', '1.5', 'a'),
  ];
  pass(s.cluster, 100);
  compact(s, s.leader, s.third);
  s.third.crash('kill');
  s.third.restart();
  killLeader(s);
  const [count, score] = repliesOf(s, ...sent);
  t.equal(snapshotsReceived(s.home), 1);
  t.same([count, score.kind, score.value], [1, 'double', 1.5]);
  t.equal(s.cluster.ask(s.relayed, ['GET', 'n']), '1');
});

t.test('a read is a TIMEOUT only if a snapshot skips the write behind it', async (t) => {
  const s = failoverScene(5);
  deafen(s);
  const sent = ['GET', 'INCR', 'GET'].map((name) => new Pending(s.relayed, name, 'n'));
  pass(s.cluster, 100);
  // From here on no node that lives has the reply of the first read, or the data to repeat it.
  compact(s, s.leader, s.third);
  killLeader(s);
  t.same(repliesOf(s, ...sent), ['TIMEOUT', 1, '1']);
  t.equal(snapshotsReceived(s.home), 1);
});

t.test('a majority that is back at the end of the hold time is waited for', async (t) => {
  const s = failoverScene(5);
  for (const node of [s.leader, s.third]) node.crash('kill');
  pass(s.cluster, 5000);
  const write = new Pending(s.relayed, 'INCR', 'n');
  pass(s.cluster, 2999);
  s.leader.restart();
  t.same(repliesOf(s, write), [1]);
});

t.test(
  'a reply too large for a snapshot is a TIMEOUT, and the write is not repeated',
  async (t) => {
    const s = failoverScene(6, ['--raft.election-hold', '20000']);
    deafen(s);
    const script = "redis.call('INCR', 'n') return string.rep('x', 9e6)";
    const sent = [new Pending(s.relayed, 'EVAL', script, '0'), new Pending(s.relayed, 'INCR', 'n')];
    pass(s.cluster, 100);
    compact(s, s.leader, s.third);
    killLeader(s);
    t.same(repliesOf(s, ...sent), ['TIMEOUT', 2]);
  },
);

t.test('a write that the leader refused does not run after a later one', async (t) => {
  const s = failoverScene(7);
  s.cluster.ask(s.direct, ['CONFIG', 'SET', 'maxmemory', '1']);
  pass(s.cluster, 300);
  deafen(s);
  const sent = [
    new Pending(s.relayed, 'SET', 'connected', '2'),
    new Pending(s.relayed, 'DEL', 'connected'),
  ];
  killLeader(s);
  t.same(repliesOf(s, ...sent), ['NOTLEADER', 1]);
  t.equal(s.cluster.ask(s.relayed, ['GET', 'connected']), null);
});

t.test('a message is published once', async (t) => {
  const s = failoverScene(8);
  const heard = [];
  const subscriber = s.cluster.client(
    [s.third.address],
    0,
    false,
    [['HELLO', '3']],
    ({ items }) => {
      if (items[0] === 'message') heard.push(items[2]);
    },
  );
  subscriber.send(['SUBSCRIBE', 'c'], () => {});
  pass(s.cluster, 200);
  deafen(s);
  const first = new Pending(s.relayed, 'PUBLISH', 'c', 'ran');
  pass(s.cluster, 100);
  cutOff(s, s.leader);
  const second = new Pending(s.relayed, 'PUBLISH', 'c', 'lost');
  killLeader(s);
  t.same(repliesOf(s, first, second), [1, 1]);
  pass(s.cluster, 500);
  t.same(heard, ['ran', 'lost']);
});

t.test('a script that is sent again keeps the permissions of its user', async (t) => {
  const s = failoverScene(9);
  s.cluster.ask(s.other, ['ACL', 'SETUSER', 'app', 'on', '>pw', '~app:*', '+@all']);
  s.cluster.ask(s.direct, ['AUTH', 'app', 'pw']);
  cutOff(s, s.leader);
  const sent = ['app:1', 'secret'].map(
    (key) => new Pending(s.direct, 'EVAL', "return redis.call('INCR', ARGV[1])", '0', key),
  );
  s.cluster.until('another leads', () => s.followers.some((node) => node.leads));
  s.network.healAll();
  t.same(repliesOf(s, ...sent), [1, 'ERR']);
  t.equal(s.cluster.ask(s.relayed, ['EXISTS', 'secret']), 0);
});

t.test('a majority that is back just within the hold time gets to elect', async (t) => {
  const s = failoverScene(10);
  for (const node of [s.leader, s.third]) node.crash('kill');
  pass(s.cluster, 10);
  const sent = new Pending(s.relayed, 'INCR', 'n');
  pass(s.cluster, 2700);
  s.third.restart();
  t.same(repliesOf(s, sent), [1]);
});

t.test('without a majority the outcome stays unknown, and unsent commands fail', async (t) => {
  const s = failoverScene(11);
  deafen(s);
  const sent = new Pending(s.relayed, 'INCR', 'n');
  pass(s.cluster, 3000);
  t.same(repliesOf(s, sent, new Pending(s.relayed, 'INCR', 'n')), ['TIMEOUT', 'CLUSTERDOWN']);
  s.network.healAll();
  s.cluster.converge();
  t.equal(s.cluster.ask(s.relayed, ['GET', 'n']), '1');
});

t.test('a transaction waits for a node that is opening its files', async (t) => {
  const s = failoverScene(13);
  compact(s, s.home);
  s.home.crash('kill');
  s.home.machine.disk.slowSyncs(200);
  s.home.restart();
  const client = s.cluster.client([s.home.address]);
  const sent = [['MULTI'], ['INCR', 'n'], ['EXEC']].map((words) => new Pending(client, ...words));
  t.same(repliesOf(s, sent[1]), ['QUEUED']);
  t.equal(s.home.server.node.replica, null);
  t.same(repliesOf(s, sent[2]), [[1]]);
});

t.test(
  'a follower holds back a client whose pipeline is too large, and refuses nothing',
  async (t) => {
    const s = failoverScene(14);
    s.cluster.ask(s.direct, ['CLIENT', 'PAUSE', '3000', 'WRITE']);
    const value = Buffer.alloc(12 * 1024 * 1024);
    const sent = [1, 2, 3, 4, 5].map(() => new Pending(s.relayed, 'SET', 'k', value));
    pass(s.cluster, 2500);
    t.equal(s.home.server.proxy.outstanding, 3);
    t.same(repliesOf(s, ...sent), ['OK', 'OK', 'OK', 'OK', 'OK']);
  },
);

t.test('a long hold time also covers a leader that is left with a minority', async (t) => {
  const options = ['--raft.follower-proxy', 'yes', '--raft.election-hold', '20000'];
  const cluster = new SimCluster(new Simulation({ seed: 15 }), 5, options);
  cluster.form();
  const [home, ...majority] = cluster.nodes.filter((node) => !node.leads);
  const client = cluster.client([home.address]);
  cluster.ask(client, ['INCR', 'n']);
  for (const node of majority) node.crash('kill');
  const sent = new Pending(client, 'INCR', 'n');
  pass(cluster, 15_000);
  for (const node of majority) node.restart();
  t.same(repliesOf({ cluster }, sent), [2]);
});

t.test('commands wait for a new leader that still has a long log to apply', async (t) => {
  const s = failoverScene(16);
  const { config } = s.third.server;
  const client = s.cluster.client([s.third.address]);
  config.assign('raft.log-disable-apply', 'yes');
  handOver(s.cluster, s.third);
  const sent = [client, s.relayed].map((one, i) => new Pending(one, 'INCR', `n${i}`));
  pass(s.cluster, 9000);
  config.assign('raft.log-disable-apply', 'no');
  t.same(repliesOf(s, ...sent), [1, 1]);
});

t.test('only outcomes that their node has not seen are kept', async (t) => {
  const s = failoverScene(12);
  for (const leader of [s.third, s.home]) {
    pipeline(s.cluster, s.relayed, ...Array.from({ length: 200 }, () => ['INCR', 'n']));
    handOver(s.cluster, leader);
  }
  s.cluster.ask(s.relayed, ['INCR', 'n']);
  s.cluster.converge();
  for (const node of s.cluster.nodes) {
    t.same(
      node.server.node.replica.outcomes.save().map(({ outcomes }) => outcomes.length),
      [node === s.home ? 0 : 1],
    );
  }
});

t.test('a write does not run after its removed node has answered TIMEOUT', async (t) => {
  const s = failoverScene(1);
  s.network.clog(s.home.machine.name, s.leader.machine.name, 500);
  const late = new Pending(s.relayed, 'SET', 'n', 'late');
  pass(s.cluster, 10);
  s.cluster.ask(s.direct, ['RAFT.NODE', 'REMOVE', `${s.home.server.node.replica.self}`]);
  t.same(repliesOf(s, late), ['TIMEOUT']);
  s.cluster.ask(s.direct, ['SET', 'n', 'next']);
  pass(s.cluster, 2000);
  t.equal(s.cluster.ask(s.direct, ['GET', 'n']), 'next');
});

t.test('the blocked client of a silent node that was removed takes no element', async (t) => {
  const s = failoverScene(1);
  new Pending(s.relayed, 'BLPOP', 'jobs', '0');
  pass(s.cluster, 100);
  cutOff(s, s.home);
  s.cluster.ask(s.direct, ['RAFT.NODE', 'REMOVE', `${s.home.server.node.replica.self}`]);
  t.same(pipeline(s.cluster, s.direct, ['RPUSH', 'jobs', 'a'], ['LLEN', 'jobs']), [1, 1]);
  pass(s.cluster, 4000);
  t.same(s.cluster.ask(s.direct, ['LRANGE', 'jobs', '0', '-1']), ['a']);
});
