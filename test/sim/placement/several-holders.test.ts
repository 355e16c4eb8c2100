/** Placement rules that change in several groups at once. Key b is in slot 3300, key a in 15495. */
import t from 'tap';
import { addressOf, sharded } from '../groups/sharded-cluster.ts';
import { admin, grow, last, PROXY, rule, sent } from './fixture.ts';

const versions = (s) => [...new Set(s.nodes.map((node) => s.view(node).rulesVersion))];

t.test('a change is made in all groups, or in none if a key would be hidden', async (t) => {
  const s = sharded(1, [1, 1], PROXY);
  const node = grow(s);
  s.must(node, 'SET', 'a', 1);
  t.match(rule(s, 'ADD PREFIX a SLOT 7'), /such as 'a' in database 0 \(from slot 15495 to 7\)/);
  t.same(versions(s), [0]);
  t.equal(rule(s, 'ADD PREFIX a SLOT 9000'), 'OK');
  t.equal(s.call(node, 'SET', 'a{b}', 2), 'OK');
  t.match(rule(s, 'DROP PREFIX a', 1), /such as 'a{b}'/);
  t.same(versions(s), [1]);
  t.match(await admin(s, `cluster unkeep ${addressOf(node)} --prefix a --gather`), /exit 0/);
  t.same([s.call(node, 'GET', 'a'), s.call(node, 'GET', 'a{b}'), versions(s)], ['1', '2', [2]]);
});

t.test('blocked and watching clients follow a missing key to its new group', async (t) => {
  const s = sharded(2, [3, 3], PROXY);
  const pops = s.nodes.map((node) => sent(s, s.client(node), 'BLPOP b 0'));
  for (let i = 0; i < 50; i++) s.must(s.leader(0), 'INCR', '{b}n');
  const watcher = s.client(s.leader(0));
  last(s, watcher, 'WATCH b');
  t.equal(rule(s, 'ADD PREFIX b SLOT 9000'), 'OK');
  s.must(s.leader(1), 'RPUSH', 'b', ...pops.map(() => 'job'));
  for (const pop of pops) t.same(pop(), ['b', 'job']);
  t.equal(last(s, watcher, 'MULTI', 'SET b 1', 'EXEC'), null);
});

t.test('a write that races with a change is never hidden', async (t) => {
  const s = sharded(3, [3, 3], [...PROXY, '--raft.follower-reads', 'yes']);
  const clients = s.nodes.map((node) => s.client(node));
  const operators = [0, 1].map((i) => s.client(s.leader(i)));
  const outcomes = new Set();
  for (let i = 0; i < 40; i++) {
    const change = sent(s, operators[i % 2], `RAFT.SLOTS RULE ADD PREFIX ${i}: SLOT 9000`);
    s.pass(i / 4);
    const writes = clients.map((client) => sent(s, client, `INCR ${i}:{b}`));
    t.same(writes.map((write) => write()).sort(), [1, 2, 3, 4, 5, 6]);
    outcomes.add(change().slice(0, 4));
    t.equal(last(s, clients[i % 6], `GET ${i}:{b}`), '6');
  }
  t.same([...outcomes].sort(), ['-ERR', 'OK']);
});

t.test('all groups agree after the node that drives a change has died', async (t) => {
  const s = sharded(4, [3, 3], PROXY);
  for (let i = 0; i < 10; i++) {
    const node = s.leader(i % 2);
    sent(s, s.client(node), `RAFT.SLOTS RULE ADD DB ${i}`);
    s.pass(2 * i);
    node.crash('kill');
    node.restart();
    s.pass(15_000);
    t.equal(versions(s).length, 1);
  }
});
