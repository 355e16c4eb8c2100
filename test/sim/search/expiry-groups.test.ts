/** With several groups, a temporary index expires only if all agree. */
import t from 'tap';
import { isMarkedIdle } from '../../../src/commands/search/expired.ts';
import { pipeline, threeGroups } from '../cross-group/three-groups.ts';
import { pass } from '../scene.ts';

const words = (line) => line.split(' ');
const say = (client, ...lines) => pipeline(client, lines.map(words)).at(-1);
const MAIN_PORT = 6379;
/** A temporary index with one document in each group. */
const setUp = (name) => [
  ...[...'bca'].map((tag) => `HSET ${name}:{${tag}} t x`),
  `FT.CREATE ${name} PREFIX 1 ${name}: TEMPORARY 2 SCHEMA t TAG`,
];

function groups(seed, sizes = [1, 1, 1]) {
  const { s, connect } = threeGroups(seed, sizes);
  const inGroup = (i, ...lines) => say(connect(s.leader(i), MAIN_PORT), ...lines);
  const inEach = (line) => [0, 1, 2].map((i) => inGroup(i, line));
  const wait = (milliseconds) => pass(s.groups[0], milliseconds);
  return { s, connect, inGroup, inEach, wait };
}

/** Group 1 agrees to the expiry, and a pause of group 2 puts it off. */
function halfAgreed(seed, sizes = undefined) {
  const scene = groups(seed, sizes);
  say(scene.connect(), ...setUp('i'));
  scene.inGroup(2, 'CLIENT PAUSE 60000 WRITE');
  scene.wait(3000);
  return scene;
}

t.test('a pause of any group puts the expiry off', async (t) => {
  const { inGroup, inEach, wait } = halfAgreed(1);
  t.same(inEach('FT._LIST'), [['i'], ['i'], ['i']]);
  inGroup(2, 'CLIENT UNPAUSE');
  wait(2000);
  t.same(inEach('FT._LIST'), [[], [], []]);
  t.same(inEach('DBSIZE'), [0, 0, 0]);
});

t.test('a group that has agreed deletes nothing when the index is dropped', async (t) => {
  for (const [line, sizes] of [
    ['FLUSHDB', [0, 1, 1]],
    ['FT.DROPINDEX i _FORCEKEEPDOCS', [1, 1, 1]],
  ]) {
    const { inGroup, inEach, wait } = halfAgreed(2);
    inGroup(0, line);
    inGroup(2, 'CLIENT UNPAUSE');
    wait(5000);
    t.same(inEach('FT._LIST'), [[], [], []]);
    t.same(inEach('DBSIZE'), sizes, line);
  }
});

t.test(
  'a group that has agreed takes that back for a command, also after a failover',
  async (t) => {
    const { s, inGroup, inEach, wait } = halfAgreed(3, [1, 3, 1]);
    const old = s.leader(1);
    t.match(inGroup(1, 'FT.EXPLAIN i *'), /WILDCARD/);
    wait(3500);
    old.crash('kill');
    old.restart();
    s.groups[1].until('a new leader', () => s.groups[1].leader()?.server.node.replica.servesReads);
    inGroup(2, 'CLIENT UNPAUSE');
    t.equal(inGroup(1, 'FT.ALIASADD other i'), 'OK');
    wait(1500);
    t.same(inEach('DBSIZE'), [1, 1, 1]);
    wait(5000);
    t.same(inEach('DBSIZE'), [0, 0, 0]);
  },
);

t.test('a script there is refused once', async (t) => {
  const { s, connect, wait } = halfAgreed(4);
  const client = connect(s.leader(1), MAIN_PORT);
  const alter = () =>
    client.call(
      'EVAL',
      'return redis.call(unpack(ARGV))',
      0,
      ...words('FT.ALTER i SCHEMA ADD u TAG'),
    );
  t.match(JSON.stringify(alter()), /TRYAGAIN the index has been unused/);
  wait(300);
  t.equal(alter(), 'OK');
});

t.test('a change at the last moment renews the index everywhere, or finds none', async (t) => {
  const { s, connect, inEach, wait } = groups(5);
  const client = connect(s.leader(2));
  const { keyspace } = s.leader(2).server.node.replica;
  const outcomes = new Set();
  for (const line of ['FT.ALTER i SCHEMA ADD u TAG', 'FT.ALIASADD other i', 'FT.EXPLAIN i *'])
    for (const delay of [0, 50, 120]) {
      say(client, 'FLUSHALL', ...setUp('i'));
      s.groups[2].until('the group has agreed', () => isMarkedIdle(keyspace, 'i'));
      wait(delay);
      const isRenewed = !/no such index|unknown index/i.test(JSON.stringify(say(client, line)));
      outcomes.add(isRenewed);
      wait(1000);
      t.same(
        inEach('FT._LIST'),
        Array(3).fill(isRenewed ? ['i'] : []),
        `${line} after ${delay} ms`,
      );
      t.same(inEach('DBSIZE'), Array(3).fill(isRenewed ? 1 : 0));
    }
  t.equal(outcomes.size, 2, 'some came in time, and some too late');
});
