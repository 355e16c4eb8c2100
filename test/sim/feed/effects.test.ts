/** Whatever changes the dataset reaches a replica, and all nodes derive the same bytes. */
import t from 'tap';
import { Prng } from '../../../src/base/prng.ts';
import { randomSequence } from '../../conformance/sequence.ts';
import { type Command, everyType, LIBRARY } from '../../redis-files/fixture.ts';
import { SEED } from '../../support/seed.ts';
import { FakeSource } from '../follow/fake-source.ts';
import { Pending, pass, pipeline, type Scene, scene } from '../scene.ts';
import { catchUp, contentOf, SimReplica } from './sim-replica.ts';

const ROUNDS = Number(process.env['ROUNDS'] ?? 1);
const FAMILIES = 'string bitmap geo hash hyperloglog list set sorted-set stream'.split(' ');

interface Fed extends Scene {
  readonly replica: SimReplica;
  run(...commands: Command[]): unknown[];
  /** The replica has the leader's data, and the nodes have one feed. */
  check(t: Pick<typeof import('tap').default, 'same'>, what?: string): void;
}

function fed(seed: number, options: string[] = []): Fed {
  const made = scene(seed, options);
  const { cluster, followers, direct } = made;
  const replica = new SimReplica(
    cluster,
    followers.map(({ address }) => address),
  );
  catchUp(cluster, replica);
  const check: Fed['check'] = (t, what) => {
    const content = contentOf(catchUp(cluster, replica));
    t.same(contentOf(replica.keyspace), content, what);
    cluster.converge();
    const [first, ...others] = cluster.nodes.map(
      (node) => node.server?.node.replica?.keyspace.feed,
    );
    t.same(others, [first, first]);
  };
  return { ...made, replica, check, run: (...commands) => pipeline(cluster, direct, ...commands) };
}

for (let seed = SEED; seed < SEED + ROUNDS; seed++) {
  t.test(
    `random commands of every family, in scripts and transactions too (${seed})`,
    async (t) => {
      const { cluster, replica, run, check } = fed(seed, ['--stream-node-max-entries', '4']);
      for (const [i, family] of FAMILIES.entries()) {
        const commands = randomSequence(new Prng(seed, i), { families: [family], steps: 100 });
        for (let at = 0; at < commands.length && t.passing(); at += 25) {
          const some = commands.slice(at, at + 25);
          run(...some);
          pass(cluster, 3);
          const content = contentOf(catchUp(cluster, replica));
          if (
            JSON.stringify(sorted(content)) !== JSON.stringify(sorted(contentOf(replica.keyspace)))
          )
            t.same(contentOf(replica.keyspace), content, JSON.stringify(some));
        }
        run(['DISCARD'], ['FLUSHALL']);
        check(t, family);
      }
      t.same(replica.syncs, { full: 1, partial: 0 });
    },
  );
}

function sorted(content: Record<string, string>): unknown {
  return Object.entries(content).sort();
}

t.test('commands that have waited send what they took', async (t) => {
  const { cluster, leader, run, check } = fed(SEED);
  run(['XGROUP', 'CREATE', 's', 'g', '$', 'MKSTREAM']);
  const waits = [
    ['BLPOP', 'none', 'l', '0'],
    ['BLMOVE', 'l', 'm', 'RIGHT', 'LEFT', '0'],
    ['BRPOP', 'm', '0'],
    ['BLMPOP', '0', '2', 'none', 'l', 'LEFT', 'COUNT', '2'],
    ['BZPOPMAX', 'z', '0'],
    ['BZMPOP', '0', '1', 'z', 'MIN', 'COUNT', '2'],
    ['XREADGROUP', 'GROUP', 'g', 'c', 'BLOCK', '0', 'STREAMS', 's', '>'],
  ].map((words) => new Pending(cluster.client([leader.address]), ...words));
  pass(cluster, 100);
  run(['RPUSH', 'l', ...'abcdef'], ['ZADD', 'z', ...'1a2b3c4d'], ['XADD', 's', '*', 'f', 'v']);
  cluster.until('all are served', () => waits.every(({ outcome }) => outcome !== null));
  t.same(run(['LRANGE', 'l', '0', '-1'], ['ZCARD', 'z']), [['d', 'e'], 1]);
  check(t);
});

t.test('writes that meet keys and fields which are gone but not deleted yet', async (t) => {
  const { cluster, run, check, replica } = fed(SEED);
  const fields = Array.from({ length: 4000 }, (_, i) => `f${i}`);
  const last = ['FIELDS', '3', 'n', 'x', 'y'];
  run(
    ['DEBUG', 'SET-ACTIVE-EXPIRE', '0'],
    ['HSET', 'many', ...fields.flatMap((field) => [field, '1'])],
    ['HPEXPIRE', 'many', '500', 'FIELDS', '4000', ...fields],
    ...['h', 'emptied'].flatMap((key) => [
      ['HSET', key, 'n', '5', 'x', 'old', 'y', 'old', 'stays', '1'],
      ['HPEXPIRE', key, '600', ...last],
    ]),
    ...['SADD set a', 'ZADD z 1 a', 'SET text 7', 'PFADD hll a'].flatMap((text) => [
      text.split(' '),
      ['PEXPIRE', text.split(' ')[1] as string, '600'],
    ]),
  );
  pass(cluster, 1000);
  const writes = `MULTI; HINCRBY h n 1; HSETNX h x new; HDEL emptied stays; COPY h copied
    SUNIONSTORE u set none; ZUNIONSTORE zu 2 z set; COPY text t2; BITOP OR bits text none
    PFMERGE merged hll; INCR text; EXEC; DEBUG SET-ACTIVE-EXPIRE 1`;
  run(...writes.split(/\s*[;\n]\s*/).map((text) => text.split(' ')));
  t.same(run(['HMGET', 'h', 'n', 'x', 'y'], ['GET', 'text']), [['1', 'new', null], '1']);
  check(t);
  t.ok(replica.commands.some(([name, key]) => name === 'HDEL' && key === 'many'));
});

t.test('evictions, libraries, and a transaction that is rolled back', async (t) => {
  const { cluster, run, check, replica } = fed(SEED);
  run(...everyType(300));
  const [payload] = pipeline(cluster, cluster.client(), ['FUNCTION', 'DUMP']);
  const other = LIBRARY.replace('lib', 'other').replace('one', 'two');
  run(['FUNCTION', 'LOAD', other], ['FUNCTION', 'LOAD', 'REPLACE', `${LIBRARY} `]);
  check(t, 'libraries');
  run(['FUNCTION', 'RESTORE', payload as string, 'FLUSH']);
  check(t, 'restored');
  const tooMuch = Array.from({ length: 40 }, (_, i) => ['SETRANGE', `big${i}`, '400000000', 'x']);
  const replies = run(['MULTI'], ['DEL', 'list'], ['FUNCTION', 'FLUSH'], ...tooMuch, ['EXEC']);
  t.equal(replies.at(-1), 'EXECABORT');
  check(t, 'rolled back');
  run(['DEBUG', 'POPULATE', '2000', 'key', '1000']);
  run(['CONFIG', 'SET', 'maxmemory-policy', 'allkeys-random', 'maxmemory', '1500000']);
  run(['SET', 'one', 'more']);
  pass(cluster, 1000);
  check(t, 'evicted');
  t.ok(replica.keyspace.size < 2000 && replica.keyspace.size > 0);
  t.same(replica.syncs, { full: 1, partial: 0 });
});

t.test('a cluster that follows a Redis passes its commands on', async (t) => {
  const { cluster, run, check, replica } = fed(SEED);
  run(['SET', 'old', 'data']);
  const source = new FakeSource(cluster.simulation);
  run(['REPLICAOF', source.host, '6379']);
  cluster.until('the replica has the new dataset', () => replica.syncs.full === 2);
  source.write(...everyType(20), ['SET', 'late', '1', 'PXAT', '1'], ['INCR', 'late']);
  cluster.until('all has arrived', () => source.acknowledged === source.offset);
  check(t);
  t.ok(replica.commands.some(([name]) => name === 'INCR'));
  run(['REPLICAOF', 'NO', 'ONE', 'FORCE']);
  check(t);
  t.equal(replica.syncs.full, 2);
});
