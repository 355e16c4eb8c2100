/** XREAD waits on the leader alone, without an entry. */
import t from 'tap';
import { cutOff } from '../failover/in-doubt.ts';
import { handOver } from '../scene.ts';
import { group } from '../standalone/plain-client.ts';

const read = (timeout = 0) => ['XREAD', 'BLOCK', timeout, 'STREAMS', 's', '$'];
const entry = (id) => [['s', [[id, ['f', 'v']]]]];
const add = (id) => ['XADD', 's', id, 'f', 'v'];

/** One waiting reader on each node, the leader's first. */
function waiting(seed, timeout = 0) {
  const g = group(seed);
  const writer = g.connect(g.followers[1]);
  writer.call(...add('1-1'));
  const { raft } = g.leader.server.node.replica;
  const before = raft.last;
  const readers = [g.leader, ...g.followers].map((node) => g.connect(node));
  const ids = readers.map((reader) => reader.call('CLIENT', 'ID'));
  for (const reader of readers) reader.send(...read(timeout));
  g.pass(20);
  return { ...g, writer, readers, ids, entries: () => raft.last - before };
}

t.test('readers wait without an entry, and get an element that is deleted at once', async (t) => {
  const { writer, readers, entries, connect, leader } = waiting(1);
  t.match(writer.info('clients'), { blocked_clients: '1', total_blocking_keys: '1' });
  t.match(connect(leader).info('clients'), { blocked_clients: '3', total_blocking_keys: '1' });
  writer.pipeline([['SET', 's', 'x'], ['DEL', 's'], add('2-1'), ['DEL', 's']]);
  t.same(
    readers.map((reader) => reader.next()),
    Array(3).fill(entry('2-1')),
  );
  t.equal(entries(), 4);
  t.match(writer.info('commandstats').cmdstat_xread, /^calls=1,/);
  t.match(connect(leader).info('commandstats').cmdstat_xread, /^calls=3,/);
});

t.test('a wait ends at its timeout, by CLIENT UNBLOCK, or with its client', async (t) => {
  const timed = waiting(2, 300);
  timed.pass(270);
  t.same(
    timed.readers.flatMap(({ heard }) => heard),
    [],
  );
  timed.pass(25);
  t.strictSame(
    timed.readers.flatMap(({ heard }) => heard),
    [null, null, null],
  );
  t.equal(timed.entries(), 0);

  const { readers, ids, leader, followers, connect, pass, entries } = waiting(3);
  t.equal(connect(leader).call('CLIENT', 'UNBLOCK', ids[0], 'ERROR'), 1);
  t.equal(connect(followers[0]).call('CLIENT', 'UNBLOCK', ids[1]), 1);
  t.match(readers[0].next(), /^-UNBLOCKED/);
  t.strictSame(readers[1].next(), null);
  readers[2].close();
  pass(20);
  t.same([leader.server.node.replica.blocked.reads.count, entries()], [0, 0]);
});

t.test('a reader misses nothing that is added while the leader changes', async (t) => {
  const moved = waiting(4);
  handOver(moved.cluster, moved.followers[1]);
  moved.writer.call(...add('2-1'));
  t.same(
    moved.readers.map((reader) => reader.next()),
    Array(3).fill(entry('2-1')),
  );

  const g = waiting(5);
  cutOff(g, g.leader);
  g.cluster.until('another node leads', () => g.followers.some(({ leads }) => leads));
  t.equal(g.writer.call(...add('2-1')), '2-1');
  g.pass(1000);
  g.cluster.simulation.network.healAll();
  t.same(
    g.readers.map((reader) => reader.next()),
    Array(3).fill(entry('2-1')),
  );
});

t.test('a leader that is cut off neither times a reader out nor resolves its $', async (t) => {
  const g = waiting(6, 500);
  cutOff(g, g.leader);
  const late = g.connect(g.leader);
  late.send(...read());
  g.cluster.until('another node leads', () => g.followers.some(({ leads }) => leads));
  g.writer.call(...add('2-1'));
  t.same(g.readers[0].heard, []);
  g.cluster.simulation.network.healAll();
  t.same(g.readers[0].next(), entry('2-1'));
  g.pass(2000);
  g.writer.call(...add('3-1'));
  t.same(late.next(), entry('3-1'));
});

t.test("a follower's reader is not timed out on the strength of its arrival", async (t) => {
  const g = waiting(7, 300);
  const { network } = g.cluster.simulation;
  for (const { machine } of g.followers) network.cut(machine.name, g.leader.machine.name);
  g.pass(500);
  t.same(g.readers[1].heard, []);
  network.healAll();
  t.strictSame(g.readers[1].next(), null);
});
