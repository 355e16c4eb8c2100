/** Placement rules that name a zone. */
import t from 'tap';
import { prefer, Regions } from './regions.ts';

async function created(zones: string) {
  const s = new Regions();
  const nodes = [...zones].map((zone) => s.add(zone, ...prefer(zone)));
  await s.admin('create', ...nodes, '--copies', '1');
  return { s, nodes };
}

t.test('create forms groups by their preference, each led from its zone', async (t) => {
  const s = new Regions();
  for (const [zone, wanted] of ['aa', 'ab', 'ac', 'bc', 'ba', 'bb', 'cb', 'cc', 'ca'])
    s.add(zone, ...prefer(wanted));
  t.notMatch(await s.admin('create', ...s.nodes), /warning/i);
  t.same(
    s.nodes.flatMap(({ leads }, i) => (leads ? i : [])),
    [0, 5, 7],
  );
});

t.test('keep brings a rule home, and balance and remove keep it there', async (t) => {
  const {
    s,
    nodes: [a, b],
  } = await created('ab');
  const keep = ['keep', a, '--prefix', 'eu:', '--slot', '16383', '--zone'];
  t.match(await s.admin(...keep, 'x'), /no group prefers zone x \(preferred: a, b\)/);
  t.match(await s.admin(...keep, 'a', '--dry-run'), /would move 1 slot/);
  t.match(await s.admin(...keep, 'a'), /rule: prefix 'eu:' .* homed in zone a/);
  s.must(a, 'SET', 'eu:1', 'v');
  t.match(await s.admin('remove', b, a), /which no other group prefers.*exit 1/s);
  const second = s.add('a', ...prefer('a'));
  await s.admin('balance', a, second);
  t.equal(s.call(a, 'GET', 'eu:1'), 'v');
  t.notMatch(await s.admin('balance', a), /moving/);
  await s.admin('remove', b, a);
  t.equal(s.call(second, 'GET', 'eu:1'), 'v');
});

t.test('status reports a rule that is away, until a balance', async (t) => {
  const {
    s,
    nodes: [a, b],
  } = await created('ab');
  const add = (...words) => s.call(a, 'RAFT.SLOTS', 'RULE', 'ADD', ...words);
  add('PREFIX', 'us:', 'SLOT', 0);
  s.must(a, 'SET', 'us:1', 'v');
  t.equal(add('PREFIX', 'us:', 'ZONE', 'b'), 'OK');
  t.match(add('DB', 1, 'SLOT', 0, 'ZONE', 'a'), /slot 0 also has prefix 'us:'/);
  t.same(s.call(b, 'RAFT.SLOTS', 'RULE', 'LIST'), [['prefix', 'us:', 'slot', 0, 'zone', 'b']]);
  t.match(await s.admin('status', a), /serves prefix 'us:', which is homed in zone b/);
  t.notMatch(await s.admin('balance', a), /which is homed/);
  t.equal(s.call(b, 'GET', 'us:1'), 'v');
  t.notMatch(await s.admin('keep', a, '--prefix', 'us:', '--zone', ''), /homed|exit [12]/);
});

t.test('the first balance homes existing keys in a new group', async (t) => {
  const s = new Regions();
  const [a] = s.group('a', ...prefer('a'));
  const b = s.add('b', ...prefer('b'));
  s.must(a, 'MSET', 'b:1', 1, 'c:1', 2);
  await s.admin('balance', a, b, '--keep-prefix', 'b:', '--keep-prefix', 'c:', '--keep-zone', 'b');
  t.same([s.call(b, 'GET', 'b:1'), s.call(b, 'GET', 'c:1')], ['1', '2']);
});

t.test('a zone needs every group at feature level 4', async (t) => {
  const s = new Regions();
  const nodes = [s.add('a', ...prefer('a')), s.add('b', '--raft.max-feature-level', '3')];
  await s.admin('create', ...nodes, '--copies', '1');
  for (const node of nodes)
    t.match(s.call(node, 'RAFT.SLOTS', 'RULE', 'ADD', 'DB', 1, 'ZONE', 'a'), /feature level 4/);
});

t.test('repair replaces the member at home with a server of that zone', async (t) => {
  const s = new Regions(prefer('c'));
  const [a, , c] = s.group('abc');
  c.crash('kill');
  s.pass(2000);
  const spares = [s.add('bb'), s.add('c'), s.add('d')];
  await s.admin('repair', a, ...spares);
  s.pass(9000);
  t.ok(spares[1].leads);
});
