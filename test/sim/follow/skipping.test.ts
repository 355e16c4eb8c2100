/** With SKIP-UNSUPPORTED, a copy lacks exactly the keys on its list, or it halts. */
import t from 'tap';
import { moduleId } from '../../../src/keyspace/rdb/module.ts';
import { type Command, FAR } from '../../redis-files/fixture.ts';
import { file, length, payload } from '../../redis-files/handmade.ts';
import { SEED } from '../../support/seed.ts';
import { Sites } from '../disaster/sites.ts';
import { pass } from '../scene.ts';
import { FakeSource } from './fake-source.ts';
import { following } from './followed.ts';

const ARRAY = [1, 0, 0, 0, 'x'];
const module = (name) => [length(moduleId(name, 0)), 5, 'data', 0];
const FILE = file(
  'REDIS0017',
  ...[28, 'array', ...ARRAY],
  ...[7, 'vectors', ...module('vectorset')],
  ...[0, 'plain', 'v'],
  ...[254, 1, 33, 'bits', 9, 'blob'],
);
const IN_FILE = ['0 array array', '0 vectors vectorset', '1 bits bitmap'];
const inTransaction = (...commands: Command[]) => [['MULTI'], ...commands, ['EXEC']];
const lines = (rows) => rows.map((row) => row.join(' ')).sort();

function skipping() {
  const made = following(SEED, (source) => Object.assign(source, { file: FILE }));
  const { source, ask, caughtUp } = made;
  const order = () => ask(['REPLICAOF', source.host, '6379', 'SKIP-UNSUPPORTED'])[0];
  order();
  caughtUp();
  const write = (...commands: Command[]) => {
    source.write(...commands);
    caughtUp();
  };
  return { ...made, order, write, listed: () => lines(ask(['RAFT.LOAD', 'SKIPPED'])[0]) };
}

t.test('without the option, the problem names the key and the option', async (t) => {
  const { cluster, source, ask, caughtUp, info } = following(SEED, (one) => {
    one.file = FILE;
  });
  pass(cluster, 3000);
  t.match(info(), /key "array": .* REPLICAOF host port SKIP-UNSUPPORTED leaves it out/);
  t.notMatch(info(), /source_skipped/);
  source.file = file('REDIS0014');
  caughtUp();
  source.write(['ARSET', 'a', '0', 'x'], ['SET', 'after', 'v']);
  pass(cluster, 1000);
  t.match(info(), /source_state:halted.*"ARSET" on "a".*SKIP-UNSUPPORTED/s);
  const { full } = source.syncs;
  ask(['REPLICAOF', source.host, '6379', 'skip-unsupported']);
  caughtUp();
  t.same(ask(['GET', 'after'], ['RAFT.LOAD', 'SKIPPED']), ['v', [[0, 'a', 'array']]]);
  t.equal(source.syncs.full, full, 'it continues where it has halted');
});

t.test('keys and writes are counted and listed, also after a failover', async (t) => {
  const { cluster, source, ask, info, order, write, listed } = skipping();
  t.same(listed(), IN_FILE);
  t.match(order(), 'OK Already');
  write(['TS.ADD', 'series', '1', '1'], ['PEXPIREAT', 'array', FAR], ['INCR', 'n']);
  const leader = cluster.leader();
  leader.crash('kill');
  write(['RENAME', 'series', 'renamed'], ['INCR', 'n']);
  leader.restart();
  t.same(listed(), [...IN_FILE, '0 renamed TSDB-TYPE'].sort());
  t.match(info(), /source_skipped_keys:4\r\nsource_skipped_writes:3\r/);
  t.equal(source.syncs.partial, 1);
  cluster.converge();
  t.match(ask(['REPLICAOF', 'NO', 'ONE']), [
    /^OK incomplete: this cluster lacks 4 .*"array" \(array\)/,
  ]);
  t.same(ask(['MGET', 'plain', 'n'], ['DBSIZE'], ['RAFT.LOAD', 'SKIPPED']), [['v', '2'], 2, []]);
});

t.test('the list follows what the source does to those keys', async (t) => {
  const { ask, write, listed } = skipping();
  write(['COPY', 'array', 'copy', 'DB', '2'], ['MOVE', 'vectors', '1'], ['SWAPDB', '1', '3']);
  t.same(listed(), ['0 array array', '2 copy array', '3 bits bitmap', '3 vectors vectorset']);
  write(['SELECT', '3'], ['SETBIT', 'bits', '1', '1'], ['DEL', 'vectors', 'none'], ['SELECT', '2']);
  write(['FLUSHDB'], ['SELECT', '0'], ['ARDEL', 'array', '0'], ['RPUSH', 'array', 'a list now']);
  t.same(listed(), ['3 bits bitmap']);
  t.same(ask(['LLEN', 'array'], ['SELECT', '3'], ['DBSIZE']), [1, 'OK', 0]);
  write(
    ['RESTORE', 'plain', '0', payload(14, [28, ...ARRAY]), 'REPLACE'],
    ['RESTORE', 'filter', '0', payload(14, [7, ...module('MBbloomCF')])],
    ...inTransaction(['DEL', 'array'], ['ARSET', 'array', '0', 'x'], ['PEXPIREAT', 'filter', FAR]),
  );
  t.same(listed(), ['0 array array', '0 filter MBbloomCF', '0 plain array', '3 bits bitmap']);
  t.same(ask(['DBSIZE']), [0]);
  write(['FLUSHALL']);
  t.same([listed(), ask(['REPLICAOF', 'NO', 'ONE'])], [[], ['OK']]);
});

t.test(
  'a write that proves a listed key to be gone is applied, and so is any deletion',
  async (t) => {
    const { ask, write, listed } = skipping();
    const names = ['a', 'b', 'c', 'd', 'e'];
    write(
      ...names.flatMap((name) => [
        ['ARSET', name, '0', 'x'],
        ['ARDEL', name, '0'],
      ]),
    );
    write(
      ['COPY', 'plain', 'a'],
      ['RENAMENX', 'a', 'b'],
      ['RPUSH', 'list', 'x'],
      ['LMOVE', 'list', 'c', 'LEFT', 'LEFT'],
      ['MSETNX', 'd', '1', 'new', '2'],
      ['SUNIONSTORE', 'none', 'e'],
      ...inTransaction(['DEL', 'plain'], ['ARSET', 'array', '0', 'x']),
    );
    t.same([ask(['KEYS', '*'])[0].sort(), listed()], [['b', 'c', 'd', 'new'], IN_FILE]);
  },
);

const MIXED: [Command[], RegExp][] = [
  [inTransaction(['SET', 'new', 'v'], ['VADD', 'vectors', 'e']), /"vectors" with "new"/],
  [inTransaction(['ARSET', 'a', '0', 'x'], ['APPEND', 'plain', '!']), /"a" with "plain"/],
  [[['RENAME', 'array', 'plain']], /"array" replaces "plain"/],
  [[['COPY', 'array', 'plain', 'REPLACE']], /"array" replaces "plain"/],
  [[['RENAME', 'plain', 'array']], /rename mixes the skipped key "array" with "plain"/],
  [[['MSET', 'new', 'v', 'array', 'v']], /mset mixes/],
  [[['SUNIONSTORE', 'array', 'set']], /sunionstore mixes/],
  [
    [
      ['SELECT', '1'],
      ['BITOP', 'OR', 'out', 'bits'],
      ['SELECT', '0'],
    ],
    /bitop mixes the skipped key "bits"/,
  ],
  [[['SET', 'array', 'v', 'XX']], /set depends on the skipped key "array"/],
];
for (const [commands, problem] of MIXED) {
  t.test(`${commands.join(' ')} halts it, and changes nothing`, async (t) => {
    const { cluster, source, ask, info, order, caughtUp, listed } = skipping();
    source.write(...commands, ['SET', 'after', 'v']);
    pass(cluster, 1000);
    t.match(info(), 'source_state:halted');
    t.match(info(), problem);
    t.same([ask(['KEYS', '*']), listed()], [[['plain']], IN_FILE]);
    source.fileOffset = source.offset;
    source.file = file('REDIS0014', 28, 'other', ...ARRAY, 0, 'plain', 'w');
    order();
    caughtUp();
    t.same([ask(['GET', 'plain']), listed()], [['w'], ['0 other array']]);
  });
}

t.test('an unknown command of no missing type still halts it', async (t) => {
  const { cluster, source, ask, info } = skipping();
  source.write(['LMOVEM', 'a', 'b', 'LEFT', 'RIGHT']);
  pass(cluster, 1000);
  t.match(info(), /source_state:halted.*cannot run "LMOVEM"/s);
  t.match(ask(['REPLICAOF', 'NO', 'ONE', 'FORCE']), [/^OK incomplete: this cluster lacks 3/]);
});

t.test('a REPLICAOF without the option does not continue such a copy', async (t) => {
  const { cluster, source, ask, info, listed } = skipping();
  const other = Object.assign(new FakeSource(cluster.simulation, 'other'), { file: FILE });
  t.equal(other.id, source.id);
  ask(['REPLICAOF', other.host, '6379']);
  pass(cluster, 3000);
  t.match(info(), /source_state:connecting.*source_skipped_keys:3.*does not support an array/s);
  t.same(listed(), IN_FILE);
});

t.test('the option needs feature level 5', async (t) => {
  const { source, ask } = following(SEED, () => {}, ['--raft.max-feature-level', '4']);
  const reply = ask(['REPLICAOF', source.host, '6379', 'SKIP-UNSUPPORTED']);
  t.same(
    [reply, ask(['REPLICAOF', source.host, '6379'])],
    [['ERR'], ['OK Already connected to specified master']],
  );
});

t.test('several groups skip together', async (t) => {
  const sites = new Sites(SEED, [1], [1, 1]);
  const redis = Object.assign(new FakeSource(sites.simulation, 'redis'), { file: FILE });
  const clients = [0, 1].map((group) => sites.connect(sites.standby, group));
  const order = () => clients[0].call('REPLICAOF', redis.host, 6379, 'SKIP-UNSUPPORTED');
  t.equal(order(), 'OK');
  sites.source.pass(3000);
  t.match(order(), 'OK Already');
  redis.write(['ARSET', '{a}1', '0', 'x'], ['MSET', '{a}k', '1', '{b}k', '2']);
  redis.write(['RENAME', '{a}1', '{b}1']);
  sites.source.pass(2000);
  for (const client of clients)
    t.same(lines(client.call('RAFT.LOAD', 'SKIPPED')), [...IN_FILE, '0 {b}1 array'].sort());
  t.same(clients[1].call('MGET', '{a}k', '{b}k'), ['1', '2']);
  redis.write(['RENAME', '{b}1', '{a}k']);
  sites.source.pass(2000);
  t.match(sites.info(0), { source_state: 'halted', source_problem: /"{b}1" replaces "{a}k"/ });
  redis.fileOffset = redis.offset;
  order();
  sites.source.pass(3000);
  t.match(clients[1].call('REPLICAOF', 'NO', 'ONE'), /^OK incomplete: this cluster lacks 3 /);
});
