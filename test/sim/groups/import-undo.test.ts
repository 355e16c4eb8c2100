/** An interrupted import leaves either all of the old data or all of the new. */

import t from 'tap';
import { ErrorReply } from '../../../src/resp/reply.ts';
import { Dataset, everyType, put } from '../../redis-files/fixture.ts';
import { SEED } from '../../support/seed.ts';
import { adminOn } from '../data/sim-admin.ts';
import { sharded } from './sharded-cluster.ts';

/** One key of each group. */
const KEYS = ['b', 'a'];
const library = (name) =>
  `#!lua name=${name}\nredis.register_function('f', function() return '${name}' end)`;
const NEW = library('new');
const piece = (key) => `\xf5\x40${String.fromCharCode(NEW.length)}${NEW}\x00\x01${key}\x03new`;

function interrupted(sizes) {
  const s = sharded(SEED, sizes);
  const each = (words) => KEYS.map((key, i) => s.call(s.leader(i), ...words(key)));
  each((key) => ['SET', key, 'old']);
  each((key) => ['SET', `{${key}}brief`, 'x'.repeat(1000), 'PX', 800]);
  each((key) => ['SADD', `{${key}}set`, ...Array.from({ length: 2000 }, (_, i) => `m${i}`)]);
  s.must(s.leader(0), 'FUNCTION', 'LOAD', library('old'));
  for (const id of ['first', 'x']) {
    each(() => ['RAFT.LOAD', 'BEGIN', id, 'REPLACE']);
    each((key) => ['RAFT.LOAD', 'PIECE', id, 0, 10, piece(key)]);
  }
  s.pass(1000);
  const { run, machine } = adminOn(s.groups[0]);
  return {
    s,
    each,
    machine,
    admin: (...args) => run('import', '--to', `${s.leader(0).address.host}:6379`, ...args),
    contents: () =>
      [...each((key) => ['GET', key]), ...each((key) => ['FCALL', 'f', 1, key])].join(),
  };
}

function restartFromSnapshots(s) {
  const nodes = s.groups.flatMap((group) => group.nodes);
  s.pass(300);
  for (const node of nodes) s.must(node, 'RAFT.DEBUG', 'COMPACT');
  for (const node of nodes) node.crash('kill');
  for (const node of nodes) node.restart();
  s.pass(4000);
}

t.test('--abort brings keys and functions back, after snapshots and restarts', async (t) => {
  const { s, each, admin, contents } = interrupted([3, 1]);
  restartFromSnapshots(s);
  t.match(contents(), /LOADING .*--abort.* old data back/);
  t.match(await admin('--abort'), /^0 .*are back/);
  t.equal(contents(), 'old,old,old,old');
  t.same(
    each(() => ['DBSIZE']),
    [2, 2],
    'TTLs have run on',
  );
  restartFromSnapshots(s);
  t.same(
    each((key) => ['SCARD', `{${key}}set`]),
    [2000, 2000],
  );
  t.equal(await admin('--abort'), '0 No import is under way');
});

t.test('--abort completes an import that one group has ended', async (t) => {
  const { s, each, admin, contents } = interrupted([1, 1]);
  restartFromSnapshots(s);
  s.must(s.leader(0), 'RAFT.LOAD', 'END', 'x', 1);
  s.must(s.leader(0), 'RAFT.LOAD', 'BEGIN', 'later', 'REPLACE');
  t.match(await admin('--abort'), /^0 .*now complete/s);
  restartFromSnapshots(s);
  t.equal(contents(), 'new,new,new,new');
  t.same(
    each(() => ['DBSIZE']),
    [1, 1],
  );
});

t.test('an import that ends frees the old data', async (t) => {
  for (const options of [[], ['--no-undo']]) {
    const { s, each, admin, machine } = interrupted([1, 1]);
    put(machine.world.files, 'dump.rdb', new Dataset(everyType(10)).rdb());
    t.match(await admin('--replace', ...options, 'dump.rdb'), /^0 /);
    t.same(
      each((key) => ['EXISTS', key]),
      [0, 0],
    );
    t.equal(s.leader(0).server.node.replica.keyspace.replaced.areKept, false);
  }
});

t.test('a node that cannot list the groups is not taken for the only one', async (t) => {
  const { s, admin, contents } = interrupted([1, 1]);
  const { dispatcher } = s.leader(0).server;
  const dispatch = dispatcher.dispatch.bind(dispatcher);
  dispatcher.dispatch = (session, args) =>
    args.is(0, 'CLUSTER')
      ? session.reply(new ErrorReply('LOADING not yet'))
      : dispatch(session, args);
  t.match(await admin('--abort'), /^1 .*not yet/);
  t.match(contents(), /^-LOADING/);
});
