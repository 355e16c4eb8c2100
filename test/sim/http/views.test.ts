import t from 'tap';
import type {
  ClientView,
  Listing,
  SlowCommandView,
  StatsView,
} from '../../../src/status/api-types.ts';
import type { NodeStatus } from '../../../src/status/types.ts';
import { pass } from '../scene.ts';
import { idOf, nameOf, webScene } from './support.ts';

t.test('a follower tells how many more failures the cluster can take', async (t) => {
  const { cluster, leader, follower, third, atFollower } = webScene();
  const nodes = (): string[] =>
    atFollower.cluster.groups[0]?.nodes.map(({ role, state }) => `${role} ${state}`) ?? [];
  t.has(atFollower.cluster, { level: 'ok', isDurable: true, failuresTolerated: 1 });
  t.same(nodes(), ['leader up', 'follower up', 'follower up']);
  const first = idOf(leader);
  pass(cluster, 5000);
  leader.crash('kill');
  // The election begins after a random delay, which is longer than this.
  pass(cluster, 20);
  t.match(atFollower.cluster, { isAvailable: false, problems: [{ text: /^No leader/ }] });
  pass(cluster, 3000);
  t.has(atFollower.cluster, { level: 'warning', isAvailable: true, failuresTolerated: 0 });
  t.same(nodes().sort(), ['follower down', 'follower up', 'leader up']);
  const elections = atFollower.events.filter(({ text }) => / leads term 2$/.test(text));
  t.match(elections, [{ cause: /^election timeout/ }]);
  t.equal(elections.length, 1, 'two nodes have seen one election');
  t.ok(atFollower.events.some(({ text }) => text === `Node ${nameOf(leader)} is unreachable`));
  third.crash('kill');
  pass(cluster, 3000);
  t.has(atFollower.cluster, { level: 'critical', node: nameOf(follower), failuresTolerated: null });
  t.match(atFollower.cluster.problems[0]?.text, /^No majority: 1 of 3 voters .* Bring back 1 more/);
  t.same(
    atFollower.events.filter(({ text }) => / started$/.test(text)).length,
    3,
    'of dead nodes too',
  );
  t.match(atFollower.post('transfer-leader'), /^503 .*no leader/);
  t.match(atFollower.get(`/api/v1/node?node=${first}`), /^503 .*unreachable/);
  t.has(atFollower.metrics, { balsa_has_leader: 0, balsa_failures_tolerated: -1 });
});

t.test('a busy member is shown as silent, and delays nothing for long', async (t) => {
  const { cluster, third, atFollower } = webScene();
  third.machine.keepBusy(10_000);
  pass(cluster, 3000);
  const start = cluster.simulation.now;
  const view = atFollower.cluster;
  t.ok(cluster.simulation.now - start < 400);
  t.has(view.groups[0]?.nodes[2], { state: 'silent', details: null });
  t.equal(view.isAvailable, true);
});

t.test('a log that is not synced is not called durable', async (t) => {
  const { cluster, direct, atFollower } = webScene();
  cluster.ask(direct, ['CONFIG', 'SET', 'raft.log-fsync', 'no']);
  t.match(atFollower.cluster, { isDurable: false, problems: [{ text: /raft.log-fsync no/ }] });
});

t.test('a cluster that follows a Redis says so, and reports its link', async (t) => {
  const { cluster, direct, atLeader, atFollower } = webScene();
  t.equal(atLeader.metrics['balsa_source_state{state=none}'], 1);
  const { address } = cluster.simulation.machine('redis');
  cluster.ask(direct, ['REPLICAOF', address, '6379']);
  pass(cluster, 500);
  t.has(atLeader.metrics, {
    'balsa_source_state{state=connecting}': 1,
    [`redis_master_link_up{master_host=${address},master_port=6379}`]: 0,
  });
  t.match(atFollower.cluster.problems, [{ text: /^Writes are refused .* not in sync$/ }]);
});

t.test('actions reach any member, and enter the timeline with their author', async (t) => {
  const { cluster, direct, leader, third, atFollower } = webScene();
  cluster.ask(direct, ['SET', 'a', '1']);
  t.equal(
    atFollower.post('transfer-leader', { to: idOf(third) }),
    `200 {"leaderId":${idOf(third)}}`,
  );
  t.equal(cluster.leader(), third);
  cluster.converge();
  t.equal(atFollower.post('snapshot', { node: idOf(leader) }), '200 {"state":"started"}');
  pass(cluster, 1000);
  t.equal(atFollower.api<NodeStatus>(`node?node=${idOf(leader)}`).snapshot.created, 1);
  const author = 'default at 10.9.9.9:4711, over HTTP';
  const { events } = atFollower;
  t.match(events.slice(0, 2), [{ text: /took a snapshot/ }, { text: 'BGSAVE', author }]);
  t.match(
    events.find(({ text }) => text.startsWith('RAFT.TRANSFER')),
    { author },
  );
  t.match(
    events.find(({ text }) => text.endsWith('leads term 2')),
    { cause: 'requested by the leader' },
  );
});

t.test('the timeline has changes of settings and members, and no secrets', async (t) => {
  const { cluster, direct, third, atFollower } = webScene();
  cluster.ask(direct, ['CONFIG', 'SET', 'maxmemory', '1gb', 'masterauth', 'hidden']);
  cluster.ask(direct, ['ACL', 'SETUSER', 'ann', 'on', '>hidden']);
  t.throws(() => cluster.ask(direct, ['CONFIG', 'SET', 'maxmemory', 'much']));
  const id = idOf(third);
  cluster.ask(direct, ['RAFT.NODE', 'REMOVE', String(id)]);
  pass(cluster, 500);
  const { events } = atFollower;
  t.same(
    events.slice(0, 4).map(({ text }) => text),
    [
      `Node ${nameOf(third)} was removed`,
      `RAFT.NODE REMOVE ${id}`,
      'ACL SETUSER ann ...',
      'CONFIG SET maxmemory 1gb masterauth (redacted)',
    ],
  );
  t.match(events[1]?.author, /^default at 10\./);
  t.ok(events.some(({ text }) => text === `Node ${nameOf(third)} became a voter`));
  t.same(cluster.ask(direct, ['SLOWLOG', 'LEN']), 0, 'audited is not slow');
});

t.test('slow log and clients of any member can be searched', async (t) => {
  const { cluster, direct, leader, atFollower } = webScene(['--slowlog-log-slower-than', '0']);
  cluster.ask(direct, ['CLIENT', 'SETNAME', '<b>worker']);
  cluster.ask(direct, ['SET', Buffer.from('Grüße').toString('latin1'), '\xff\x00']);
  const node = `node=${idOf(leader)}`;
  const slow = atFollower.api<Listing<SlowCommandView>>(`slowlog?${node}&search=GRÜ`);
  t.has(slow, { total: 1, items: [{ clientName: '<b>worker' }] });
  t.same(slow.items[0]?.words, ['SET', 'Grüße', '\\xff\\x00']);
  const clients = atFollower.api<Listing<ClientView>>(`clients?${node}&search=worker`);
  t.has(clients, { total: 1, items: [{ name: '<b>worker', lastCommand: 'set' }] });
});

t.test('metrics and series count what INFO counts', async (t) => {
  const { cluster, direct, leader, third, atLeader, atFollower } = webScene();
  const before = atLeader.metrics;
  third.crash('kill');
  for (const key of ['a', 'b', 'c']) cluster.ask(direct, ['SET', key, '1', 'EX', '100']);
  for (const key of ['a', 'x', 'y', 'z']) cluster.ask(direct, ['GET', key]);
  const { metrics } = atLeader;
  t.has(metrics, {
    'redis_db_keys{db=db0}': 3,
    'redis_db_keys_expiring{db=db0}': 3,
    'redis_db_keys{db=db15}': 0,
    'redis_commands_total{cmd=set}': 3,
    redis_keyspace_hits_total: 1,
    redis_keyspace_misses_total: 3,
    balsa_is_leader: 1,
    balsa_failures_tolerated: 0,
    [`balsa_peer_up{peer=${nameOf(third)}}`]: 0,
  });
  t.ok((metrics[`balsa_peer_lag_entries{peer=${nameOf(third)}}`] ?? 0) >= 3);
  t.match(cluster.ask(direct, ['INFO']), `used_memory:${metrics['redis_memory_used_bytes']}\r`);
  for (const step of ['commit', 'fsync', 'apply']) {
    const name = `balsa_${step}_duration_seconds`;
    t.ok((metrics[`${name}_count`] ?? 0) >= (before[`${name}_count`] ?? 0) + 3, name);
    t.equal(metrics[`${name}_bucket{le=+Inf}`], metrics[`${name}_count`]);
  }
  t.ok((metrics['balsa_commit_duration_seconds_sum'] ?? 0) > 0);
  pass(cluster, 11_000);
  const series = (query: string): StatsView['nodes'] =>
    atFollower.api<StatsView>(`stats?${query}`).nodes;
  t.equal(series('').length, 2, 'the members that answer');
  const points = series(`node=${idOf(leader)}`)[0]?.points ?? [];
  t.has(
    points.find(({ hitRatio }) => hitRatio !== null),
    { hitRatio: 0.25, keys: 3 },
  );
  const last = points.at(-1)?.time ?? 0;
  t.equal(series(`from=${last - 2}&to=${last - 1}`)[0]?.points.length, 2);
  t.same(
    series('interval=10sec')[0]
      ?.points.map(({ time }) => time % 10)
      .slice(-1),
    [0],
  );
});
