/** A client of the standalone port notices no change of the placement rules. */
import t from 'tap';
import { sharded } from '../groups/sharded-cluster.ts';
import { last, rule, sent } from './fixture.ts';

function cluster(sizes) {
  const s = sharded(1, sizes, ['--raft.standalone-port', '7000']);
  const clients = s.nodes.map(({ address }) =>
    s.groups[0].client([{ ...address, port: 7000 }], 0, false),
  );
  return { s, clients };
}

for (const action of ['ADD', 'DROP']) {
  t.test(`commands of several keys race with ${action}`, async (t) => {
    const { s, clients } = cluster([3, 3]);
    const operator = s.client(s.leader(0));
    for (let i = 0; i < 20; i++) {
      if (action === 'DROP') rule(s, `ADD PREFIX ${i}:`);
      const change = sent(s, operator, `RAFT.SLOTS RULE ${action} PREFIX ${i}:`);
      s.pass(i);
      const writes = clients.map((client, n) =>
        sent(s, client, `MSET ${i}:{a}${n} 1 ${i}:{b}${n} 2`),
      );
      const replies = writes.map((write) => write());
      change();
      const reads = clients.map((client, n) => last(s, client, `MGET ${i}:{a}${n} ${i}:{b}${n}`));
      t.same([...new Set([...replies, ...reads].map(String))], ['OK', '1,2']);
    }
  });
}

t.test('MOVE and COPY cross the border of a kept database, and SWAPDB does not', async (t) => {
  const {
    s,
    clients: [client],
  } = cluster([1, 1]);
  rule(s, 'ADD DB 2 SLOT 9000');
  t.same(last(s, client, 'SET b 1', 'COPY b c DB 2', 'MOVE b 2', 'SELECT 2', 'MGET b c'), [
    '1',
    '1',
  ]);
  t.match(last(s, client, 'MOVE b 99'), /out of range/);
  t.match(last(s, client, 'SWAPDB 0 2'), /placement rules differ/);
});

t.test('a blocked command whose keys part goes on', async (t) => {
  const { s, clients } = cluster([3, 1]);
  rule(s, 'ADD PREFIX q: SLOT 7');
  const pops = clients.map((client) => sent(s, client, 'BLPOP q:{b} q:{a} 0'));
  s.pass(200);
  t.equal(rule(s, 'DROP PREFIX q:'), 'OK');
  s.must(s.leader(1), 'RPUSH', 'q:{a}', ...pops.map(() => 'job'));
  for (const pop of pops) t.same(pop(), ['q:{a}', 'job']);
});
