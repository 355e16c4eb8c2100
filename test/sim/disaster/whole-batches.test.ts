/** A standby has a state that its source has had, or it halts. */
import t from 'tap';
import { Dataset } from '../../redis-files/fixture.ts';
import { SEED } from '../../support/seed.ts';
import { copyVolume } from '../disks/repair/harm.ts';
import { FakeSource } from '../follow/fake-source.ts';
import { PlainClient } from '../standalone/plain-client.ts';
import { contentOfAll, Sites, site } from './sites.ts';

const IDS = ['0', '1', '2', '3', '4', '5', '6', '7'];
const tagged = (tag) => Array.from({ length: 200 }, (_, i) => ['SET', `${tag}${i}`, 'v']);

/** With two groups, `{b}` is in the head and `{a}` in the other. */
function followingRedis(sizes, commands) {
  const sites = new Sites(SEED, [1], sizes);
  const redis = new FakeSource(sites.simulation, 'redis');
  redis.file = new Dataset(commands).rdb();
  sites.follow(0, { host: redis.host, port: 6379 });
  sites.source.pass(2000);
  return { sites, redis, client: sites.connect(sites.standby) };
}

function delay({ simulation: { network } }, from, to, milliseconds) {
  for (const a of from.nodes)
    for (const b of to.nodes) network.setExtraDelay(a.machine.name, b.machine.name, milliseconds);
}

for (const [destination, prefix] of [
  ['{b}top', 'w_'],
  ['{a}top', 'w_'],
  ['{b}top', '{b}w_'],
]) {
  t.test(`SORT into ${destination} reads the keys ${prefix}* in every group`, async (t) => {
    const { sites, redis, client } = followingRedis(
      [1, 1],
      [
        ['MSET', '{b}x', '100', '{a}y', '0', ...IDS.flatMap((i) => [prefix + i, `-${i}`])],
        ['RPUSH', '{b}ids', ...IDS.slice(1)],
      ],
    );
    redis.write(
      ['MULTI'],
      ['DECRBY', '{b}x', '10'],
      ['INCRBY', '{a}y', '10'],
      ['RPUSH', '{b}ids', '0'],
      ['SET', `${prefix}3`, '5'],
      ['SORT', '{b}ids', 'BY', `${prefix}*`, 'STORE', destination],
      ['SET', `${prefix}4`, '9'],
      ['EXEC'],
    );
    sites.source.pass(1000);
    t.same(client.call('MGET', '{b}x', '{a}y', `${prefix}4`), ['90', '10', '9']);
    t.same(client.call('LRANGE', destination, 0, -1), [...'76542103']);
    t.equal(client.call('REPLICAOF', 'NO', 'ONE'), 'OK');
  });
}

t.test('so it does in a sharded standby whose one group has all slots', async (t) => {
  const sites = new Sites(SEED, [1], [1], [], ['--raft.slot-config', '0:16383']);
  const redis = new FakeSource(sites.simulation, 'redis');
  sites.follow(0, { host: redis.host, port: 6379 });
  redis.write(
    ['RPUSH', 'ids', '1'],
    ['SET', 'w_1', 'v'],
    ['SORT', 'ids', 'GET', 'w_*', 'STORE', 'top'],
  );
  sites.source.pass(3000);
  t.same(sites.connect(sites.standby).call('LRANGE', 'top', 0, -1), ['v']);
  redis.write(['SWAPDB', '0', '1']);
  sites.source.pass(3000);
  t.same(
    sites.connect(sites.standby).pipeline([['DBSIZE'], ['SELECT', 1], ['GET', 'w_1']]),
    [0, 'OK', 'v'],
    'and it swaps databases',
  );
});

for (const [sizes, failing] of [
  [[1], ['INCR', '{a}text']],
  [
    [1, 1],
    ['INCR', '{a}text'],
  ],
  [
    [1, 1],
    ['INCR', '{b}text'],
  ],
  [
    [1, 1],
    ['SMOVE', '{a}text', '{b}text', 'm'],
  ],
]) {
  t.test(
    `${sizes.length} groups halt before a transaction in which ${failing} fails`,
    async (t) => {
      const { sites, redis, client } = followingRedis(sizes, [
        ['MSET', '{b}x', '100', '{a}y', '0', '{a}text', 't', '{b}text', 't'],
        ['HSET', '{a}expired', 'f', 'v'],
      ]);
      redis.write(['HPEXPIREAT', '{a}expired', '1', 'FIELDS', '1', 'f']);
      sites.source.pass(1000);
      const [before, { offset }] = [contentOfAll(sites.standby), redis];
      redis.write(
        ['MULTI'],
        ['DECRBY', '{b}x', '10'],
        ['INCRBY', '{a}y', '10'],
        ['HSET', '{a}expired', 'g', 'v'],
        ['FUNCTION', 'LOAD', "#!lua name=l\nredis.register_function('f', function() end)"],
        ['SELECT', '1'],
        ['SET', 'other', 'v'],
        ['SELECT', '0'],
        failing,
        ['EXEC'],
      );
      sites.source.pass(2000);
      t.match(sites.info(sizes.length - 1), {
        source_state: 'halted',
        source_problem: 'failed here',
        source_offset: `${offset}`,
      });
      t.same(contentOfAll(sites.standby), before);
      t.match(client.call('REPLICAOF', 'NO', 'ONE'), /^-ERR .*FORCE/);
    },
  );
}

for (const tag of ['{a}', '{b}']) {
  t.test(`a Redis that returns empty does not erase the keys of ${tag}`, async (t) => {
    const { sites, redis, client } = followingRedis([1, 1], tagged(tag));
    Object.assign(redis, { id: 'b'.repeat(40), file: new Dataset().rdb() });
    redis.disconnect();
    sites.source.pass(4000);
    t.match(sites.info(), { source_state: 'halted', source_problem: 'come back empty' });
    t.equal(client.call('DBSIZE'), 200);
  });
}

t.test("a Redis that lacks only the head's few keys replaces the copy", async (t) => {
  const { sites, redis, client } = followingRedis([1, 1], [...tagged('{a}'), ['SET', '{b}', 'v']]);
  Object.assign(redis, { id: 'b'.repeat(40), file: new Dataset(tagged('{a}')).rdb() });
  redis.disconnect();
  sites.source.pass(4000);
  t.same([sites.info().source_state, client.call('DBSIZE')], ['following', 200]);
});

for (const [sizes, lost, heir] of [
  [[1, 1], 1, 0],
  [[1, 1], 0, 1],
  [[1, 1, 1], 2, 1],
]) {
  t.test(`a standby of ${sizes.length} groups halts when it gives up group ${lost}`, async (t) => {
    const sites = new Sites(SEED, [1], sizes);
    const { standby } = sites;
    sites.write(...tagged('key:'));
    sites.follow();
    sites.compared();
    const id = standby.id(lost);
    standby.nodes[lost].crash('kill');
    standby.must(standby.nodes[heir], 'RAFT.SLOTS', 'SEIZE', id, 'ACCEPT-DATA-LOSS');
    standby.pass(15_000);
    t.match(sites.info(heir), { source_state: 'halted', source_problem: 'incomplete' });
    t.same(sites.write(['SET', 'k', 'v'], ['WAIT', 1, 1000]), ['OK', 0]);
    t.match(sites.connect(standby, heir).call('REPLICAOF', 'NO', 'ONE'), /^-ERR .*FORCE/);
    t.equal(sites.follow(heir), 'OK');
    t.same(...sites.compared());
  });
}

for (const [sizes, lost, heir] of [
  [[1, 1], 1, 0],
  [[1, 1], 0, 1],
  [[1, 1, 1], 2, 1],
]) {
  t.test(
    `${sizes.length} groups divide their first copy again without group ${lost}`,
    async (t) => {
      const sites = new Sites(SEED, [1], sizes);
      const { standby } = sites;
      const { host, port } = sites.source.nodes[0].address;
      const id = standby.id(lost);
      sites.write(...tagged('key:'));
      standby.nodes[lost].crash('kill');
      standby.must(standby.nodes[lost === 0 ? 1 : 0], 'REPLICAOF', host, port);
      standby.pass(500);
      standby.must(standby.nodes[heir], 'RAFT.SLOTS', 'SEIZE', id, 'ACCEPT-DATA-LOSS');
      t.same(...sites.compared());
      t.match(sites.info(heir), { source_state: 'following' });
    },
  );
}

for (const fields of [1, 3000]) {
  t.test(`a lagging standby and its copy keep a renewed field among ${fields}`, async (t) => {
    const sites = new Sites(SEED, [1], [1, 1]);
    const third = sites.connect(site(sites.simulation, [1], 200));
    sites.follow();
    sites.source.pass(1000);
    third.call('REPLICAOF', sites.standby.nodes[0].address.host, 6379);
    sites.source.pass(2000);
    delay(sites, sites.source, sites.standby, 3000);
    sites.write(
      ['HSET', '{b}h', ...Array.from({ length: fields }, (_, i) => [i, 'x'.repeat(99)]).flat()],
      ['HSETEX', '{b}h', 'PX', 2500, 'FIELDS', 1, 'f', 'v'],
      ['RENAME', '{b}h', '{a}h'],
      ['SET', '{b}s', 'v', 'PX', 2500],
      ['RENAME', '{b}s', '{a}s'],
    );
    sites.source.pass(1000);
    sites.write(['HPEXPIRE', '{a}h', 600_000, 'FIELDS', 1, 'f'], ['PERSIST', '{a}s']);
    sites.source.pass(20_000);
    for (const copy of [sites.connect(sites.standby), third])
      t.same([copy.call('HGET', '{a}h', 'f'), copy.call('GET', '{a}s')], ['v', 'v']);
  });
}

for (const source of [[1], [1, 1]]) {
  t.test(`a follower that has just started promotes with all writes of ${source}`, async (t) => {
    const sites = new Sites(SEED, source, [3, 1]);
    const { standby } = sites;
    sites.follow();
    sites.source.pass(2000);
    delay(sites, sites.source, standby, 900);
    delay(sites, standby, sites.source, 900);
    const follower = standby.groups[0].nodes.find((node) => !node.leads);
    follower.crash('kill');
    for (let i = 0; i < 62; i++) sites.write(['INCR', 'n']);
    follower.restart();
    let reply = '-';
    for (let tries = 0; tries < 300 && reply.startsWith('-'); tries++) {
      standby.pass(5);
      if (follower.server?.node.replica)
        reply = new PlainClient(sites.simulation, follower).call('REPLICAOF', 'NO', 'ONE');
    }
    t.same([reply, sites.connect(standby).call('GET', 'n')], ['OK', '62']);
  });
}

t.test("a follower passes on its leader's doubt about a promotion", async (t) => {
  const sites = new Sites(SEED, [1], [3]);
  sites.follow();
  sites.source.pass(2000);
  sites.source.nodes[0].crash('kill');
  const follower = sites.standby.nodes.find((node) => !node.leads);
  t.match(
    new PlainClient(sites.simulation, follower).call('REPLICAOF', 'NO', 'ONE'),
    /^OK unverified/,
  );
});

t.test('a source behind a slow link is waited for, and not taken for unreachable', async (t) => {
  const sites = new Sites(SEED, [1], [1]);
  sites.follow();
  sites.source.pass(2000);
  delay(sites, sites.standby, sites.source, 1200);
  t.equal(sites.connect(sites.standby).call('REPLICAOF', 'NO', 'ONE'), 'OK');
});

t.test('groups that have stopped at different batches are not promoted', async (t) => {
  const sites = new Sites(SEED, [1], [1, 1]);
  const { standby } = sites;
  sites.follow();
  sites.source.pass(2000);
  const other = standby.nodes[1];
  const putBack = copyVolume(other.machine.disk);
  sites.write(['MSET', 'a', 1, 'b', 1]);
  sites.compared();
  sites.source.nodes[0].crash('kill');
  standby.pass(1000);
  other.crash('kill');
  putBack();
  other.restart();
  standby.pass(15_000);
  t.match(sites.connect(standby).call('REPLICAOF', 'NO', 'ONE'), /^-ERR .*same point.*FORCE/);
  sites.source.nodes[0].restart();
  standby.pass(5000);
  for (const group of [0, 1])
    t.match(sites.info(group), { source_state: 'halted', source_offset: /^-1$/ });
});

for (const words of [
  ['APPEND', 'a', 'z'],
  ['APPEND', 'b', 'z'],
]) {
  t.test(`a group that is rolled back under the lock of ${words} takes no part`, async (t) => {
    const sites = new Sites(SEED, [1], [1, 1]);
    const { standby } = sites;
    const other = standby.nodes[1];
    const isLocked = () => other.server.node.replica.keyspace.crossGroup.ledger.hasLocks;
    sites.write(['SET', 'a', 'x']);
    sites.follow();
    sites.compared();
    standby.groups[1].until('a moment without locks', () => !isLocked());
    const putBack = copyVolume(other.machine.disk);
    sites.write(['APPEND', 'a', 'y']);
    sites.compared();
    delay(sites, standby.groups[0], standby.groups[1], 50);
    sites.connect(sites.source).send(...words);
    standby.groups[1].until('the first lock of a batch', isLocked);
    standby.pass(20);
    other.crash('kill');
    putBack();
    other.restart();
    standby.pass(10_000);
    t.match(sites.info(), { source_state: 'halted', source_problem: 'different points' });
    t.equal(sites.follow(), 'OK');
    t.same(...sites.compared());
  });
}

t.test('below level 5, a command across groups reads JSON paths as release 0.4 does', async (t) => {
  const sites = new Sites(SEED, [1], [1, 1], ['--raft.max-feature-level', '4']);
  const redis = new FakeSource(sites.simulation, 'redis');
  sites.follow(0, { host: redis.host, port: 6379 });
  redis.write(
    ['JSON.MSET', '{a}j', '$', '{}', '{b}j', '$', '{}'],
    ['JSON.MSET', '{a}j', '$.a,b', '1', '{b}j', '$.c', '2'],
  );
  sites.source.pass(3000);
  t.equal(sites.connect(sites.standby).call('JSON.GET', '{a}j'), '{"a,b":1}');
});
