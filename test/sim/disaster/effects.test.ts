/** Whatever a source does arrives at a standby that divides the keys in another way. */
import t from 'tap';
import { Prng } from '../../../src/base/prng.ts';
import { randomSequence } from '../../conformance/sequence.ts';
import { everyType, LIBRARY } from '../../redis-files/fixture.ts';
import { SEED } from '../../support/seed.ts';
import { catchUp, contentOf, SimReplica } from '../feed/sim-replica.ts';
import { Sites } from './sites.ts';

const FAMILIES = 'string bitmap geo hash hyperloglog list set sorted-set stream'.split(' ');
const FILL = ['MSET', ...Array.from({ length: 40 }, (_, i) => [`key:${i}`, i]).flat()];

function following(source, standby) {
  const sites = new Sites(SEED, source, standby);
  sites.follow();
  sites.source.pass(2000);
  return sites;
}

for (const source of [[1], [1, 1, 1]]) {
  t.test(`random commands from ${source.length} groups to two`, async (t) => {
    const sites = following(source, [1, 1]);
    for (const [i, family] of FAMILIES.entries()) {
      const commands = randomSequence(new Prng(SEED, i), { families: [family], steps: 120 });
      const client = sites.connect(sites.source);
      for (let at = 0; at < commands.length && t.passing(); at += 40) {
        client.pipeline(commands.slice(at, at + 40));
        t.same(...sites.compared(), family);
      }
      sites.write(['FLUSHALL']);
    }
    t.match(sites.info(), { source_state: 'following', source_sync_full: '1' });
  });
}

t.test('flushes and swaps, of all groups and of one', async (t) => {
  const sites = following([1, 1, 1], [1, 1]);
  const { source } = sites;
  const rounds = [
    () =>
      sites.write(
        ['MULTI'],
        ['MSET', 'a', 1, 'b', 1],
        ['FLUSHDB'],
        ['MSET', 'b', 2, 'c', 2],
        ['EXEC'],
      ),
    () => sites.write(['MULTI'], ['SWAPDB', 0, 1], ['MSET', 'a', 3, 'c', 3], ['EXEC']),
    () => source.must(source.leader(1), 'FLUSHDB'),
    () => source.must(source.leader(2), 'FLUSHALL'),
    () => sites.write(['EVAL', "redis.call('FLUSHALL') redis.call('MSET', 'a', 4, 'b', 4)", 0]),
  ];
  for (const round of rounds) {
    sites.write(FILL);
    round();
    t.same(...sites.compared(), String(round));
  }
  t.equal(sites.info().source_sync_full, '1');
});

t.test(
  'commands across the groups of the standby see expired keys and swaps as the source did',
  async (t) => {
    const sites = following([1], [1, 1]);
    sites.write(['RPUSH', 'a', 1, 2, 3], ['PEXPIRE', 'a', 1000], ['SADD', '{a}s', 1]);
    t.same(...sites.compared());
    sites.standby.nodes[1].crash('kill');
    sites.write(
      ['LMOVE', 'a', 'b', 'LEFT', 'LEFT'],
      ['PERSIST', 'a'],
      ['SWAPDB', 0, 2],
      ['SELECT', 2],
      ['SUNIONSTORE', '{b}s', '{a}s'],
      ['RENAME', 'b', '{b}r'],
      ['COPY', 'a', 'b', 'DB', 3],
      ['DEL', 'a', 'c'],
    );
    sites.source.pass(3000);
    sites.standby.nodes[1].restart();
    t.same(...sites.compared());
    t.equal(sites.info().source_sync_full, '1');
  },
);

t.test('every type, functions and indexes, through moves of slot 0', async (t) => {
  const sites = new Sites(SEED, [1, 1], [1, 1, 1]);
  const { source } = sites;
  const index = (name) => ['FT.CREATE', name, 'PREFIX', 1, 'doc:', 'SCHEMA', 'n', 'NUMERIC'];
  sites.write(...everyType());
  sites.write(['FUNCTION', 'LOAD', 'REPLACE', LIBRARY], index('one'), ['HSET', 'doc:1', 'n', 1]);
  sites.follow();
  t.same(...sites.compared());
  t.equal(source.move(0, 1, '0-8191'), 'OK');
  sites.write(['FUNCTION', 'FLUSH'], ['FT.DROPINDEX', 'one'], index('two'));
  t.equal(source.move(1, 0, '0-12000'), 'OK');
  sites.write(['FT.ALIASADD', 'other', 'two']);
  t.same(...sites.compared());
  t.same(sites.connect(sites.standby, 2).call('FT.SEARCH', 'other', '*', 'NOCONTENT'), [
    1,
    'doc:1',
  ]);
  t.equal(sites.info().source_sync_full, '1');
});

t.test(
  'a slot that is too large for the feed moves without a new copy, while its keys expire',
  async (t) => {
    const sites = following([1, 1], [1]);
    const { source } = sites;
    const replica = new SimReplica(source.groups[1], [source.nodes[1].address]);
    const large = ['{b}1', '{b}2', '{b}3'];
    const counters = Array.from({ length: 300 }, (_, i) => `{b}counter:${i}`);
    sites.write(...large.map((key, i) => ['SETRANGE', key, i === 0 ? 2 ** 25 : 9, 'x']));
    sites.write(...counters.map((key, i) => ['SET', key, 5, 'PX', 2000 + 20 * i]));
    const client = source.client(source.nodes[0]);
    client.send(['RAFT.SLOTS', 'MOVE', source.id(1), '3300'], () => {});
    source.groups[0].until(
      'the release',
      () => source.view(source.nodes[0]).state.departure !== null,
    );
    source.nodes[1].machine.pause(2500);
    source.pass(2500);
    source.settle();
    const counts = sites.write(
      ...counters.map((key) => ['INCR', key]),
      ['DEL', large[0]],
      ...counters.map((key) => ['PERSIST', key]),
    );
    t.ok(counts.includes(6) && counts[0] === 1, 'some keys have expired on the way');
    t.same(...sites.compared());
    t.equal(sites.info().source_sync_full, '1');
    const own = contentOf(catchUp(source.groups[1], replica));
    t.same(contentOf(replica.keyspace), own, 'a replica of the target has started over');
  },
);

t.test("a standby whose other group has no slots takes a new copy's functions", async (t) => {
  const sites = new Sites(SEED, [1], [1, 1]);
  const load = (name) => [
    'FUNCTION',
    'LOAD',
    `#!lua name=${name}\nredis.register_function('${name}', function() end)`,
  ];
  sites.standby.move(1, 0, '8192-16383');
  sites.write(FILL, load('deleted'));
  sites.follow();
  t.same(...sites.compared());
  for (const step of [['BEGIN', 'x', 'REPLACE'], ['ABORT']])
    sites.source.must(sites.source.nodes[0], 'RAFT.LOAD', ...step);
  sites.write(['FUNCTION', 'DELETE', 'deleted'], load('added'));
  sites.source.pass(5000);
  const libraries = sites.connect(sites.standby).call('FUNCTION', 'LIST');
  t.same([libraries.map(([, name]) => name), sites.info().source_sync_full], [['added'], '2']);
});
