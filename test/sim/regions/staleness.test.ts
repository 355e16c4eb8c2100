/** `raft.max-staleness`. */
import t from 'tap';
import { Pending, plain } from '../scene.ts';
import { PlainClient } from '../standalone/plain-client.ts';
import { suspend } from '../suspension.ts';
import { READER, Regions } from './regions.ts';

const BOUND = 500;
const BOUNDED = [...READER, '--raft.max-staleness', `${BOUND}`];

function bounded(...options: string[]) {
  const s = new Regions(options);
  const [leader, ...followers] = s.group('abc');
  s.must(leader, 'SET', 'k', 'old');
  const reader = s.join(s.add('d', ...BOUNDED), leader);
  return { s, leader, followers, reader, read: () => s.readOnly(reader, 'GET', 'k') };
}

t.test('a reader answers alone within its bound, and refuses beyond it', async (t) => {
  const { s, reader, read } = bounded();
  s.cutOff(reader);
  t.equal(read(), 'old');
  s.pass(BOUND);
  t.equal(read(), 'MASTERDOWN');
  t.match(reader.server.status.readiness.problem, /raft.max-staleness/);
  s.heal();
  s.pass(2000);
  t.equal(read(), 'old');
});

t.test('a deposed leader cannot keep it fresh, even without quorum reads', async (t) => {
  const { s, leader, reader, read } = bounded('--raft.quorum-reads', 'no');
  s.must(leader, 'CONFIG', 'SET', 'raft.election-timeout', 20_000);
  s.cutOff(leader, reader);
  s.pass(4000);
  t.equal(s.nodes.filter(({ leads }) => leads).length, 2);
  t.equal(read(), 'MASTERDOWN');
});

t.test(
  'cut off within its bound, it is ready, and expires no key that may be renewed',
  async (t) => {
    const { s, leader, reader, read } = bounded();
    s.must(reader, 'CONFIG', 'SET', 'raft.max-staleness', 60_000);
    s.must(leader, 'PEXPIRE', 'k', 3000);
    s.pass(200);
    s.cutOff(reader);
    s.must(leader, 'PEXPIRE', 'k', 60_000);
    s.pass(6000);
    t.equal(read(), 'old');
    t.equal(reader.server.status.readiness.problem, null);
  },
);

for (const groups of [1, 2]) {
  t.test(`a reader's standalone port takes READONLY, with ${groups} groups`, async (t) => {
    const s = new Regions(['--raft.standalone-port', '7379']);
    const nodes = Array.from({ length: groups }, () => s.add('a'));
    await s.admin('create', ...nodes, '--copies', '1');
    const reader = s.join(s.add('d', ...BOUNDED), nodes[0]);
    s.simulation.network.setExtraDelay(nodes[0].machine.name, reader.machine.name, 20);
    const standalone = ({ address }) => ({ address: { ...address, port: 7379 } });
    t.match(s.call(standalone(nodes[0]), 'READONLY'), /cluster support disabled/);
    const client = s.client(standalone(reader));
    const ask = (line: string) => plain(s.groups[0].ask(client, line.split(' ')));
    t.equal(ask('READONLY'), 'OK');
    for (const write of ['SET b 1', 'MSET a 2 b 2', 'SET b 4', 'MSET b 3 a 3']) {
      ask(write);
      t.equal(ask('GET b'), write.at(-1), `it sees its own ${write}`);
    }
    t.same([ask('GET a'), ask('MGET a b'), ask('DBSIZE')], ['3', ['3', '3'], 2]);
    s.pass(BOUND);
    s.cutOff(reader);
    t.same(ask('MGET b {b}c'), ['3', null]);
    s.pass(BOUND);
    t.throws(() => ask('GET b'), /MASTERDOWN/);
  });
}

t.test('a client that caches is told to drop all when the bound has passed', async (t) => {
  const { s, reader } = bounded();
  s.must(reader, 'CONFIG', 'SET', 'raft.max-staleness', 6000);
  const client = new PlainClient(s.simulation, reader, reader.address.port);
  client.pipeline([['HELLO', 3], ['READONLY'], ['CLIENT', 'TRACKING', 'ON']]);
  s.cutOff(reader);
  s.pass(4000);
  t.equal(client.call('GET', 'k'), 'old');
  client.pushes.length = 0;
  s.pass(2000);
  t.same(client.pushes.at(-1), ['invalidate', null]);
});

t.test('the time on a slow link counts', async (t) => {
  const { s, leader, reader, read } = bounded();
  s.simulation.network.setExtraDelay(leader.machine.name, reader.machine.name, BOUND + 100);
  s.pass(3000);
  t.equal(read(), 'MASTERDOWN');
});

t.test('entries that it has not applied count', async (t) => {
  const { s, leader, reader, read } = bounded();
  reader.server.settings.raftLogDisableApply = true;
  s.must(leader, 'SET', 'k', 'new');
  s.pass(BOUND);
  t.equal(read(), 'MASTERDOWN');
});

t.test('the time for which its machine was suspended counts', async (t) => {
  const { s, reader, read } = bounded();
  s.cutOff(reader);
  suspend(s, reader, 2000);
  s.pass(1900);
  t.equal(read(), 'MASTERDOWN');
});

t.test('a voter has a bound only if it is given one', async (t) => {
  const {
    s,
    followers: [follower],
  } = bounded();
  s.cutOff(follower);
  s.pass(6000);
  t.equal(s.readOnly(follower, 'GET', 'k'), 'old');
  t.match(s.call(follower, 'CONFIG', 'SET', 'raft.max-staleness', 10), /at least 250/);
  s.must(follower, 'CONFIG', 'SET', 'raft.max-staleness', BOUND);
  t.equal(s.readOnly(follower, 'GET', 'k'), 'MASTERDOWN');
});

t.test(
  'a slot that a transaction has locked for longer than the bound is not read locally',
  async (t) => {
    const s = new Regions(['--raft.standalone-port', '7379']);
    const nodes = [s.add('a'), s.add('b')];
    await s.admin('create', ...nodes, '--copies', '1');
    const readers = nodes.map((node) => s.join(s.add('d', ...BOUNDED), node));
    const client = s.client({ address: { ...nodes[0].address, port: 7379 } });
    s.groups[0].ask(client, ['MSET', 'b', 'old', 'a', 'old']);
    s.pass(BOUND);
    new Pending(client, 'MSET', 'b', 'new', 'a', 'new');
    const isUndecided = ({ server }) => {
      const { keyspace, clusterId } = server.node.replica;
      return [...keyspace.crossGroup.ledger.locks.values()].some(({ home }) => home !== clusterId);
    };
    s.groups[0].until('a group has prepared', () => nodes.some(isUndecided));
    const i = nodes.findIndex(isUndecided);
    s.cutOff(nodes[i], readers[i]);
    s.pass(BOUND + 50);
    t.equal(s.readOnly(readers[i], 'GET', 'ba'[i]), 'TRYAGAIN');
    const script = ['EVAL_RO', "return redis.call('GET', ARGV[1])", '1', 'cd'[i], 'ba'[i]];
    s.readOnly(readers[i], ...script);
    t.equal(s.readOnly(readers[i], ...script), 'TRYAGAIN', 'nor by a script that declares another');
  },
);
