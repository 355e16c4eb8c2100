/** A source whose volumes go back in time repeats its ids, terms and offsets with other writes. */
import t from 'tap';
import { SEED } from '../../support/seed.ts';
import { copyVolume } from '../disks/repair/harm.ts';
import { catchUp, contentOf, SimReplica } from '../feed/sim-replica.ts';
import { SimCluster } from '../sim-cluster.ts';
import { PlainClient, STANDALONE } from '../standalone/plain-client.ts';
import { contentOfAll, keys, restart, Sites, snapshotOf } from './sites.ts';

function following(source, standby, options = []) {
  const sites = new Sites(SEED, source, standby, options);
  sites.write(...keys('first', 20));
  sites.follow();
  sites.compared();
  return sites;
}

for (const [source, standby] of [
  [[1], [1]],
  [[3], [1]],
  [
    [1, 1],
    [1, 1],
  ],
]) {
  for (const later of [0, 600]) {
    t.test(`${source} nodes go back and take ${later} keys, and the standby halts`, async (t) => {
      const sites = following(source, standby);
      const rollBack = snapshotOf(sites.source.groups.at(-1));
      // The restart makes both histories have the same term.
      restart(sites.source.groups.at(-1).nodes);
      sites.source.pass(4000);
      sites.write(...keys('old', 300));
      const [before] = sites.compared();
      if (later > 0) for (const node of sites.standby.nodes) node.crash('kill');
      rollBack();
      sites.source.pass(4000);
      sites.write(['PING'], ...keys('new', later));
      if (later > 0) for (const node of sites.standby.nodes) node.restart();
      sites.source.pass(8000);
      t.match(sites.info(), {
        source_state: 'halted',
        source_problem: 'an earlier state',
        source_offset: /^[1-9]/,
      });
      t.same(contentOfAll(sites.standby), before);
      t.match(sites.connect(sites.standby).call('REPLICAOF', 'NO', 'ONE'), /^-ERR .*FORCE/);
      t.equal(sites.follow(), 'OK');
      t.same(...sites.compared(), 'REPLICAOF accepts the loss');
    });
  }
}

t.test('a rollback within one term is found too, also under another address', async (t) => {
  const sites = following([3], [1]);
  const rollBack = snapshotOf(sites.source.groups[0]);
  sites.write(...keys('old', 300));
  const [before] = sites.compared();
  const [standby] = sites.standby.nodes;
  for (const node of sites.source.nodes)
    sites.simulation.network.cut(standby.machine.name, node.machine.name);
  rollBack();
  sites.source.pass(4000);
  sites.write(...keys('new', 600));
  t.equal(sites.follow(0, sites.source.nodes[1].address), 'OK');
  sites.simulation.network.healAll();
  sites.source.pass(15_000);
  t.match(sites.info(), { source_state: 'halted' });
  t.same(contentOfAll(sites.standby), before);
});

t.test('a rollback is found although the source has a group without slots by then', async (t) => {
  const sites = following([1], [1]);
  const rollBack = snapshotOf(sites.source.groups[0]);
  sites.write(...keys('old', 3));
  const [before] = sites.compared();
  sites.standby.nodes[0].crash('kill');
  rollBack();
  sites.source.pass(1000);
  sites.addGroup(1);
  sites.standby.nodes[0].restart();
  sites.source.pass(8000);
  t.match(sites.info(), { source_state: 'halted', source_problem: 'an earlier state' });
  t.same(contentOfAll(sites.standby), before);
});

t.test('a repeated REPLICAOF at a group without slots keeps the position', async (t) => {
  const sites = new Sites(SEED, [1], [1, 1]);
  sites.standby.move(1, 0, '8192-16383');
  sites.follow();
  sites.source.pass(2000);
  const rollBack = snapshotOf(sites.source.groups[0]);
  sites.write(...keys('old', 3));
  const [before] = sites.compared();
  t.match(sites.follow(1), /^OK Already/);
  sites.source.nodes[0].crash('kill');
  t.equal(sites.follow(1, { ...sites.source.nodes[0].address, port: 6400 }), 'OK');
  sites.source.nodes[0].restart();
  rollBack();
  sites.source.pass(8000);
  t.match(sites.info(), { source_state: 'halted' });
  t.same(contentOfAll(sites.standby), before);
});

t.test('a standby that had none of the lost writes continues', async (t) => {
  const sites = following([1], [1]);
  sites.standby.nodes[0].crash('kill');
  const rollBack = snapshotOf(sites.source.groups[0]);
  sites.write(...keys('old', 300));
  rollBack();
  sites.source.pass(1000);
  sites.write(...keys('new', 10));
  sites.standby.nodes[0].restart();
  t.same(...sites.compared());
  t.match(sites.info(), { source_state: 'following', source_sync_full: '0' });
});

t.test('a replica of Redis is not continued in the other history', async (t) => {
  const sites = new Sites(SEED, [1], [1]);
  const [group] = sites.source.groups;
  const { address } = group.node(0);
  const replica = new SimReplica(group, [address]);
  catchUp(group, replica);
  const rollBack = snapshotOf(group);
  sites.write(...keys('old', 300));
  catchUp(group, replica);
  replica.moveTo([]);
  rollBack();
  sites.source.pass(1000);
  sites.write(...keys('new', 600));
  replica.moveTo([address]);
  const source = catchUp(group, replica);
  t.same([contentOf(replica.keyspace), replica.syncs.full], [contentOf(source), 2]);
});

for (const source of [[3], [3, 1]]) {
  t.test(`a standby of ${source} nodes stays connected through elections`, async (t) => {
    const sites = following(source, [1]);
    for (const node of [1, 2, 1].map((i) => sites.source.groups[0].node(i))) {
      const id = node.server.node.replica.self;
      sites.source.call(sites.source.groups[0].leader(), 'RAFT.TRANSFER_LEADER', id);
      sites.source.pass(1000);
      sites.write(['INCR', 'a'], ['INCR', 'b']);
    }
    t.same(...sites.compared());
    t.match(sites.info(), { source_sync_full: '1', source_sync_partial_ok: '0' });
    restart(sites.standby.nodes);
    sites.write(['INCR', 'a']);
    t.same(...sites.compared());
    t.match(sites.info(), { source_sync_full: '0', source_sync_partial_ok: '1' });
  });

  t.test(`${source} nodes that have lost nothing may replace all keys`, async (t) => {
    const sites = following(source, [1], ['--repl-backlog-ttl', '2', '--repl-timeout', '3']);
    sites.standby.nodes[0].crash('kill');
    sites.source.pass(30_000);
    t.equal(sites.source.groups[0].leader().server.node.replica.keyspace.feed, null);
    sites.write(['FLUSHALL']);
    sites.standby.nodes[0].restart();
    t.same(sites.compared(), [{}, {}]);
    t.match(sites.info(), { source_state: 'following' });
  });
}

t.test('the copy that an interrupted load keeps is guarded too', async (t) => {
  const sites = following([1], [1]);
  const { source, standby } = sites;
  const rollBack = snapshotOf(source.groups[0]);
  sites.write(...keys('old', 30));
  const [before] = sites.compared();
  source.must(source.nodes[0], 'RAFT.LOAD', 'BEGIN', 'x', 'REPLACE');
  source.must(source.nodes[0], 'RAFT.LOAD', 'ABORT');
  sites.write(...keys('large', 200).map(([, key]) => ['SETRANGE', key, 30_000, 'x']));
  const [node] = standby.nodes;
  standby.groups[0].until('a load', () => node.server.node.replica.keyspace.isImporting);
  restart([node], rollBack);
  source.pass(5000);
  t.match(sites.info(), { source_state: 'halted' });
  t.equal(sites.connect(standby).call('REPLICAOF', 'NO', 'ONE', 'FORCE'), 'OK');
  t.same(contentOfAll(standby), before);
});

t.test("a server that starts on a copy of its primary's folder follows it", async (t) => {
  const sites = following([1], [1]);
  const [primary] = sites.source.nodes;
  const line = ['--replicaof', primary.address.host, `${primary.address.port}`];
  const seeded = new SimCluster(sites.simulation, 1, [...STANDALONE, ...line], 200).node(0);
  restart([seeded], copyVolume(primary.machine.disk, seeded.machine.disk));
  sites.write(['SET', 'later', 'yes']);
  sites.source.pass(3000);
  t.match(
    new PlainClient(sites.simulation, seeded).pipeline([
      ['GET', 'later'],
      ['SET', 'own', 1],
    ]),
    ['yes', /^-READONLY/],
  );
  const seededClient = new PlainClient(sites.simulation, seeded);
  t.equal(seededClient.call('REPLICAOF', sites.standby.nodes[0].address.host, 6379), 'OK');
  sites.write(['SET', 'later', 'again']);
  sites.source.pass(3000);
  t.equal(seededClient.call('GET', 'later'), 'again', 'it can follow a standby of that primary');
  t.same(
    [seededClient.call('REPLICAOF', 'NO', 'ONE').slice(0, 2), sites.follow(0, seeded.address)],
    ['OK', 'OK'],
  );
  seededClient.call('SET', 'own', 1);
  sites.source.pass(3000);
  t.equal(sites.connect(sites.standby).call('GET', 'own'), '1', 'and be its source');
});

t.test(
  'a new copy deletes an index that only the other group of the standby still knows',
  async (t) => {
    const sites = following([1], [1, 1]);
    const create = (name) => ['FT.CREATE', name, 'PREFIX', '1', name, 'SCHEMA', 'name', 'TAG'];
    sites.write(create('kept'));
    sites.compared();
    const rollBack = snapshotOf(sites.standby.groups[0]);
    sites.write(create('dropped'));
    sites.compared();
    rollBack();
    sites.write(['FT.DROPINDEX', 'dropped']);
    sites.source.pass(1500);
    t.equal(sites.follow(), 'OK');
    // The groups compare their definitions every five seconds.
    sites.source.pass(12_000);
    t.same(...sites.compared());
    for (const group of [0, 1])
      t.same(sites.connect(sites.standby, group).call('FT._LIST'), ['kept']);
  },
);
