/** What clients get from a node or a group in its first milliseconds. */
import t from 'tap';
import { Connection } from './connection.ts';
import { story } from './story.ts';

const PORTS = { 'raft.standalone-port': '6400' };

t.test('a subscriber of a new group hears what is published before it has the users', (t) =>
  story(
    t,
    { groups: [1] },
    async (run, [old]) => {
      const { random } = run.simulation;
      const node = run.addNode();
      node.boot();
      await run.sleep(100);
      await run.ask(node, 'CLUSTER', 'MEET', old.address.host, '6379');
      const { value: name } = await run.ask(old, 'CLUSTER', 'MYID');
      // Its entry with the users takes longer than its link to the other group.
      node.machine.disk.slowSyncs(50);
      await run.ask(node, 'CLUSTER', 'SETSLOT', '0', 'IMPORTING', name);
      const heard = [];
      const push = ({ items: [kind, , text] }) => kind === 'message' && heard.push(text);
      const subscriber = new Connection(run, random, { node, push });
      await subscriber.call('HELLO', '3');
      await subscriber.send([['MULTI'], ['SUBSCRIBE', 'news'], ['EXEC']]);
      const publisher = new Connection(run, random, { node: old });
      const texts = Array.from({ length: 40 }, (_, i) => `${i}`);
      for (const text of texts) {
        await publisher.call('PUBLISH', 'news', text);
        await run.sleep(5);
      }
      await run.sleep(1000);
      t.same(heard, texts);
    },
    PORTS,
  ),
);

t.test('a founder that loses its first entries in a power cut founds its group again', (t) =>
  story(t, { groups: [1] }, async (run, [old]) => {
    const node = run.addNode();
    node.boot();
    await run.sleep(100);
    await run.ask(node, 'CLUSTER', 'MEET', old.address.host, '6379');
    const { value: name } = await run.ask(old, 'CLUSTER', 'MYID');
    node.machine.disk.slowSyncs(50);
    const founding = run.ask(node, 'CLUSTER', 'SETSLOT', '0', 'IMPORTING', name);
    await run.tasks.until(() => node.replica?.isLeader === true, 1000, 1);
    const { self } = node.replica;
    node.crash('power');
    await founding;
    node.restart();
    await run.sleep(2000);
    t.match(node.replica, { self, isLeader: true, raft: { term: 1 } });
  }),
);

for (const words of ['RAFT.LOAD STATUS', 'REPLICAOF 10.0.0.99 6379']) {
  t.test(`${words} waits until a new member knows the feature level`, (t) =>
    story(t, { groups: [1] }, async (run, [leader]) => {
      const node = run.addNode({ 'raft.follower-proxy': 'yes' });
      node.boot();
      await run.sleep(100);
      run.simulation.network.setExtraDelay(leader.name, node.name, 50);
      await run.ask(node, 'RAFT.CLUSTER', 'JOIN', leader.at);
      await run.tasks.until(() => node.replica?.leader === leader.replica.self, 1000, 1);
      t.ok(node.server.node.isLevelBehind);
      t.equal((await run.ask(node, ...words.split(' '))).error, '');
    }),
  );
}
