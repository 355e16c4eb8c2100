/** Members with `raft.reader`. */

import t from 'tap';
import { launch } from '../../../src/config/launch.ts';
import { loseVolume } from '../bootstrap/peers-cluster.ts';
import { addressOf } from '../groups/sharded-cluster.ts';
import { READER, Regions, raftOf } from './regions.ts';

function withReader(zones = 'abc', options: string[] = []) {
  const s = new Regions(options);
  const [leader, ...followers] = s.group(zones);
  return { s, leader, followers, reader: s.join(s.add('d', ...READER), leader) };
}

const votes = (node) => raftOf(node).configuration.members.map(({ voting }) => voting);

t.test('a reader stays one through a snapshot, a restart and a repair', async (t) => {
  const { s, leader, reader } = withReader();
  s.must(leader, 'SET', 'k', 'v');
  t.equal(s.call(reader, 'GET', 'k'), 'v');
  for (const node of s.nodes) s.must(node, 'RAFT.DEBUG', 'COMPACT');
  for (const node of s.nodes) node.crash('power');
  for (const node of s.nodes) node.restart();
  s.pass(4000);
  const output = await s.admin('repair', reader, s.add('e'));
  t.match(output, /stays empty.*1 more node may fail.*reader .* zone d.* ready.*exit 0/s);
  t.notMatch(output, /warning/);
  t.same(votes(reader), [true, true, true, false]);
  t.match(await s.admin('leave', leader, reader), /exit 0/);
  s.pass(500);
  t.same(votes(leader), [true, true, true]);
});

t.test('status warns of a reader that is cut off, and waits little for a frozen one', async (t) => {
  const { s, leader, reader } = withReader();
  s.cutOff(reader);
  s.pass(6000);
  t.match(await s.admin('status', leader), /warning.*Reader \S+ is beyond raft.max-staleness/);
  reader.machine.pause(60_000);
  const start = s.simulation.now;
  t.match(await s.admin('status', leader), /warning.*answers neither its leader/);
  t.ok(s.simulation.now - start < 3000, `${s.simulation.now - start} ms`);
});

t.test('repair names the setting that a wiped reader has lost', async (t) => {
  const { s, leader, reader } = withReader();
  loseVolume(reader);
  reader.restart();
  s.pass(1000);
  reader.server.settings.raftReader = false;
  t.match(await s.admin('repair', leader, reader), /now lacks raft.reader.*exit 1/s);
});

t.test('it counts in no majority, nor for WAIT and min-replicas-to-write', async (t) => {
  const { s, leader, followers, reader } = withReader();
  t.equal(s.call(leader, 'WAIT', 3, 100), 2);
  t.match(s.call(leader, 'INFO', 'replication'), /connected_slaves:2/);
  s.must(leader, 'CONFIG', 'SET', 'min-replicas-to-write', 3);
  t.match(s.call(leader, 'SET', 'k', 'v'), /NOREPLICAS/);
  s.cutOff(...followers);
  t.match(s.call(reader, 'GET', 'k'), /^-(TIMEOUT|CLUSTERDOWN)/);
});

t.test(
  'a reader with a full disk, or a dead one, stops no write and is only a warning',
  async (t) => {
    const { s, leader, reader } = withReader('a', ['--raft.log-max-file-size', '1mb']);
    reader.machine.disk.limitSpace(reader.machine.disk.names.used());
    for (let i = 0; i < 60; i++) s.must(leader, 'SETRANGE', 'k', 0, 'v'.repeat(100_000));
    t.match(await s.admin('status', leader), /warning: .*disk.*exit 0/s);
    reader.crash('kill');
    s.must(leader, 'SET', 'k', 'v');
    t.match(await s.admin('status', leader), /down .*exit 0/s);
  },
);

t.test('no command makes it lead, and Sentinel clients are told so', async (t) => {
  const { s, leader, reader } = withReader('abc', ['--raft.sentinel-port', '26379']);
  t.match(s.call(leader, 'RAFT.TRANSFER_LEADER', raftOf(reader).self), /a reader cannot take over/);
  t.match(s.call(reader, 'CLUSTER', 'FAILOVER'), /a reader cannot take over/);
  t.match(s.call(reader, 'RAFT.TIMEOUT_NOW'), /is a reader/);
  const sentinel = { address: { ...reader.address, port: 26379 } };
  t.match(s.call(sentinel, 'SENTINEL', 'FAILOVER', 'mymaster'), /is a reader/);
  t.match(s.call(sentinel, 'SENTINEL', 'CKQUORUM', 'mymaster'), /OK 3 usable/);
  t.match(`${s.call(sentinel, 'SENTINEL', 'REPLICAS', 'mymaster')}`, /slave-priority,0/);
  t.match(s.call(s.add('e', ...READER), 'RAFT.CLUSTER', 'INIT'), /a reader cannot create/);
  t.match(await s.admin('balance', leader, s.nodes[4]), /has raft.reader.*exit 1/s);
});

t.test('without its setting it neither starts, nor returns empty as a voter', async (t) => {
  const { s, leader, reader } = withReader();
  reader.crash('kill');
  reader.options.splice(-2);
  reader.restart();
  s.pass(2000);
  t.equal(reader.exitCode, 1);
  loseVolume(reader);
  reader.restart();
  t.match(s.call(reader, 'RAFT.CLUSTER', 'JOIN', addressOf(leader)), /^-ERR/);
  t.match(s.log.join(), /joined as a reader, but.*is a reader, unlike/s);
});

t.test('repair brings back a reader that has lost its disk', async (t) => {
  const { s, leader, reader } = withReader();
  s.must(leader, 'SET', 'k', 'v');
  loseVolume(reader);
  reader.restart();
  s.pass(1000);
  t.match(await s.admin('status', leader), /it is empty. Name it in cluster repair/);
  t.match(await s.admin('repair', leader, reader), /exit 0/);
  s.pass(1000);
  t.equal(s.readOnly(reader, 'GET', 'k'), 'v');
  t.match(s.call(reader, 'INFO', 'raft'), /raft_is_reader:yes/);
  t.same(votes(leader), [true, true, true, false]);
});

t.test('a cluster below feature level 4 takes no reader', async (t) => {
  const s = new Regions();
  const [leader] = s.group('a', '--raft.max-feature-level', '3');
  t.throws(() => s.join(s.add('d', ...READER), leader));
  t.match(s.log.join(), /a reader needs feature level 4/);
  t.match(
    JSON.stringify(launch([...READER, '--raft.witness', 'yes'], () => '')),
    /exclude each other/,
  );
});

t.test('with raft.peers it only joins, and wiped members replace their own kind', async (t) => {
  for (const listed of [
    [1, 2, 3],
    [1, 2, 3, 4],
  ]) {
    const s = new Regions(['--raft.peers', listed.map((i) => `node${i}:6379`).join()]);
    const [a, b, , reader] = [s.add('a'), s.add('b'), s.add('c'), s.add('d', ...READER)];
    s.pass(8000);
    t.same(votes(a), [true, true, true, false]);
    for (const node of [b, reader]) loseVolume(node);
    b.machine.moveTo('10.1.0.1');
    for (const node of [b, reader]) node.restart();
    s.pass(12_000);
    t.same(votes(reader).sort(), [false, true, true, true]);
  }
});

t.test('it hosts no witness, and leaves with its group', async (t) => {
  const s = new Regions();
  const [a, b] = [s.add('a'), s.add('b')];
  await s.admin('create', a, b, '--copies', '1');
  const reader = s.join(s.add('d', ...READER), b);
  s.join(s.add('b'), a);
  s.pass(8000);
  t.same(
    [b, reader].map(({ server }) => server.services.witnesses.all().length),
    [1, 0],
  );
  s.join(s.add('c'), a);
  t.match(await s.admin('remove', a, b), /1 group.*exit 0/s);
  t.notOk(reader.server?.node.member);
});
