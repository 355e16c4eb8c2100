import { rmSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { admin } from '../../support/admin-fixture.ts';
import { eventually, RealCluster } from '../../support/real-cluster.ts';

t.setTimeout(240_000);

const KEYS = 300;
const PASSWORD = 'secret';
const OPTIONS = ['--cluster-enabled', 'yes', '--raft.follower-proxy', 'yes'];
const LOGIN = ['--requirepass', PASSWORD, '--masterauth', PASSWORD];

const servers = await RealCluster.unformed(0);
t.teardown(() => servers.stop());

async function newcomers(zones: readonly string[]) {
  const nodes = [];
  for (const zone of zones) {
    const node = await servers.newcomer([...OPTIONS, ...LOGIN, '--availability-zone', zone]);
    node.password = PASSWORD;
    nodes.push(node);
  }
  return nodes;
}

const at = ({ port }): string => `127.0.0.1:${port}`;
const tool = (words, tools = {}) => admin(words, { environment: () => PASSWORD, ...tools });
const status = async (node) =>
  JSON.parse((await tool(['cluster', 'status', '--json', at(node)])).out);
const slotCounts = ({ groups }) => groups.map(({ slots }) => slots).sort();

async function must(words, tools = {}) {
  const ran = await tool(words, tools);
  if (ran.status !== 0) throw new Error(`${words.join(' ')}: ${ran.out}${ran.error}`);
  return ran;
}

/** The values of all keys, read through one node. */
async function values(node) {
  const client = await node.client();
  const all = await Promise.all(
    Array.from({ length: KEYS }, (_, i) => client.ok('GET', `key:${i}`)),
  );
  client.close();
  return all;
}

const expected = Array.from({ length: KEYS }, (_, i) => `${i}`);
const nodes = await newcomers(['a', 'b', 'a', 'a', 'b', 'b']);
await Promise.all(nodes.map((node) => node.start()));
const [first, second] = nodes;
const backup = path.join(servers.folder, 'backup');

t.test('bad input changes nothing', async (t) => {
  const create = (...words) => tool(['cluster', 'create', ...words]);
  t.match(
    (await create(at(first), at(second))).error,
    /cannot form groups of 3 from 2 empty servers/,
  );
  t.match((await create(at(first), `localhost:${first.port}`)).error, /are the same server/);
  t.match((await admin(['cluster', 'status', at(first)])).error, /requires a password/);
  t.match(
    (await create(at(first), '--copies', '1', '--dry-run')).out,
    /^new group with slots 0-16383/,
  );
  t.match((await tool(['cluster', 'status', at(first)])).error, /belongs to no cluster/);
});

t.test('a single group is not sharded', async (t) => {
  await must(['cluster', 'create', at(first), at(second), '--copies', '2']);
  const client = await first.client();
  await client.ok('MSET', ...expected.flatMap((i) => [`key:${i}`, i]));
  client.close();
  t.match(await status(first), { isSharded: false, groups: [{ slots: 16384, keys: KEYS }] });
});

t.test(
  'an interrupted balance goes on when it is run again, also through an election',
  async (t) => {
    const words = ['cluster', 'balance', ...nodes.map(at)];
    const interrupt = (line) => {
      if (line.includes('RAFT.CLUSTER JOIN')) throw new Error('interrupted');
    };
    const broken = await tool(words, { out: interrupt });
    t.match(
      broken.error,
      /WARNING: clients have sent MSET with keys of several slots.*interrupted/s,
    );
    let failover = null;
    const progress = (text) => {
      if (/^[1-9]\d* of/.test(text)) failover ??= second.say('CLUSTER', 'FAILOVER');
    };
    const counter = await first.client();
    let count = 0;
    let isDone = false;
    const balancing = must(words, { progress }).finally(() => {
      isDone = true;
    });
    while (!isDone) {
      count = await counter.ok('INCR', 'foo');
      await new Promise((resolve) => setTimeout(resolve, 20));
    }
    await balancing;
    t.equal(`${await failover}`.includes('ERR'), false);
    t.equal(await counter.ok('GETDEL', 'foo'), `${count}`);
    counter.close();
    const found = await status(nodes[5]);
    t.same([slotCounts(found), found.problems], [[5461, 5461, 5462], []]);
    for (const { members, witnesses } of found.groups)
      t.same([members.map(({ zone }) => zone).sort(), witnesses.length], [['a', 'b'], 1]);
    t.same(await values(nodes[3]), expected);
    t.notMatch((await must(words)).out, /moving/);
  },
);

t.test('members that have lost their disks replace their former selves', async (t) => {
  const before = await status(first);
  const hosts = before.groups.flatMap(({ witnesses }) => witnesses.map(({ address }) => address));
  // A group that lost a member and its witness together would have no majority.
  const mayGo = (node) => node !== first && !hosts.includes(at(node));
  const lost = before.groups.flatMap(({ members }) =>
    nodes
      .filter((node) => mayGo(node) && members.some(({ address }) => address === at(node)))
      .slice(0, 1),
  );
  t.ok(lost.length >= 1);
  for (const node of lost) {
    await node.stop('SIGKILL');
    rmSync(node.dir, { recursive: true });
    await node.start();
  }
  t.match(
    (await tool(['cluster', 'status', at(first)])).out,
    /it is empty\. Name it in cluster repair/,
  );
  t.notMatch(
    (await must(['cluster', 'balance', at(first), ...lost.map(at)])).out,
    /new group|moving/,
  );
  const shape = ({ groups }) =>
    groups.map(({ id, members }) => [id, members.map(({ address }) => address).sort()]);
  const after = await status(first);
  t.same([shape(after), after.problems], [shape(before), []]);
  t.same(await values(lost[0]), expected);
});

t.test('a backup of one group says that it is incomplete', async (t) => {
  const one = await tool(['backup', '--from', at(first), `${backup}.one`]);
  t.equal(one.status, 3);
  t.match(one.error, /only 546\d of 16384 slots\. Use backup --all/);
});

t.test('a group is removed while all are backed up, and its servers go on empty', async (t) => {
  let saving = null;
  const progress = (text) => {
    if (/^[1-9]\d* of/.test(text))
      saving ??= must(['backup', '--all', '--from', at(first), backup]);
  };
  await first.call('CONFIG', 'SET', 'availability-zone', 'changed');
  const { groups } = await status(first);
  const { id } = groups.find(({ members }) => members.some(({ address }) => address === at(first)));
  await must(['cluster', 'remove', at(nodes[5]), id.slice(0, 8)], { progress });
  await saving;
  t.same(slotCounts(await status(nodes[5])), [8192, 8192]);
  t.same(await values(nodes[5]), expected);
  t.match((await must(['cluster', 'remove', at(nodes[5]), id])).out, /is removed already/);
  await eventually('an empty server', async () => {
    const info = await first.info('raft').catch(() => ({}));
    return info['raft_state'] === 'uninitialized' || undefined;
  });
  t.equal((await first.info('server'))['availability_zone'], 'changed');
});

t.test('the restored groups have every key once, and know only each other', async (t) => {
  t.match((await must(['verify', backup])).out, /every slot is in exactly one file/);
  const copies = await newcomers(['a', 'a', 'a']);
  const dir = path.join(servers.folder, 'restored');
  const restore = ['restore', '--addr', copies.map(at).join(','), backup, '--dir'];
  await must([...restore, dir]);
  for (const [i, node] of copies.entries())
    node.words = [...node.words, '--dir', path.join(dir, `group-${i + 1}`)];
  await Promise.all(copies.map((node) => node.start()));
  const mixed = await tool(['cluster', 'create', at(nodes[5]), ...copies.map(at), '--dry-run']);
  t.match(mixed.error, /are two copies of group/);
  await must(['cluster', 'create', ...copies.map(at)]);
  const { groups } = await status(copies[0]);
  t.equal(
    groups.reduce((sum, { keys }) => sum + keys, 0),
    KEYS,
  );
  t.same(
    groups.flatMap(({ members }) => members.map(({ address }) => address)).sort(),
    copies.map(at).sort(),
  );
  t.same(await values(copies[1]), expected);
  t.same(slotCounts(await status(nodes[5])), [8192, 8192]);

  const [last, ...others] = groups;
  const seed = last.members[0].address;
  t.match(
    (await tool(['cluster', 'unshard', seed])).error,
    /cannot stop sharding: group \w+ holds/,
  );
  for (const { id } of others) await must(['cluster', 'remove', seed, id]);
  t.match((await must(['cluster', 'unshard', seed, '--dry-run'])).out, /would stop being sharded/);
  t.match((await must(['cluster', 'unshard', seed])).out, /1 group \(not sharded\).*no problems/);
  t.match((await must(['cluster', 'unshard', seed])).out, /the cluster is not sharded/);
  const alone = copies.find((node) => at(node) === seed);
  t.equal(await alone.call('DBSIZE'), KEYS);
  t.same(await alone.call('EXISTS', '{a}none', '{b}none'), 0);

  rmSync(path.join(backup, 'group-3.bak'));
  t.match(await tool(['verify', backup]), { status: 1, out: /INCOMPLETE/ });
  restore[2] = copies.slice(1).map(at).join(',');
  t.match((await tool([...restore, `${dir}2`])).error, /the backup is incomplete/);
});
