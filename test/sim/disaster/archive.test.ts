/** Archives of a whole cluster and of single groups, and what `import` makes of them. */
import t from 'tap';
import { ORIGIN } from '../../../src/admin/migrate/archive/origin.ts';
import { ErrorReply } from '../../../src/resp/reply.ts';
import { copyVolume } from '../disks/repair/harm.ts';
import { contentOf } from '../feed/sim-replica.ts';
import { addressOf } from '../groups/sharded-cluster.ts';
import { start } from './archiving.ts';
import { ACCOUNTS, contentOfAll, sumOf } from './sites.ts';

t.test('an archive follows its source to a new group, and outlasts the first', async (t) => {
  const { sites, source, machine, pass, archive } = start([1]);
  const tool = await archive('all', source.nodes[0]);
  sites.addGroup(1);
  sites.startBank();
  t.equal(source.move(0, 1, '0-8000'), 'OK');
  await pass(3000);
  t.equal(source.move(0, 1, '8001-16383'), 'OK');
  sites.isBanking = false;
  await pass(2500);
  tool.kill();
  source.nodes[0].crash('kill');
  source.must(source.nodes[1], 'INCR', 'a');
  tool.start(source.nodes[0].address);
  await pass(3000);
  t.same(contentOf(tool.restored()), contentOfAll(source));
  t.equal(tool.bases.length, 1);
  for (let until = tool.bases[0].time; until < machine.world.clock.wall() / 1000; until++) {
    const accounts = tool.restored(until).database(0);
    t.equal(sumOf(ACCOUNTS.map((key) => accounts.peek(key))), 0);
  }
});

for (const error of [-10_000, 10_000])
  t.test(`an archive has the right times if its node's clock is off by ${error} ms`, async (t) => {
    const { sites, source, machine, pass, archive } = start([3, 1]);
    const follower = source.groups[0].nodes.find((node) => node !== source.leader(0));
    follower.machine.stepWallClock(error);
    await pass(3000);
    const tool = await archive('all', follower);
    const written = new Map();
    for (let i = 0; i < 4; i++) {
      sites.write(['MSET', 'a', i, 'b', i]);
      await pass(1500);
      written.set(Math.floor(machine.world.clock.wall() / 1000), i);
      await pass(2500);
    }
    const { cutAgeSeconds } = follower.server.status.read().feed.replicas[0];
    t.ok(cutAgeSeconds > 0 && cutAgeSeconds < 2, `the last cut is ${cutAgeSeconds} s old`);
    for (const [until, i] of written)
      t.equal(Number(tool.restored(until).database(0).peek('a')), i);
  });

t.test('an archive ends only if most nodes refuse its login', async (t) => {
  const { source, pass, archive } = start([3]);
  const [given] = source.nodes;
  const tool = await archive('all', given);
  const lockOut = async (nodes) => {
    tool.kill();
    for (const node of nodes) source.must(node, 'CONFIG', 'SET', 'requirepass', 'other');
    tool.start(given.address);
    await pass(3000);
  };
  await lockOut([given]);
  t.match(tool.lines.slice(-2), [/WARNING: .*NOAUTH/, /^Following/]);
  t.equal(tool.failure, null);
  await lockOut(source.nodes.slice(1));
  t.match(tool.failure?.message, /NOAUTH/);
});

t.test('a restore to a time at which its source, a standby, lagged gets a warning', async (t) => {
  const { sites, source, machine, pass, archive, restore } = start([1]);
  const [node] = sites.standby.nodes;
  const seconds = () => `${Math.floor(machine.world.clock.wall() / 1000)}`;
  sites.follow();
  await pass(2000);
  const tool = await archive('copy', node);
  await pass(2000);
  const early = seconds();
  await pass(2000);
  node.machine.pause(8000);
  await pass(2000);
  sites.write(['SET', 'd', 4]);
  await pass(2000);
  const late = seconds();
  await pass(8000);
  tool.kill();
  source.must(node, 'REPLICAOF', 'NO', 'ONE');
  t.match(await restore('copy', '--until', early), /^0 copy: 3 keys loaded/);
  t.match(await restore('copy', '--until', late), /^0 .*WARNING.*standby, which lagged.*3 keys/s);
});

t.test(
  'an archive of release 0.3 keeps its group, and no archive takes another cluster',
  async (t) => {
    const { sites, source, machine, archive } = start([1, 1]);
    const old = await archive('old', source.nodes[1], { scope: 'group' });
    old.kill();
    machine.world.files.remove(`${old.bases[0].path}/${ORIGIN}`);
    sites.write(['MSET', 'a', 5, 'b', 5]);
    const tool = await archive('old', source.nodes[1]);
    t.match(tool.lines.join(), 'has only one group, with the slots 8192-16383');
    const database = tool.restored().database(0);
    t.same([tool.bases.length, database.size, Number(database.peek('a'))], [1, 1, 5]);
    tool.kill();
    t.match(
      (await archive('old', sites.standby.nodes[0])).failure?.message,
      /is not in the cluster.*--new-base/,
    );
  },
);

t.test('an archive ends when a source below level 4 is sharded', async (t) => {
  const { sites, source, pass, archive } = start([1], ['--raft.max-feature-level', '3']);
  const tool = await archive('all', source.nodes[0]);
  sites.addGroup(1);
  source.move(0, 1, '0-8000');
  await pass(2000);
  t.match(tool.failure?.message, /has been sharded.*--one-group/);
  t.equal(tool.restored().size, 3);
});

t.test('follow --all prints a transaction as one line, and resumes at another group', async (t) => {
  const { sites, source, pass, admin } = start([1, 1]);
  const follow = (i, ...words) =>
    admin(['follow', '--from', addressOf(source.nodes[i]), ...words], 1500);
  const printed = ({ lines }) =>
    lines.filter((line) => line.startsWith('{')).map((line) => JSON.parse(line));
  const first = await follow(0, '--all');
  sites.write(['MSET', 'a', 7, 'b', 8]);
  await pass(500);
  source.move(0, 1, '0-3999');
  await pass(500);
  const [{ position }, ...writes] = printed(first);
  const resumed = printed(await follow(1, '--after', position));
  for (const lines of [writes, resumed])
    t.same(
      lines.map(({ effects }) => effects.map(({ command }) => command.slice(1).join()).sort()),
      [['a,7', 'b,8']],
    );
});

t.test('the address of a removed node may come to have another cluster', async (t) => {
  const { sites, source, pass, archive, admin } = start([1, 1]);
  const [first, second] = source.nodes;
  const tool = await archive('all', first);
  await archive('one', first, { scope: 'group' });
  sites.follow();
  await pass(2000);
  const removal = await admin(['cluster', 'remove', addressOf(second), source.id(0)], 60_000);
  t.match(removal.lines.join(), 'waiting until standbys and archives');
  t.equal(removal.lines.filter((line) => line.includes('follows only that group')).length, 1);
  await pass(5000);
  second.crash('kill');
  if (first.machine.running) first.crash('kill');
  first.restart();
  await pass(2000);
  source.groups[0].form('f'.repeat(32));
  source.must(first, 'MSET', 'a', 0, 'b', 0, 'c', 0);
  await pass(4000);
  second.restart();
  await pass(2000);
  source.must(second, 'INCR', 'a');
  await pass(4000);
  t.match(tool.lines.join(), 'is not in the cluster');
  t.same([tool.bases.length, Number(tool.restored().database(0).peek('a'))], [1, 2]);
  t.same(sites.connect(sites.standby).call('MGET', 'a', 'b'), ['2', '2']);
});

t.test('an archive takes another cluster only once that has most of the addresses', async (t) => {
  const { source, pass, archive } = start([3]);
  const [first, second, third] = source.nodes;
  const tool = await archive('all', first);
  const wipe = (node) => {
    node.crash('kill');
    node.machine.disk.erase();
    node.restart();
    source.pass(500);
  };
  for (const node of [second, third]) node.crash('kill');
  wipe(first);
  source.must(first, 'RAFT.CLUSTER', 'INIT');
  source.must(first, 'SET', 'a', 7);
  await pass(8000);
  t.match(tool.lines.join(), 'is not in the cluster');
  t.same([tool.bases.length, tool.restored().size], [1, 3]);
  second.restart();
  wipe(second);
  source.must(second, 'RAFT.CLUSTER', 'JOIN', addressOf(first));
  await pass(8000);
  t.same([tool.bases.length, tool.restored().size], [2, 1]);
});

t.test('import is wary of a base from release 0.3, which names no slots', async (t) => {
  const { sites, source, machine, archive, restore } = start([1, 1]);
  const old = await archive('old', source.nodes[1], { scope: 'group' });
  old.kill();
  machine.world.files.remove(`${old.bases[0].path}/${ORIGIN}`);
  sites.write(['DEL', 'a']);
  await archive('all', source.nodes[0]);
  t.match(await restore('old'), /^0 .*WARNING.*has not recorded the slots of old.*1 key loaded/s);
  t.match(await restore('all', 'old'), /^1 .*old is from release 0.3.*--allow-mixed/);
  t.match(await restore('all', 'old', '--allow-mixed'), /^0 .*3 keys loaded/s);
});

t.test('copies of a source on release 0.3 keep to their group when it is upgraded', async (t) => {
  const { sites, source, pass, archive } = start([1, 1]);
  const [first, second] = source.nodes;
  const { replicas } = first.server.services.replication;
  replicas.coverage = () => new ErrorReply('ERR Unrecognized REPLCONF option: scope');
  const tool = await archive('old', first);
  t.match(tool.lines.join(), 'runs an earlier release');
  sites.follow(0, first.address);
  await pass(2000);
  Reflect.deleteProperty(replicas, 'coverage');
  // To a feed of all groups, one that is down is as bad as one that is not upgraded.
  second.crash('kill');
  for (const value of [7, 8]) {
    source.must(first, 'CLIENT', 'KILL', 'TYPE', 'replica');
    source.must(first, 'SET', 'b', value);
    await pass(3000);
    t.equal(sites.connect(sites.standby).call('GET', 'b'), `${value}`);
    t.equal(Number(tool.restored().database(0).peek('b')), value);
  }
  second.restart();
  await pass(2000);
  t.equal(sites.follow(0, first.address), 'OK');
  t.same(...sites.compared());
});

t.test('an archive gives up half a base when its disk is full', async (t) => {
  const { sites, source, machine, archive } = start([1]);
  sites.write(['EVAL', "for i = 1, 30000 do redis.call('SET', i, redis.sha1hex(i)) end", 0]);
  machine.disk.limitSpace(500_000);
  t.has((await archive('all', source.nodes[0])).failure, { code: 'ENOSPC' });
  t.equal(machine.world.files.open('all/temp-base.rdb', { create: false }).size(), 0);
});

t.test('each second has all its writes, although the feed of one group came late', async (t) => {
  const { sites, source, machine, pass, archive } = start([1, 1]);
  const tool = await archive('all', source.nodes[0]);
  const [first, second] = source.nodes.map((node) => node.machine.name);
  const clients = [0, 1].map((group) => sites.connect(source, group));
  /** By second: the counters at its end. */
  const counts = new Map();
  for (let round = 0; round < 100; round++) {
    if (round === 20) sites.simulation.network.clog(first, second, 2000);
    const values = ['b', 'a'].map((key, i) => clients[i].call('INCR', key));
    counts.set(Math.floor(machine.world.clock.wall() / 1000), values);
    await pass(40);
  }
  await pass(3000);
  for (const [until, values] of counts) {
    const restored = tool.restored(until).database(0);
    for (const [i, key] of ['b', 'a'].entries())
      t.ok([0, 1].includes(Number(restored.peek(key)) - values[i]), `${key} at ${until}`);
  }
});

for (const sizes of [[1], [1, 1]]) {
  t.test(
    `an archive keeps the writes that ${sizes.length} groups have lost, and warns`,
    async (t) => {
      const { sites, source, machine, pass, archive } = start(sizes);
      const tool = await archive('all', source.nodes[0]);
      const node = source.nodes.at(-1);
      const putBack = copyVolume(node.machine.disk);
      sites.write(['SET', 'a', 'lost']);
      await pass(2000);
      const until = Math.floor(machine.world.clock.wall() / 1000);
      tool.kill();
      node.crash('kill');
      putBack();
      node.restart();
      await pass(3000);
      sites.write(['SET', '{a}long', 'x'.repeat(1000)]);
      tool.start(source.nodes[0].address);
      await pass(3000);
      t.match(tool.lines.join('\n'), /WARNING: \S+ has lost writes/);
      t.same([tool.bases.length, tool.restored(until).database(0).peek('a')], [2, 'lost']);
      t.same(contentOf(tool.restored()), contentOfAll(source));
    },
  );
}

for (const sizes of [[1], [1, 1]])
  t.test(`the base of ${sizes.length} groups has the ids of idempotent producers`, async (t) => {
    const { sites, source, pass, archive } = start(sizes);
    await pass(3000);
    const add = (key, i) => ['XADD', key, 'IDMP', `p${i % 30}`, i, '*', 'n', i];
    // The first stream needs two fields.
    sites.write(
      ...Array.from({ length: 1200 }, (_, i) => add('12 a', i)),
      add('b', 0),
      add('a', 0),
    );
    const tool = await archive('all', source.nodes[0]);
    await pass(3000);
    t.equal(tool.restored().database(0).peek('12 a').producers.size, 1200);
    t.same(contentOf(tool.restored()), contentOfAll(source));
  });
