/** Any node serves PSYNC, and a replica needs one full synchronization whatever happens to the nodes. */
import t from 'tap';
import { Prng } from '../../../src/base/prng.ts';
import { randomSequence } from '../../conformance/sequence.ts';
import { everyType } from '../../redis-files/fixture.ts';
import { SEED } from '../../support/seed.ts';
import { handOver, Pending, pass, pipeline, scene } from '../scene.ts';
import type { SimCluster, SimNode } from '../sim-cluster.ts';
import { catchUp, contentOf, SimReplica } from './sim-replica.ts';

const ROUNDS = Number(process.env['ROUNDS'] ?? 1);
const NO_PROXY = ['--raft.follower-proxy', 'no'];

function info(cluster: SimCluster, { address }: SimNode): Record<string, string> {
  const client = cluster.client([address]);
  const text = String(cluster.ask(client, ['INFO', 'replication', 'stats']));
  client.close();
  return Object.fromEntries(text.split('\r\n').map((line) => line.split(':')));
}

for (let seed = SEED; seed < SEED + ROUNDS; seed++) {
  t.test(
    `nodes crash under writes, and agree on offset and CRC at every entry (${seed})`,
    async (t) => {
      const { cluster, direct } = scene(seed, ['--raft.log-max-file-size', '8000']);
      const random = new Prng(seed, 5);
      pipeline(cluster, direct, ...everyType(50));
      const addresses = cluster.nodes.map(({ address }) => address);
      const replica = new SimReplica(cluster, addresses);
      catchUp(cluster, replica);
      const seen = new Map<number, string>();
      const differences = new Set<number>();
      const look = (): boolean => {
        for (const { server } of cluster.nodes) {
          const { feed, index = 0 } = server?.node.replica?.keyspace ?? {};
          const place = feed ? `${feed.id} ${feed.offset} ${feed.crc}` : seen.get(index);
          if ((seen.get(index) ?? place) !== place) differences.add(index);
          if (place !== undefined) seen.set(index, place);
        }
        return false;
      };
      const writer = cluster.client(addresses, 3000);
      for (let round = 0; round < 4; round++) {
        // Keys with one deadline must expire in one order, also on a node that loads them from a snapshot.
        const pairs = [...'abcdef'].flatMap((name) => [`${name}${round}`, 'v']);
        new Pending(writer, 'MSETEX', '6', ...pairs, 'PX', `${1 + random.below(3000)}`);
        for (const words of randomSequence(random, { steps: 80 })) {
          new Pending(writer, ...words);
          cluster.simulation.run(look, { maxTime: cluster.simulation.now + random.below(10) });
        }
        const victim = cluster.leader() ?? cluster.node(0);
        victim.crash(random.chance(0.5) ? 'kill' : 'power');
        victim.restart();
        cluster.until('writes are answered', () => look() || writer.outstanding === 0);
        catchUp(cluster, replica);
      }
      const content = contentOf(catchUp(cluster, replica));
      t.same(contentOf(replica.keyspace), content);
      t.same([...differences], []);
      t.ok(seen.size > 30);
      t.equal(replica.syncs.full, 1, replica.refusals.join());
      t.same(
        replica.refusals.filter((text) => !/^-(NOMASTERLINK|LOADING) /.test(text)),
        [],
      );
    },
  );
}

t.test('a replica continues on a node that has restarted from a snapshot', async (t) => {
  const { cluster, leader, followers, direct } = scene(SEED, NO_PROXY);
  const [first, second] = followers as [SimNode, SimNode];
  const replica = new SimReplica(cluster, [first.address]);
  catchUp(cluster, replica);
  pipeline(cluster, direct, ['INCR', 'n']);
  catchUp(cluster, replica);
  cluster.ask(cluster.client([second.address]), ['SAVE']);
  replica.moveTo([]);
  pipeline(cluster, direct, ['INCR', 'n']);
  second.crash('kill');
  second.restart();
  replica.moveTo([second.address]);
  catchUp(cluster, replica);
  t.equal(replica.data.call('GET', 'n'), '2');
  handOver(cluster, second);
  handOver(cluster, leader);
  catchUp(cluster, replica);
  t.equal(replica.syncs.full, 1);
  const partial = `${replica.syncs.partial}`;
  t.match(info(cluster, second), { role: 'slave', sync_full: '0', sync_partial_ok: partial });
});

t.test('nothing is sent that is not committed, and a node without a leader refuses', async (t) => {
  const { cluster, leader, followers, direct } = scene(SEED);
  const replica = new SimReplica(cluster, [leader.address]);
  catchUp(cluster, replica);
  for (const node of followers) node.crash('kill');
  new Pending(direct, 'SET', 'uncommitted', '1');
  pass(cluster, 5000);
  t.equal(replica.keyspace.size, 0);
  replica.moveTo([leader.address]);
  pass(cluster, 500);
  t.match(replica.refusals[0], /^-NOMASTERLINK this node has no leader/);
});

t.test('INFO, ROLE, WAIT and CLIENT know the replica', async (t) => {
  const { cluster, leader, direct } = scene(SEED);
  const replica = new SimReplica(cluster, [leader.address]);
  catchUp(cluster, replica);
  const since = cluster.simulation.now;
  t.same(pipeline(cluster, direct, ['SET', 'k', 'v'], ['WAIT', '3', '5000']), ['OK', 3]);
  t.ok(cluster.simulation.now - since < 300, 'the replica is asked');
  t.same(pipeline(cluster, direct, ['WAITAOF', '1', '3', '50']), [[1, 2]]);
  pass(cluster, 1500);
  const at = `offset=${replica.offset}`;
  t.match(info(cluster, leader), {
    role: 'master',
    connected_slaves: '3',
    slave0: new RegExp(`port=6379,state=online,${at}`),
    slave2: new RegExp(`port=6380,state=online,${at},lag=0`),
    master_replid: replica.id,
    master_repl_offset: `${replica.offset}`,
    repl_backlog_active: '1',
  });
  const [role, list] = pipeline(cluster, direct, ['ROLE'], ['CLIENT', 'LIST', 'TYPE', 'replica']);
  t.match(role, [
    'master',
    replica.offset,
    { length: 3, 2: [String, '6380', `${replica.offset}`] },
  ]);
  t.match(list, /^id=.* flags=S .*cmd=psync.*\n$/);
  replica.isAcknowledging = false;
  t.same(pipeline(cluster, direct, ['SET', 'k', 'w'], ['WAIT', '3', '200']), ['OK', 2]);
  t.same(pipeline(cluster, direct, ['CLIENT', 'KILL', 'TYPE', 'replica']), [1]);
  cluster.until('it is back', () => replica.syncs.partial === 1);
  pipeline(cluster, direct, ['CONFIG', 'SET', 'repl-timeout', '3']);
  cluster.until('it is dropped for its silence', () => replica.syncs.partial === 2, 4000);
});

t.test('PINGs keep the feed while some node has a replica, and then it ends', async (t) => {
  const options = ['--repl-backlog-ttl', '6', '--repl-ping-replica-period', '2', ...NO_PROXY];
  const { cluster, followers } = scene(SEED, options);
  const replica = new SimReplica(cluster, [(followers[0] as SimNode).address]);
  catchUp(cluster, replica);
  pass(cluster, 21_000);
  const pings = replica.commands.filter(([name]) => name === 'PING').length;
  t.ok(pings >= 9 && pings <= 10, `${pings} PINGs`);
  replica.moveTo([]);
  const active = (): string[] =>
    cluster.nodes.map((n) => `${info(cluster, n)['repl_backlog_active']}`);
  pass(cluster, 5500);
  t.same(active(), ['1', '1', '1']);
  pass(cluster, 3000);
  t.same(active(), ['0', '0', '0']);
});

t.test('the backlog is bounded, and a replica pins it only up to its limit', async (t) => {
  const limit = ['--client-output-buffer-limit', 'replica 3000000 0 0'];
  const { cluster, leader, direct } = scene(SEED, ['--repl-backlog-size', '100000', ...limit]);
  const write = (bytes: number): void => {
    for (let i = 0; i < bytes; i += 100_000)
      pipeline(cluster, direct, ['SET', 'k', 'x'.repeat(100_000)]);
    pass(cluster, 200);
  };
  const held = (): number => Number(info(cluster, leader)['repl_backlog_histlen']);
  const replica = new SimReplica(cluster, [leader.address]);
  catchUp(cluster, replica);
  replica.moveTo([]);
  write(300_000);
  t.ok(held() >= 100_000 && held() < 170_000);
  replica.moveTo([leader.address]);
  catchUp(cluster, replica);
  t.same(replica.syncs, { full: 2, partial: 0 });
  replica.socket?.pause();
  write(2_800_000);
  t.match(info(cluster, leader), { connected_slaves: '3', sync_partial_err: '1' });
  t.ok(held() > 200_000);
  write(3_000_000);
  t.equal(info(cluster, leader)['connected_slaves'], '2');
  t.ok(held() < 170_000);
});

t.test(
  'the backlog stays bounded while a replica is expected back after an election',
  async (t) => {
    const limit = ['--client-output-buffer-limit', 'replica 1000000 0 0'];
    const { cluster, leader, direct } = scene(SEED, ['--repl-backlog-size', '100000', ...limit]);
    const replica = new SimReplica(cluster, [leader.address]);
    catchUp(cluster, replica);
    handOver(
      cluster,
      cluster.nodes.find((node) => node !== leader),
    );
    catchUp(cluster, replica);
    for (let i = 0; i < 30; i++) pipeline(cluster, direct, ['SET', 'k', 'x'.repeat(100_000)]);
    pass(cluster, 200);
    t.ok(Number(info(cluster, leader)['repl_backlog_histlen']) < 1_100_000);
  },
);

t.test('a replica that may lack TTLs of fields gets none, unless a setting vouches', async (t) => {
  const { cluster, leader, direct } = scene(SEED);
  const replica = new SimReplica(cluster, [leader.address], []);
  pipeline(cluster, direct, ['HSET', 'h', 'f', 'v']);
  catchUp(cluster, replica);
  pipeline(cluster, direct, ['HEXPIRE', 'h', '1000', 'FIELDS', '1', 'f']);
  cluster.until('it is refused', () => replica.refusals.length > 0);
  t.match(replica.refusals[0], /^-NOMASTERLINK hash fields have TTLs.*replica-field-ttls/);
  t.notOk(replica.commands.some(([name]) => name === 'HPEXPIREAT'));
  pipeline(cluster, direct, ['CONFIG', 'SET', 'replica-field-ttls', 'yes']);
  const content = contentOf(catchUp(cluster, replica));
  t.same(contentOf(replica.keyspace), content);
  t.same(replica.syncs, { full: 1, partial: 1 });
});

t.test('without fsync each term has its own feed, since entries may be lost', async (t) => {
  const { cluster, leader, followers } = scene(SEED, ['--raft.log-fsync', 'no']);
  const replica = new SimReplica(cluster, [leader.address]);
  catchUp(cluster, replica);
  const { id } = replica;
  handOver(cluster, followers[0] as SimNode);
  catchUp(cluster, replica);
  t.not(replica.id, id);
});

t.test('the replica of a user that is deleted is disconnected', async (t) => {
  const { cluster, followers, direct } = scene(SEED);
  cluster.ask(direct, ['ACL', 'SETUSER', 'copy', 'on', '>secret', '+psync', '+replconf']);
  const login = [['AUTH', 'copy', 'secret']];
  const replica = new SimReplica(cluster, [(followers[0] as SimNode).address], login);
  catchUp(cluster, replica);
  cluster.ask(direct, ['ACL', 'DELUSER', 'copy']);
  cluster.ask(direct, ['SET', 'later', 'v']);
  pass(cluster, 500);
  t.match(replica.refusals[0], /^-WRONGPASS/);
  t.equal(replica.keyspace.size, 0);
});
