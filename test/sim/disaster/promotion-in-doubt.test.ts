/** A promotion that may lack writes of the source gets no plain OK, and no refusal if it has run. */
import t from 'tap';
import { SEED } from '../../support/seed.ts';
import { Sites } from './sites.ts';

function withoutSource(sizes) {
  const sites = new Sites(SEED, [1], sizes);
  sites.follow();
  sites.source.pass(2000);
  sites.source.nodes[0].crash('kill');
  sites.standby.pass(100);
  return sites;
}

t.test('a leader that stops while its entry waits for the disk answers TIMEOUT', async (t) => {
  const sites = withoutSource([1]);
  const [node] = sites.standby.nodes;
  const [operator, other] = [sites.connect(sites.standby), sites.connect(sites.standby)];
  node.machine.disk.slowSyncs(9000);
  operator.send('REPLICAOF', 'NO', 'ONE');
  sites.standby.pass(3000);
  other.send('SHUTDOWN');
  t.match(operator.next(), /^-TIMEOUT /);
});

t.test("a group that loses the head's answer does not ask again", async (t) => {
  const sites = withoutSource([1, 1]);
  const [head, asked] = sites.standby.nodes;
  const { network } = sites.simulation;
  const operator = sites.connect(sites.standby, 1);
  network.setExtraDelay(head.machine.name, asked.machine.name, 50);
  operator.send('REPLICAOF', 'NO', 'ONE');
  sites.simulation.run(() => !head.server.node.replica.keyspace.isFollowing);
  network.breakConnections(head.machine.name, asked.machine.name);
  t.match(operator.next(), /^-TIMEOUT /);
  sites.standby.pass(3000);
  t.same(operator.call('MSET', '{a}', '1', '{b}', '1'), 'OK', 'the promotion has taken effect');
});

for (const [role, port] of [
  ['follower', 6400],
  ['leader', 6379],
]) {
  t.test(`the offset of a ${role} that is cut off from its cluster proves nothing`, async (t) => {
    const sites = new Sites(SEED, [3], [1]);
    const { source, simulation } = sites;
    const linked = source.nodes.find((node) => node.leads === (role === 'leader'));
    const others = source.nodes.filter((node) => node !== linked);
    sites.follow(0, { ...linked.address, port });
    source.pass(2000);
    const names = (nodes) => nodes.map(({ machine }) => machine.name);
    simulation.network.partition([names([linked, ...sites.standby.nodes]), names(others)]);
    const reply = sites.connect(sites.standby).call('REPLICAOF', 'NO', 'ONE');
    t.match(reply, /^(OK unverified|-ERR .*FORCE)/);
  });
}

for (const sizes of [[3], [3, 1]]) {
  for (const fault of ['cut off', 'killed']) {
    t.test(`a promotion asks the others of ${sizes} nodes if its own is ${fault}`, async (t) => {
      const sites = new Sites(SEED, sizes, [1]);
      const { source, simulation } = sites;
      const linked = source.groups[0].nodes.find((node) => !node.leads);
      sites.follow(0, { ...linked.address, port: 6400 });
      source.pass(2000);
      const others = source.nodes.filter((node) => node !== linked);
      const names = (nodes) => nodes.map(({ machine }) => machine.name);
      if (fault === 'killed') linked.crash('kill');
      else simulation.network.partition([names([linked]), names(others)]);
      t.same(sites.write(['SET', 'b', 'v']), ['OK']);
      const operator = sites.connect(sites.standby);
      let reply = operator.call('REPLICAOF', 'NO', 'ONE');
      for (let tries = 0; tries < 5 && reply.startsWith('-ERR'); tries++)
        reply = operator.call('REPLICAOF', 'NO', 'ONE');
      t.same([reply, operator.call('GET', 'b')], ['OK', 'v']);
    });
  }
}

t.test('a promotion waits for writes that a follower of the source has yet to get', async (t) => {
  const sites = new Sites(SEED, [3], [1]);
  const { source, simulation } = sites;
  const leader = source.nodes.find((node) => node.leads);
  const linked = source.nodes.findLast((node) => !node.leads);
  sites.follow(0, { ...linked.address, port: 6400 });
  source.pass(2000);
  const writer = sites.connect(source);
  simulation.network.setExtraDelay(leader.machine.name, linked.machine.name, 400);
  writer.call('SET', 'k', 'v');
  const operator = sites.connect(sites.standby);
  t.same([operator.call('REPLICAOF', 'NO', 'ONE'), operator.call('GET', 'k')], ['OK', 'v']);
});

for (const [told, ...words] of [[0], [0, 'FORCE'], [1]]) {
  t.test(
    `a group without slots promotes the one that has them all: ${[told, ...words]}`,
    async (t) => {
      const sites = new Sites(SEED, [1], [1, 1]);
      const { standby } = sites;
      t.equal(standby.move(1, 0, '8192-16383'), 'OK');
      sites.follow(told);
      sites.write(['SET', 'a', 1]);
      sites.compared();
      const operator = sites.connect(standby, 1);
      t.equal(operator.call('REPLICAOF', 'NO', 'ONE', ...words), 'OK');
      t.equal(operator.call('INCR', 'a'), 2);
    },
  );
}
