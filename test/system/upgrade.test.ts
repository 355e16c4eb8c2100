/** Upgrades from the previous release (`make upgrade`), and files of a later one. */
import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import t, { type Test } from 'tap';
import { crc32c } from '../../raftlog/index.ts';
import { NEWEST_LEVEL } from '../../src/base/feature-level.ts';
import { eventually, RealCluster, type RealNode, SERVER } from '../support/real-cluster.ts';
import { levelOf, OLD, restart, skip } from './releases/previous.ts';

/** Stores what it returns, and all of that differs between level 1 and later ones. */
const SCRIPT = `
  local loops = pcall(function() for _ in pairs({a = 1}) do end end)
  local value = table.concat({tostring(loops), math.random(1e6), redis.call('TIME')[2],
    tonumber('100000000', 16), #redis.call('SCAN', 0, 'COUNT', 1)[2],
    redis.call('MEMORY', 'USAGE', 'written') or 0}, ' ')
  redis.call('HSET', 'written', ARGV[1], value)
  return value`;

/** Writes through every node until the returned function is called, which gives what was acknowledged. */
function write(cluster: RealCluster) {
  const acknowledged = new Map<string, string>();
  let isOver = false;
  const loops = cluster.nodes.map(async (node) => {
    for (let i = 0; !isOver; i++) {
      const field = `${node.port}:${i}`;
      try {
        await node.call('HSET', 'written', field, 'plain');
        acknowledged.set(field, 'plain');
        acknowledged.set(`${field}s`, String(await node.call('EVAL', SCRIPT, '0', `${field}s`)));
      } catch {
        await sleep(50);
      }
    }
  });
  return async () => {
    isOver = true;
    await Promise.all(loops);
    return acknowledged;
  };
}

async function lead(cluster: RealCluster, node: RealNode) {
  await eventually('the transfer', async () => {
    const leader = await cluster.leader();
    return leader === node || leader.call('RAFT.TRANSFER_LEADER', String(await node.id()));
  });
  await sleep(700);
}

async function oldCluster() {
  const cluster = await RealCluster.unformed(0);
  for (let i = 0; i < 3; i++) {
    const options = ['--raft.follower-proxy', 'yes', '--raft.log-max-file-size', '200kb'];
    const node = await cluster.newcomer(options);
    node.program = OLD;
    await node.start();
    const how = i === 0 ? ['INIT'] : ['JOIN', `127.0.0.1:${cluster.ports[0]}`];
    await node.call('RAFT.CLUSTER', ...how);
  }
  await cluster.voting(3);
  return cluster;
}

/** After the rise, a new node of the old release gets no data until it is upgraded. */
async function joinsOnlyUpgraded(t: Test, cluster: RealCluster, oldLevel: number) {
  const a = await cluster.leader();
  const late = await cluster.newcomer();
  late.program = OLD;
  await late.start();
  const join = ['RAFT.CLUSTER', 'JOIN', `127.0.0.1:${a.port}`];
  if (oldLevel > 1) {
    t.match(await late.say(...join), /from a newer release/, 'and a new node of it cannot join');
    await late.stop();
    late.program = SERVER;
    await late.start();
    await late.call(...join);
    await cluster.voting(4);
    return;
  }
  await late.call(...join);
  await eventually('a refusal', () => /supports only 1: upgrade it/.test(a.log) || undefined);
  t.equal(await late.lastIndex(), 0, 'and a new node of it gets no entry');
  late.words = [...late.words, '--raft.follower-proxy', 'yes'];
  await restart(late, SERVER);
  await cluster.voting(4);
}

t.test('a rolling upgrade under writes and scripts', { skip, timeout: 200_000 }, async (t) => {
  const cluster = await oldCluster();
  t.teardown(() => cluster.stop());
  const [a, b, c] = cluster.nodes as [RealNode, RealNode, RealNode];
  const oldLevel = await levelOf(a);
  const finish = write(cluster);
  t.teardown(finish);
  await restart(b, SERVER);
  await lead(cluster, b);
  await restart(c, SERVER);
  await lead(cluster, a);
  t.equal(await levelOf(b), oldLevel, 'an old member holds the level');
  await restart(a, SERVER, ['--raft.max-feature-level', `${oldLevel}`]);
  t.equal(await levelOf(a), oldLevel, 'so does the setting');
  await eventually('a snapshot', () => b.call('SAVE'));
  await restart(b, OLD);
  await lead(cluster, b);
  await restart(b, SERVER);
  await a.call('CONFIG', 'SET', 'raft.max-feature-level', '0');
  await eventually('the rise', async () => (await levelOf(c)) === NEWEST_LEVEL || undefined);
  await sleep(3000);
  const acknowledged = await finish();
  await cluster.converged();
  t.match(await cluster.digest(), /^[0-9a-f]{40}$/);
  const values = [...acknowledged.values()];
  t.comment(`${values.length} acknowledged writes`);
  t.strictSame(await a.call('HMGET', 'written', ...acknowledged.keys()), values);
  const kinds = new Set(values.map((value) => value.split(' ')[0]));
  const ofLevel1 = oldLevel === 1 ? ['false'] : [];
  t.strictSame([...kinds].sort(), [...ofLevel1, 'plain', 'true'], 'scripts ran at each level');
  for (const node of cluster.nodes) {
    t.notMatch(node.log, /diverged|mismatch|makes no sense|invalid message/);
    t.equal((await node.info('raft'))['raft_checksum_status'], 'ok');
  }

  await c.stop();
  c.program = OLD;
  c.spawn();
  t.equal(await c.exited(), 1, 'now the old release refuses the files');
  t.match(c.log, /Cannot start: .*(format|feature level)/);
  await restart(c, SERVER);

  await joinsOnlyUpgraded(t, cluster, oldLevel);
});

function filesIn(dir: string) {
  return readdirSync(dir, { recursive: true, encoding: 'utf8' })
    .filter((name) => !name.startsWith('.') && statSync(path.join(dir, name)).isFile())
    .map((name) => [name, readFileSync(path.join(dir, name), 'base64')]);
}

t.test('files of a later release are named as such, and left alone', async (t) => {
  const cluster = await RealCluster.start(1);
  t.teardown(() => cluster.stop());
  const node = await cluster.leader();
  await node.call('SET', 'k', 'v');
  await node.call('SAVE');
  await node.stop();
  const file = path.join(node.dir, 'redisraft.db');
  for (const [what, offset] of Object.entries({ 'feature level': 120, 'format version': 8 })) {
    const bytes = readFileSync(file);
    bytes.writeUInt32LE(99, offset);
    bytes.writeUInt32LE(crc32c(bytes, 16, 128, crc32c(bytes, 0, 12, 0)) >>> 0, 12);
    writeFileSync(file, bytes);
    const before = filesIn(node.dir);
    node.spawn();
    t.equal(await node.exited(), 1);
    t.match(node.log, new RegExp(`Cannot start: .* ${what} 99, from a newer release.* Upgrade`));
    t.strictSame(filesIn(node.dir), before);
  }
});

t.test('a planted divergence is found and repaired', async (t) => {
  const cluster = await RealCluster.start(3);
  t.teardown(() => cluster.stop());
  const leader = await cluster.leader();
  await leader.call('SET', 'k', 'right');
  const digest = await cluster.digest();
  await leader.call('RAFT.DEBUG', 'EXEC', 'SET', 'k', 'wrong');
  await eventually('the repair', () => /Recovered from divergence/.test(leader.log) || undefined);
  t.equal((await leader.info('raft'))['raft_divergences'], '1');
  t.equal(await cluster.digest(), digest);
});
