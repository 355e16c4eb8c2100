/** Faults that the search has found and that involve balsa-admin, each as a fixed story. */
import t from 'tap';
import { groupView } from '../../../src/status/health.ts';
import { Dataset, put } from '../../redis-files/fixture.ts';
import { copyFolder, restoreGroup, saveGroup } from './actions/backups.ts';
import { admin } from './admin.ts';
import { GAP } from './keys.ts';
import { insist } from './shapes.ts';
import { story } from './story.ts';

function consoleProblems(...nodes) {
  const reports = nodes.map(({ server }) => server.status.read());
  return groupView({ reports, hasAskedAll: true }).problems;
}

t.test('import --abort reaches a group without slots', (t) =>
  story(t, { groups: [1, 1] }, async (run, [a, b]) => {
    t.equal((await run.ask(b, 'RAFT.SLOTS', 'MOVE', a.group.id, '8192-16383')).value, 'OK');
    await run.sleep(1000);
    t.equal((await run.ask(b, 'RAFT.LOAD', 'BEGIN', 'x', 'REPLACE')).error, '');
    t.has(await admin(run, ['cluster', 'status', a.at]), { status: 1 });
    t.match(await admin(run, ['import', '--to', a.at, '--abort']), { status: 0, text: /aborted/ });
    t.has(await admin(run, ['cluster', 'status', a.at]), { status: 0 });
  }),
);

t.test("a restored copy at a member's address does not answer for the original", (t) =>
  story(t, { groups: [1, 3] }, async (run, [a, b]) => {
    const { group } = b;
    const { leader } = group;
    await run.ask(a, 'CONFIG', 'SET', 'raft.follower-proxy', 'yes');
    await run.ask(leader, 'SET', 'a', 'old');
    const { machine } = await saveGroup(run, group);
    await run.ask(leader, 'SET', 'a', 'new');
    await admin(run, ['restore', '--dir', 'new', '--addr', leader.at, 'backup'], { machine });
    leader.crash('kill');
    leader.machine.disk.erase();
    leader.isForeign = true;
    leader.machine.restart();
    copyFolder(machine, 'new', leader.machine.world.files, '');
    leader.boot();
    for (const node of group.nodes) if (node !== leader) node.machine.pause(500);
    await run.sleep(300);
    t.equal((await run.ask(leader, 'GET', 'a')).value, 'old');
    t.equal((await run.ask(a, 'GET', 'a')).value, 'new');
  }),
);

t.test('a restored group serves the clients of its followers before it is linked', (t) =>
  story(t, { groups: [1, 1] }, async (run, [a, b]) => {
    await run.ask(b, 'SET', 'a', '1');
    const saved = await saveGroup(run, b.group);
    for (const node of [a, b]) {
      node.isRetired = true;
      node.crash('kill');
    }
    run.fleet.poll();
    await restoreGroup(run, saved);
    const restored = run.fleet.nodes.find((node) => node.leads);
    const follower = run.addNode({ 'raft.follower-proxy': 'yes' });
    follower.boot();
    await run.sleep(200);
    t.equal((await run.ask(follower, 'RAFT.CLUSTER', 'JOIN', restored.at)).value, 'OK');
    await run.sleep(1000);
    t.has(await run.ask(follower, 'INCR', 'a'), { error: '', value: 2 });
    t.has(await run.ask(follower, 'GET', 'a'), { error: '', value: '2' });
    const link = await run.ask(
      restored,
      'RAFT.SLOTS',
      'PROXY',
      saved.state.self,
      '4000000000',
      '1',
    );
    t.match(link.error, /^WRONGGROUP /, 'but not those of the original cluster');
  }),
);

t.test("a restored copy drops the original's links when its last 0.2 member is upgraded", (t) =>
  story(t, { groups: [1, 1] }, async (run, [a, b]) => {
    await run.ask(a, 'CONFIG', 'SET', 'raft.follower-proxy', 'yes');
    await run.ask(b, 'SET', 'a', 'old');
    const { machine } = await saveGroup(run, b.group);
    await admin(run, ['restore', '--dir', 'new', '--addr', b.at, 'backup'], { machine });
    b.crash('kill');
    b.machine.disk.erase();
    b.machine.restart();
    copyFolder(machine, 'new', b.machine.world.files, '');
    const follower = run.addNode();
    for (const node of [b, follower]) {
      node.isForeign = true;
      node.boot();
    }
    await run.sleep(300);
    await run.ask(follower, 'RAFT.CLUSTER', 'JOIN', b.at);
    await run.sleep(1000);
    const link = b.replica.peers.link(follower.replica.self);
    link.level = 2;
    t.equal((await run.ask(a, 'GET', 'a')).value, 'old');
    link.level = 3;
    await run.sleep(300);
    t.match((await run.ask(a, 'GET', 'a')).error, /WRONGGROUP/);
  }),
);

t.test('status reports a follower that has lost its link to the witness', (t) =>
  story(t, { groups: [2], witness: true }, async (run, [leader, follower, witness]) => {
    await run.sleep(1000);
    t.has(await admin(run, ['cluster', 'status', leader.at]), { status: 0 });
    t.same(consoleProblems(leader, follower), []);
    run.simulation.network.breakConnections(witness.name, follower.name);
    run.simulation.network.cut(witness.name, follower.name);
    await run.sleep(3000);
    t.match(await admin(run, ['cluster', 'status', leader.at]), {
      status: 1,
      text: `${follower.at} cannot reach the witness at ${witness.at}: check the network`,
    });
    t.match(consoleProblems(leader, follower), [{ text: 'cannot reach the witness' }]);
  }),
);

t.test('status reports a follower that runs, and that its leader does not hear', (t) =>
  story(t, { groups: [3] }, async (run, [leader, follower]) => {
    run.simulation.network.cut(follower.name, leader.name);
    await run.sleep(3000);
    t.match(await admin(run, ['cluster', 'status', leader.at]), {
      status: 1,
      text: `${follower.at} runs, but does not answer its leader`,
    });
    t.match(consoleProblems(...run.fleet.nodes), [{ text: 'does not answer its leader' }]);
  }),
);

t.test('status gets through a pause of all commands, and names it', (t) =>
  story(t, { groups: [1] }, async (run, [node]) => {
    await insist(run, node, 'CLIENT', 'PAUSE', '60000', 'ALL');
    const ran = await admin(run, ['cluster', 'status', node.at]);
    t.match(ran, { status: 1, text: 'holds all commands for another 60 s' });
  }),
);

t.test('status answers for a new group once it has met the cluster', (t) =>
  story(t, { groups: [1, 1] }, async (run, [a]) => {
    const node = run.addNode({ 'raft.slot-config': '' });
    node.boot();
    await insist(run, node, 'RAFT.CLUSTER', 'INIT');
    const whileDown = async () => {
      node.crash('kill');
      await run.sleep(3000);
      const { status } = await admin(run, ['cluster', 'status', a.at]);
      const isAiling = run.observer.ailments.has(`group ${node.group.name} has no leader`);
      node.restart();
      await run.sleep(1000);
      return { status, isAiling };
    };
    t.same(await whileDown(), { status: 0, isAiling: false });
    await insist(run, node, 'CLUSTER', 'MEET', a.address.host, '6379');
    await run.sleep(1000);
    t.same(await whileDown(), { status: 1, isAiling: true });
  }),
);

t.test('following is noticed even if it ends before the next poll', (t) =>
  story(t, { groups: [1] }, async (run, [node]) => {
    run.observer.look();
    const start = run.now;
    t.notOk(run.conditions.held(['following'], start));
    t.equal((await run.ask(node, 'REPLICAOF', '10.0.0.99', '6379')).value, 'OK');
    t.equal((await run.ask(node, 'REPLICAOF', 'NO', 'ONE', 'FORCE')).value, 'OK');
    t.ok(run.conditions.held(['following'], start));
    await run.sleep(1000);
    t.notOk(run.conditions.held(['following'], run.now));
  }),
);

/** An unrelated cluster begins at the node's address. */
async function becomeStranger(run, node) {
  node.crash('kill');
  node.machine.disk.erase();
  node.isForeign = true;
  node.restart();
  await insist(run, node, 'RAFT.CLUSTER', 'INIT');
}

t.test('backup --all stays with its cluster when its first address is taken over', (t) =>
  story(t, { groups: [3, 1], gap: true }, async (run, [first, , , other]) => {
    // It waits until all slots are served.
    const running = admin(run, ['backup', '--all', '--from', first.at, 'backup']);
    await run.sleep(200);
    await becomeStranger(run, first);
    await run.sleep(3000);
    await insist(run, other, 'CLUSTER', 'ADDSLOTSRANGE', `${GAP.first}`, `${GAP.last}`);
    t.match(await running, { status: 0, text: /2 groups, all slots/ });
  }),
);

t.test("backup --all does not take a stranger at a member's address for the leader", (t) =>
  story(t, { groups: [3] }, async (run, [first, second]) => {
    await run.ask(first, 'SET', 'a', '1');
    await becomeStranger(run, first);
    await run.sleep(3000);
    for (let i = 0; i < 5; i++) {
      const ran = await admin(run, ['backup', '--all', '--from', second.at, 'backup']);
      t.match(ran, { status: 0, text: /entry \d+, 1 key,/ });
    }
  }),
);

t.test('import does not go on with a stranger at the address that it was given', (t) =>
  story(t, { groups: [3] }, async (run, [first, second, third]) => {
    const machine = run.newMachine('admin');
    put(machine.world.files, 'dump.rdb', new Dataset([['SET', 'a', 'imported']]).rdb());
    await run.ask(first, 'SET', 'a', 'old');
    // Without a majority, the tool connects again and again.
    for (const node of [second, third]) node.crash('kill');
    const args = ['import', '--to', first.at, '--replace', 'dump.rdb'];
    const running = admin(run, args, { machine, killAfter: 70_000 });
    await run.sleep(100);
    await becomeStranger(run, first);
    await run.ask(first, 'SET', 'a', 'its own');
    await run.sleep(3000);
    for (const node of [second, third]) node.restart();
    t.match(await running, { status: 1, text: /no longer leads to group|is not the node that/ });
    t.equal((await run.ask(first, 'GET', 'a')).value, 'its own');
    t.equal((await run.ask(second.group.leader, 'GET', 'a')).value, 'old');
  }),
);

t.test('cluster remove warns of a member that is down', (t) =>
  story(t, { groups: [1, 3] }, async (run, [a, b, , absent]) => {
    absent.crash('kill');
    run.hasRemovals = true;
    const { status, text } = await admin(run, ['cluster', 'remove', a.at, b.at]);
    t.equal(status, 0);
    t.same(text.match(/WARNING: the member at \S+/g), [`WARNING: the member at ${absent.at}`]);
  }),
);

t.test('balance waits for the witness that a wiped member has hosted', (t) =>
  story(t, { groups: [2, 2] }, async (run, nodes) => {
    await run.sleep(3000);
    const host = nodes.find(({ members }) => members.length === 2);
    host.crash('kill');
    host.machine.disk.erase();
    host.restart();
    await run.sleep(100);
    const ran = await admin(run, ['cluster', 'balance', ...nodes.map(({ at }) => at)]);
    t.match(ran, { status: 0, text: /no problems/ });
  }),
);

t.test('import names a missing permission', (t) =>
  story(t, { groups: [1] }, async (run, [node]) => {
    const machine = run.newMachine('admin');
    put(machine.world.files, 'dump.rdb', new Dataset([['SET', 'a', '1']]).rdb());
    await run.ask(node, 'ACL', 'SETUSER', 'default', '-cluster|myid');
    const ran = await admin(run, ['import', '--to', node.at, 'dump.rdb'], { machine });
    t.match(ran, { status: 1, text: /NOPERM .*cluster\|myid/ });
  }),
);

t.test(
  'status names a witness that has lost power, although a follower still has a link to it',
  (t) =>
    story(t, { groups: [2], witness: true }, async (run, [a, , witness]) => {
      await run.sleep(1000);
      witness.crash('power');
      witness.machine.disk.erase();
      witness.restart();
      await run.sleep(2100);
      t.match(await admin(run, ['cluster', 'status', a.at]), {
        status: 1,
        text: /PROBLEM.*Witness .* is down/,
      });
    }),
);

for (const [code, spoil] of [
  ['disk-full', (disk) => disk.limitSpace(disk.names.used())],
  ['disk-hangs', (disk) => disk.slowSyncs(8000)],
]) {
  t.test(`status names a witness that cannot store entries: ${code}`, (t) =>
    story(t, { groups: [2], witness: true }, async (run, [a, , witness]) => {
      const { disk } = witness.machine;
      const view = () => groupView({ reports: [a.server.status.read()], hasAskedAll: false });
      const end = run.conditions.begin('full-disk');
      spoil(disk);
      await run.ask(a, 'SET', 'large', 'x'.repeat(600_000));
      await run.sleep(5000);
      t.match(await admin(run, ['cluster', 'status', a.at]), {
        status: 1,
        text: new RegExp(`PROBLEM.*witness ${witness.at} has a`),
      });
      t.match(view(), { failuresTolerated: 0, problems: [{ code }] });
      disk.limitSpace(null);
      disk.slowSyncs(0);
      await run.sleep(5000);
      end();
      t.same(view().problems, []);
      t.equal(view().failuresTolerated, 1);
    }),
  );
}

for (const action of ['balance', 'repair']) {
  t.test(`cluster ${action} waits for the news of a group that has just been founded`, (t) =>
    story(t, { groups: [1, 1] }, async (run, [a]) => {
      const added = run.addNode({ 'cluster-enabled': 'yes' });
      added.boot();
      await run.sleep(200);
      await insist(run, added, 'CLUSTER', 'MEET', a.address.host, `${a.address.port}`);
      await run.sleep(1000);
      const name = (await run.ask(a, 'CLUSTER', 'MYID')).value;
      a.machine.disk.slowSyncs(400);
      await insist(run, added, 'CLUSTER', 'SETSLOT', '0', 'IMPORTING', name);
      const { status, text } = await admin(run, ['cluster', action, a.at, added.at, '--dry-run']);
      t.equal(status, 0, text);
    }),
  );
}

t.test('cluster remove keeps a group until a lagging node has heard that it is empty', (t) =>
  story(t, { groups: [3, 1] }, async (run, [a, , , leaving]) => {
    const { id } = leaving.group;
    const { network } = run.simulation;
    const lagging = a.group.nodes.find(({ leads }) => !leads);
    for (const { name } of run.fleet.nodes.filter((node) => node !== lagging))
      network.setLatency(name, lagging.name, { ...network.options.latency, minimum: 200 });
    const removing = admin(run, ['cluster', 'remove', a.at, id]);
    await run.tasks.until(() => !leaving.isVoter, 20_000, 1);
    t.ok(lagging.replica.keyspace.slots.servesAll);
    t.has(await removing, { status: 0 });
  }),
);

t.test('an export of several groups is partial if one of its nodes no longer leads', (t) =>
  story(t, { groups: [1, 3] }, async (run, [a, ...others]) => {
    const statuses = new Set();
    for (let delay = 0; delay < 40; delay += 4) {
      const exported = admin(run, ['export', '--from', a.at, '--force', 'dump.rdb']);
      await run.sleep(delay);
      const leader = others.find(({ replica }) => replica.isLeader);
      await run.ask(leader, 'RAFT.TRANSFER_LEADER');
      const { status, text } = await exported;
      if (/not lead|no longer leads/.test(text)) statuses.add(status);
      await run.sleep(1000);
    }
    t.same([...statuses], [3]);
  }),
);
