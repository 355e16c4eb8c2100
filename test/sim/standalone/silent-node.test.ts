import t from 'tap';
import { threeGroups } from '../cross-group/three-groups.ts';
import { group as oneGroup, STANDALONE } from './plain-client.ts';

const { s, connect, follower } = threeGroups(1, [3, 3, 1]);

function carriesOnWithout(t, group, silent) {
  const others = s.nodes.filter((node) => node !== silent);
  const clients = others.map((node) => connect(node));
  const ids = clients.map((client) => client.call('CLIENT', 'ID'));
  const neighbour = others.findLastIndex((node) => s.groups[group].nodes.includes(node));
  const listers = clients.slice(0, 2);
  const cache = connect(others[0]);
  for (const lister of listers) lister.send('CLIENT', 'LIST');
  cache.send('CLIENT', 'TRACKING', 'ON', 'REDIRECT', ids[neighbour]);
  for (const list of listers.map((lister) => lister.next())) {
    const missing = ids.filter((id) => !list.includes(`id=${id} `));
    t.same(missing, [], 'CLIENT LIST, which RQ sends when it starts, has the other nodes');
  }
  t.equal(cache.next(), 'OK');
}

for (const [group, whose] of ['its own', 'another'].entries()) {
  t.test(`a node of ${whose} group keeps its links, but is too busy to answer`, async (t) => {
    const { answerers } = follower(group).server.status;
    const answerer = answerers.get('standalone');
    answerers.set('standalone', () => {});
    carriesOnWithout(t, group, follower(group));
    const killed = connect(s.leader(0)).call('CLIENT', 'KILL', 'TYPE', 'pubsub');
    t.match(killed, /^-ERR the command has not reached/, 'a change needs all nodes');
    answerers.set('standalone', answerer);
  });
}

t.test('another group is down', async (t) => {
  const [node] = s.groups[2].nodes;
  const client = connect(s.leader(0));
  const id = connect(s.leader(1)).call('CLIENT', 'ID');
  node.crash('kill');
  t.match(client.call('CLIENT', 'LIST'), `id=${id} `);
  t.match(client.call('CLIENT', 'KILL', 'TYPE', 'pubsub'), /^-ERR the command has not reached/);
  node.restart();
  s.pass(3000);
});

t.test("the leader's machine hangs", async (t) => {
  const leader = s.leader(0);
  leader.machine.pause(60_000);
  carriesOnWithout(t, 0, leader);
});

const SILENCES = {
  'is off': (node) => node.machine.crash({ kind: 'power', peers: 'silence' }),
  hangs: (node) => node.machine.pause(60_000),
};

for (const [what, silence] of Object.entries(SILENCES)) {
  // Without a hold time, a command is refused until the node knows its leader.
  for (const [hold, delay] of [
    ['0', 300],
    ['3000', 0],
  ]) {
    t.test(`a node starts while another ${what}, with raft.election-hold ${hold}`, async (t) => {
      const options = [...STANDALONE, '--raft.election-hold', hold];
      const { leader, followers, connect, pass } = oneGroup(1, options);
      const [node, other] = followers;
      const id = connect(leader).call('CLIENT', 'ID');
      silence(other);
      node.crash('kill');
      node.restart();
      pass(delay);
      t.match(connect(node).call('CLIENT', 'LIST'), `id=${id} `);
    });
  }
}
