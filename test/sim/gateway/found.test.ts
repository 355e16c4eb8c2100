/** What the swarm has found about gateways. */
import t from 'tap';
import { ClusterMap } from '../../../src/features/gateway/cluster-map.ts';
import { copyFolder, saveGroup } from '../swarm/actions/backups.ts';
import { admin } from '../swarm/admin.ts';
import { whatGatewaysLack } from '../swarm/checks/gateways.ts';
import { inTransaction } from '../swarm/clients/commands.ts';
import { sendTo } from '../swarm/clients/direct.ts';
import { Connection } from '../swarm/connection.ts';
import { lostMajority } from '../swarm/faults/lost-majority.ts';
import { gateways } from '../swarm/gateways/features.ts';
import { story } from '../swarm/story.ts';
import { oneGroup, severalGroups } from './gateway.ts';

const hello = async (run, node) =>
  (await sendTo(run, node.address, [['RAFT.GATEWAY', 'HELLO']]))[0];

t.test('no directory of a restored copy leads a gateway from the original cluster to it', (t) =>
  story(t, { groups: [1, 1] }, async (run, [original]) => {
    await run.sleep(1000);
    const map = new ClusterMap();
    map.found(JSON.parse(await hello(run, original)));
    const { machine } = await saveGroup(run, original.group);
    const copy = run.addNode();
    copy.isForeign = true;
    await admin(run, ['restore', '--dir', 'new', '--addr', copy.at, 'backup'], { machine });
    copyFolder(machine, 'new', copy.machine.world.files, '');
    copy.boot();
    const answers = await Promise.all(
      Array.from({ length: 300 }, (_, i) => run.sleep(i).then(() => hello(run, copy))),
    );
    const directories = [...new Set(answers)]
      .filter((text) => text?.[0] === '{')
      .map((text) => JSON.parse(text));
    t.ok(directories.length > 0);
    t.same(
      directories.filter((one) => map.isOfCluster(one)),
      [],
    );
    // A gateway that starts with the copy takes its Raft cluster from the map.
    for (const {
      group,
      cluster,
      map: { groups },
    } of directories)
      t.equal(groups.find(({ id }) => id === group).cluster, cluster);
  }),
);

t.test(
  'no message comes twice when a recovered group stops being sharded, and so gets a new id',
  (t) =>
    story(
      t,
      { groups: [1, 1] },
      async (run) => {
        const { random } = run.simulation;
        run.hasRemovals = true;
        await lostMajority.run(run, random);
        const { leader } = run.fleet.groups.find(({ id, clusterId }) => id !== clusterId);
        const other = run.fleet.groups.find((group) => group !== leader.group);
        await run.sleep(1000);
        await gateways.setUp(run, random);
        const heard = [];
        const greeting = () => [['HELLO', '3'], ...inTransaction([['SUBSCRIBE', 'news']])];
        const push = ({ items }) => items[0] === 'message' && heard.push(items[2]);
        const client = new Connection(run, random, { isStandalone: true, greeting, push });
        await admin(run, ['cluster', 'remove', leader.at, other.id]);
        await client.call('PUBLISH', 'news', 'before');
        t.equal((await run.ask(leader, 'RAFT.SLOTS', 'UNSHARD')).value, 'OK');
        await run.sleep(1000);
        await client.call('PUBLISH', 'news', 'after');
        await run.sleep(1000);
        t.same(heard, ['before', 'after']);
        t.equal(client.number, 1);
        t.equal(whatGatewaysLack(run), null);
      },
      { 'raft.standalone-port': '6400' },
    ),
);

t.test('a subscription in a transaction is confirmed only when the leader has heard of it', (t) => {
  const { simulation, cluster, start, through, atLeader } = oneGroup(2);
  const gateway = start();
  const [subscriber, publisher] = [through(gateway), atLeader()];
  simulation.network.setExtraDelay(gateway.machine.name, cluster.leader().machine.name, 100);
  const replies = subscriber.pipeline([['MULTI'], ['SUBSCRIBE', 'news'], ['EXEC']]);
  t.same(replies, ['OK', 'QUEUED', [['subscribe', 'news', 1]]]);
  t.equal(publisher.call('PUBLISH', 'news', 'x'), 1);
  t.same(subscriber.next(), ['message', 'news', 'x']);
  t.end();
});

t.test('a subscriber stays connected when the cluster stops being sharded', (t) => {
  const { s, start, through, pass } = severalGroups(3, [1]);
  const subscriber = through(start());
  subscriber.call('SUBSCRIBE', 'news');
  t.equal(s.call(s.leader(0), 'RAFT.SLOTS', 'UNSHARD'), 'OK');
  pass(1000);
  t.notOk(subscriber.isClosed);
  t.end();
});

t.test('a subscriber of a gateway whose link was idle gets its messages', (t) => {
  const { start, through, atLeader, pass } = oneGroup(4);
  const [subscribers, publisher] = [Array.from({ length: 8 }, () => through(start())), atLeader()];
  pass(3000);
  // Each meets another moment between the leader's ticks and those of its gateway.
  for (const subscriber of subscribers) {
    subscriber.call('SUBSCRIBE', 'news');
    pass(37);
  }
  pass(500);
  publisher.call('PUBLISH', 'news', 'x');
  pass(500);
  for (const { heard } of subscribers) t.same(heard, [['message', 'news', 'x']]);
  t.end();
});
