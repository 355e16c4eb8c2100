import { existsSync } from 'node:fs';
import t from 'tap';
import { eventually, RealCluster } from '../../support/real-cluster.ts';
import { redis8, skipWithoutRedis8 } from '../../support/redis-8.ts';
import { cli, run, skipWithout } from '../../support/redis-tools.ts';

t.setTimeout(300_000);

const KEYS = 100;
const OPTIONS =
  '--cluster-enabled yes --cluster-config-file nodes.conf --cluster-node-timeout 5000 --appendonly yes';
const newer = skipWithoutRedis8() ? '' : redis8().replace(/server$/, 'cli');
const INSTALLED = ['redis-cli', ...(existsSync(newer) ? [newer] : [])];
/** The steps take turns with the programs that are installed, unless REDIS_CLI names one. */
const PROGRAMS = process.env['REDIS_CLI'] ? [process.env['REDIS_CLI']] : INSTALLED;
let turn = 0;

const at = ({ port }): string => `127.0.0.1:${port}`;
const idOf = (node) => node.call('CLUSTER', 'MYID');

async function manage(...words: string[]): Promise<string> {
  const program = PROGRAMS[turn++ % PROGRAMS.length];
  const { code, out, error } = await run(program, ['--cluster', ...words, '--cluster-yes']);
  if (code !== 0) throw new Error(`${program} --cluster ${words.join(' ')}: ${out}${error}`);
  return out;
}

/** Waits until `asked` lists `node` like this, or not at all. */
function listed(asked, node, pattern: RegExp | null) {
  return eventually(
    `${at(node)} as ${pattern}`,
    async () => {
      const lines = `${await asked.call('CLUSTER', 'NODES')}`.split('\n');
      const line = lines.find((one) => one.includes(`${at(node)}@`));
      return (pattern === null ? line === undefined : pattern.test(line ?? '')) || undefined;
    },
    30_000,
  );
}

function isEmpty(node) {
  const look = async () => (await node.info('raft'))['raft_state'] === 'uninitialized' || undefined;
  return eventually(`${at(node)} to be empty`, look, 30_000);
}

const skip = skipWithout('redis-cli');
const servers = await RealCluster.unformed(skip ? 0 : 8, OPTIONS.split(' '));
t.teardown(() => servers.stop());
const six = servers.nodes.slice(0, 6);
const [first, second, third] = six;
const [master, replica] = servers.nodes.slice(6);
const keys = Array.from({ length: KEYS }, (_, i) => `"{06S}\\x00\\xff${i}"`);
const each = async (command) =>
  (await run('redis-cli', ['-c', '-p', `${first.port}`], keys.map(command).join('\n'))).out;

t.test('six servers form a cluster, and survive the loss of a master', { skip }, async (t) => {
  t.match(
    await manage('create', ...six.map(at), '--cluster-replicas', '1'),
    /All 16384 slots covered/,
  );
  await listed(first, second, /master .* 5461-10922$/);
  t.equal(await cli(first.port, 'GET', 'foo'), `MOVED 12182 ${at(third)}`);
  await cli(first.port, '-c', 'SET', 'name', 'two words');
  for (const { port } of six) t.equal(await cli(port, '-c', 'GET', 'name'), 'two words');
  await each((key) => `SET ${key} kept`);

  await eventually(
    'a witness',
    async () => (await second.info('raft'))['raft_witness_status'] === 'ok' || undefined,
  );
  await second.stop('SIGKILL');
  await listed(first, second, /master,fail/);
  t.equal(await cli(first.port, '-c', 'GET', 'name'), 'two words');
  await second.start();
  // redis-cli refuses the next change unless all nodes agree.
  for (const node of six) await listed(node, second, /[ ,]slave /);
});

t.test('a shard is added, filled, emptied and removed', { skip }, async (t) => {
  t.match(await manage('add-node', at(master), at(first)), /New node added correctly/);
  const id = await idOf(master);
  await manage('add-node', at(replica), at(first), '--cluster-slave', '--cluster-master-id', id);
  await listed(third, replica, new RegExp(`slave ${id}`));
  await manage(
    'reshard',
    at(first),
    '--cluster-from',
    'all',
    '--cluster-to',
    id,
    '--cluster-slots',
    '30',
  );
  await listed(third, master, /master .* 0-\d+ 5461-\d+ 10923-\d+$/);
  t.equal(await master.call('CLUSTER', 'COUNTKEYSINSLOT', '0'), KEYS);
  t.match(await manage('info', at(first)), new RegExp(`${KEYS + 1} keys in 4 masters`));
  t.match(await manage('fix', at(first)), /All 16384 slots covered/);
  t.equal((await manage('call', at(first), 'PING')).match(/PONG/g)?.length, 8);
  await manage('rebalance', at(first), '--cluster-weight', `${id}=0`);
  await listed(third, master, /connected$/);
  t.equal((await each((key) => `GET ${key}`)).match(/kept/g)?.length, KEYS);

  // redis-cli gives the replica to the master with the fewest, which may be the one that it deletes.
  const other = await idOf(first);
  t.equal(await cli(replica.port, 'CLUSTER', 'REPLICATE', other), 'OK');
  await listed(third, replica, new RegExp(`slave ${other}`));
  await manage('del-node', at(first), id);
  await listed(third, master, null);
  await isEmpty(master);
  await manage('del-node', at(first), await idOf(replica));
  await isEmpty(replica);
  await listed(third, replica, null);
  t.match(await manage('add-node', at(master), at(first)), /New node added correctly/);
  await listed(third, master, /master/);
  t.match(await manage('check', at(first)), /All nodes agree.*All 16384 slots covered/s);
});
