/** Directives of redis.conf that change what clients of three nodes see. */
import t from 'tap';
import { fail } from '../../../src/base/assert.ts';
import { isError, VerbatimReply } from '../../../src/resp/reply.ts';
import { Simulation } from '../machine/sim-world.ts';
import { handOver, Pending, pass, pipeline, plain, scene } from '../scene.ts';
import type { SimClient } from '../sim-client.ts';
import { SimCluster } from '../sim-cluster.ts';

const RENAMES = ['FLUSHALL ""', 'KEYS ""', 'CONFIG cfg', 'INCR tmp', 'DECR incr', 'tmp decr'].map(
  (words) => `--rename-command ${words}`,
);

/** Errors come with their whole text. */
function say(cluster: SimCluster, client: SimClient, line: string): unknown {
  const pending = new Pending(client, ...line.split(' '));
  cluster.until('it is answered', () => pending.outcome !== null);
  const { reply } = pending.outcome?.kind === 'reply' ? pending.outcome : fail('no reply');
  return isError(reply) || reply instanceof VerbatimReply ? reply.text : plain(reply);
}

t.test('renames hold on every route to a command', async (t) => {
  const { cluster, direct, relayed } = scene(1, RENAMES);
  pass(cluster, 500);
  for (const client of [direct, relayed]) {
    const ask = (line: string): unknown => say(cluster, client, line);
    t.equal(ask('flushAll x'), "ERR unknown command 'flushAll', with args beginning with: 'x' ");
    for (const line of [
      'RAFT FLUSHALL',
      'RAFT RAFT FLUSHALL',
      'RAFT._SORT_REPLY KEYS *',
      'CONFIG GET hz',
      'RAFT.CONFIG GET id',
      'tmp n',
    ])
      t.match(ask(line), /^ERR unknown command/, line);
    t.match(ask('RAFT.DEBUG EXEC FLUSHALL'), /is disabled/);
    t.strictSame(ask('COMMAND INFO flushall config|get'), [null, null]);
    // CFG is held until the writes are done, and must not be translated twice.
    t.strictSame(
      pipeline(cluster, client, ['SET', 'n', '0'], ['DECR', 'n'], ['CFG', 'GET', 'hz']),
      ['OK', 1, ['hz', '10']],
    );
    t.strictSame(pipeline(cluster, client, ['MULTI'], ['DECR', 'n'], ['EXEC']).at(-1), [2]);
    t.equal(pipeline(cluster, client, ['MULTI'], ['FLUSHALL'], ['EXEC']).at(-1), 'EXECABORT');
    t.match(ask("EVAL redis.call('flushall') 0"), /Unknown Redis command/);
    t.match(ask("EVAL_RO redis.call('keys','*') 0"), /Unknown Redis command/);
    t.equal(ask("EVAL return(redis.call('decr','n')) 0"), 3);
  }
  t.equal(new Set(cluster.converge()).size, 1);
});

t.test('a node whose renames cannot reach scripts refuses scripts', async (t) => {
  const cluster = new SimCluster(new Simulation({ seed: 2 }), 3, (i) => (i === 1 ? RENAMES : []));
  cluster.form();
  const client = cluster.client([cluster.node(1).address]);
  const script = "EVAL redis.call('flushall') 0";
  t.match(say(cluster, client, script), /^TRYAGAIN .*rename-command/);
  handOver(cluster, cluster.node(1));
  t.match(say(cluster, client, script), /Unknown Redis command/);
  t.equal(new Set(cluster.converge()).size, 1);
  const old = scene(3, [...RENAMES, '--raft.max-feature-level 1']);
  t.match(say(old.cluster, old.direct, script), /needs feature level 2/);
});

t.test('min-replicas-to-write refuses writes while a follower is down', async (t) => {
  const { cluster, direct, relayed, other, followers } = scene(4, [
    '--min-replicas-to-write 2',
    '--min-replicas-max-lag 1',
  ]);
  t.strictSame(pipeline(cluster, other, ['SET', 'k', 'v'], ['MULTI'], ['DEL', 'k']), [
    'OK',
    'OK',
    'QUEUED',
  ]);
  followers[1]?.crash('power');
  pass(cluster, 2500);
  t.match(say(cluster, other, 'EXEC'), /^EXECABORT .*NOREPLICAS/);
  for (const client of [direct, relayed]) {
    const ask = (line: string): unknown => say(cluster, client, line);
    t.equal(ask('DEL k'), 'NOREPLICAS Not enough good replicas to write.');
    t.match(ask("EVAL redis.call('del','k') 0"), /^NOREPLICAS /);
    t.match(ask('EVAL #!lua\nreturn(1) 0'), /^NOREPLICAS /);
    t.equal(ask("EVAL return(redis.call('get','k')) 0"), 'v');
    t.equal(ask('ACL SETUSER u'), 'OK');
  }
  followers[1]?.restart();
  pass(cluster, 3000);
  t.equal(say(cluster, direct, "EVAL return(redis.call('del','k')) 0"), 1);
  t.equal(new Set(cluster.converge()).size, 1);
});

t.test('a save rule needs both its seconds and its changes', async (t) => {
  const { cluster, direct } = scene(5, ['--save 2 3']);
  const unsaved = (milliseconds: number): string | undefined => {
    pass(cluster, milliseconds);
    return /last_save:(\d+)/.exec(String(say(cluster, direct, 'INFO persistence')))?.[1];
  };
  say(cluster, direct, 'MSET a 1 b 1');
  t.equal(unsaved(4000), '2');
  say(cluster, direct, 'SET c 1');
  t.equal(unsaved(700), '0');
  say(cluster, direct, 'MSET a 2 b 2 c 2');
  t.equal(unsaved(500), '3');
  t.equal(unsaved(3000), '0');
});

t.test('databases beyond 255 survive replication, snapshots and replay', async (t) => {
  const { cluster, direct, relayed } = scene(6, ['--databases 1024']);
  const numbers = ['0', '255', '256', '1023'];
  for (const db of numbers) pipeline(cluster, relayed, ['SELECT', db], ['SET', 'k', db]);
  say(cluster, direct, 'SAVE');
  for (const node of cluster.nodes) node.crash('kill');
  for (const node of cluster.nodes) node.restart();
  t.equal(new Set(cluster.converge()).size, 1);
  const client = cluster.client();
  for (const db of numbers)
    t.strictSame(pipeline(cluster, client, ['SELECT', db], ['GET', 'k']), ['OK', db]);
  t.equal(say(cluster, client, 'SELECT 1024'), 'ERR DB index is out of range');
});

t.test('other nodes hand out an announced address', async (t) => {
  const { cluster, direct, relayed, leader, followers } = scene(7, ['--raft.sentinel-port 26379']);
  say(cluster, relayed, 'CONFIG SET replica-announce-ip outer.test slave-announce-port 7');
  pass(cluster, 500);
  t.match(say(cluster, direct, 'INFO replication'), /ip=outer.test,port=7,/);
  handOver(cluster, followers[0] ?? fail('no follower'));
  const sentinel = cluster.client([{ ...leader.address, port: 26379 }]);
  pass(cluster, 200);
  t.strictSame(say(cluster, sentinel, 'SENTINEL get-master-addr-by-name mymaster'), [
    'outer.test',
    '7',
  ]);
});
