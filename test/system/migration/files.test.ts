/** Data moves between real servers and balsa through files, as docs/migrating.md has it. */
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import path from 'node:path';
import t, { type Test } from 'tap';
import { Dataset, everyType, FAR, imported } from '../../redis-files/fixture.ts';
import { admin, folderOf } from '../../support/admin-fixture.ts';
import { eventually, RealCluster, temporaryFolder } from '../../support/real-cluster.ts';
import { run } from '../../support/redis-tools.ts';
import { PEERS, type Peer, REDIS_7, REWRITTEN, RedisProcess } from './redis-process.ts';

const EQUAL = { status: 0, out: /^\d+ keys? compared, no difference/ };

let cluster: RealCluster;
t.before(async () => {
  cluster = await RealCluster.start(1);
});
t.teardown(() => cluster.stop());

const leader = async (): Promise<string> => `127.0.0.1:${(await cluster.leader()).port}`;

async function started(
  t: Test,
  ...setup: Parameters<typeof RedisProcess.start>
): Promise<RedisProcess> {
  const redis = await RedisProcess.start(...setup);
  t.teardown(() => redis.stop());
  return redis;
}

/** Has the peer load the file that `write` makes, and compares it with the cluster. */
async function loadsEqual(
  t: Test,
  peer: Peer,
  write: (file: string) => Promise<unknown>,
): Promise<void> {
  const dir = temporaryFolder('redis');
  await write(path.join(dir, 'dump.rdb'));
  const redis = await started(t, peer, ['--sanitize-dump-payload', 'yes'], dir);
  t.match(await admin(['compare', await leader(), redis.address]), EQUAL);
}

for (const peer of PEERS) {
  t.test(`${peer.name}: its files come in, and it loads ours`, { skip: peer.skip }, async (t) => {
    const isLarge = peer === REDIS_7;
    const redis = await started(t, peer, ['--appendonly', 'yes', '--appendfsync', 'no']);
    await redis.run([
      ...everyType(1100, isLarge ? 260 : 8),
      ['SETRANGE', 'huge', isLarge ? '5000000' : '500', 'end'],
      ['BGREWRITEAOF'],
    ]);
    await eventually(
      'the rewrite ends',
      async () =>
        /aof_rewrite_in_progress:0/.test((await redis.run([['INFO']])).join()) || undefined,
    );
    const timed = ['HPEXPIREAT', 'hash', FAR, 'FIELDS', '2', 'f1', 'f1000'];
    await redis.run([...REWRITTEN, ...(peer.fieldTtls === null ? [] : [timed]), ['SAVE']]);
    const address = await leader();
    for (const name of ['appendonlydir', 'dump.rdb']) {
      const ran = await admin(['import', '--to', address, '--replace', path.join(redis.dir, name)]);
      t.match(ran, { status: 0, out: /: 18 keys loaded, 1 function library/, error: /^$/ });
      t.match(await admin(['compare', redis.address, address]), EQUAL);
    }
    const form = ['--field-ttls', peer.fieldTtls ?? 'redis'];
    await loadsEqual(t, peer, async (file) => {
      t.match(await admin(['export', '--from', await leader(), ...form, file]), { status: 0 });
    });
    if (peer.fieldTtls === 'valkey') return;
    const client = peer.program().replace(/-server$/, '-cli');
    await loadsEqual(t, peer, async (file) => {
      t.match(await run(client, ['-p', `${(await cluster.leader()).port}`, '--rdb', file]), {
        code: 0,
      });
    });
  });
}

t.test('a file is refused before anything changes', async (t) => {
  const file = path.join(folderOf(t), 'dump.rdb');
  const node = await cluster.leader();
  const importing = async (bytes: Buffer, ...more: string[]): Promise<string> => {
    writeFileSync(file, bytes);
    const { status, error } = await admin(['import', '--to', await leader(), ...more, file]);
    return `${status} ${error}`;
  };
  const good = new Dataset(everyType(1100, 260)).rdb();
  await node.call('SET', 'precious', 'yes');
  t.match(await importing(good), /^1 .*the cluster has \d+ keys? .*--replace/);
  t.match(
    await importing(good.subarray(0, -3), '--replace'),
    /^1 .*offset \d+.*The cluster is unchanged/,
  );
  t.match(await importing(Buffer.alloc(0), '--replace'), /^1 .* is empty/);
  await node.call('CONFIG', 'SET', 'maxmemory', '1mb');
  t.match(
    await importing(good, '--replace'),
    /^1 .*maxmemory is 1048576. The cluster is unchanged/,
  );
  await node.call('CONFIG', 'SET', 'maxmemory', '0');
  t.equal(await node.call('GET', 'precious'), 'yes');
  t.match(await admin(['import', '--to', await leader(), '--abort']), {
    out: /No import is under way/,
  });
});

t.test('an empty cluster that has loaded a part of a bad file is empty again', async (t) => {
  const file = path.join(folderOf(t), 'dump.rdb');
  const node = await cluster.leader();
  const importing = async (bytes: Buffer): Promise<string> => {
    writeFileSync(file, bytes);
    const { status, error } = await admin(['import', '--to', await leader(), file]);
    return `${status} ${await node.say('DBSIZE')} ${error}`;
  };
  await node.call('FLUSHALL');
  await node.call('FUNCTION', 'FLUSH');
  const good = new Dataset(everyType(1100, 260)).rdb();
  const damaged = Buffer.concat([good.subarray(0, -8), Buffer.from('checksum')]);
  t.match(await importing(damaged), /^1 0 .*checksum does not match. The cluster is unchanged/);
  await node.call('CONFIG', 'SET', 'maxmemory', '1mb');
  t.match(await importing(good), /^1 0 .*maxmemory is 1048576. The cluster is unchanged/);
  await node.call('CONFIG', 'SET', 'maxmemory', '0');
  // It ends like an RDB file.
  const command = Buffer.from('*3\r\n$3\r\nSET\r\n$4\r\nlast\r\n$7\r\n\xff123456\r\n', 'latin1');
  t.equal(await importing(Buffer.concat([good, command])), '0 12 ');
  t.equal(await node.call('STRLEN', 'last'), 7);
});

t.test('compare finds each kind of difference', { skip: REDIS_7.skip }, async (t) => {
  const redis = await started(t, REDIS_7);
  await redis.run([...everyType(1500), ['SAVE']]);
  await admin(['import', '--to', await leader(), '--replace', path.join(redis.dir, 'dump.rdb')]);
  await redis.run([
    ...[
      ['SETRANGE', 'long', '11999', '!'],
      ['LSET', 'list', '1200', 'x'],
      ['DEL', 'text'],
    ],
    ...[
      ['SPOP', 'set'],
      ['SADD', 'set', 'new'],
      ['ZINCRBY', 'zset', '0.01', '1400'.padStart(8, 'a')],
    ],
    ...[
      ['HSET', 'hash', 'f1400', 'x'],
      ['XACK', 'stream', 'group', '3-1'],
      ['PERSIST', 'timed'],
    ],
    ...[
      ['SET', 'numbers', '1'],
      ['XADD', 'no entries', '1-1', 'f', 'v'],
      ['FUNCTION', 'FLUSH'],
    ],
    ...[
      ['SELECT', '5'],
      ['SET', 'extra', '1'],
    ],
  ]);
  const { status, out } = await admin(['compare', redis.address, await leader()]);
  t.equal(status, 1);
  for (const line of [
    ...['"long": the strings differ', '"list": another element at position 1200'],
    ...[`"text": missing on ${redis.address}`, '"set": the member "new" is missing'],
    ...['"zset": another member or score at position 1401', '"hash": the field "f1400" differs'],
    ...[
      '"stream": group "group": the pending entries differ',
      `"timed": expiry times none and ${FAR}`,
    ],
    ...['"numbers": a string and a set', '"no entries": the entries differ from 1-1 on'],
    ...['db 5, key "extra": missing', 'function library "lib": missing', '12 differences'],
  ]) {
    t.match(out, line);
  }
});

t.test('SYNC gives a length to a client that needs one, and nothing to a replica', async (t) => {
  const node = await cluster.leader();
  await node.call('SET', 'synced', 'yes');
  const socket = connect(node.port, '127.0.0.1');
  socket.write('SYNC\r\n');
  const bytes = Buffer.concat(await socket.toArray());
  const start = bytes.indexOf('\n') + 1;
  t.equal(bytes.latin1Slice(0, start), `$${bytes.length - start}\r\n`);
  t.equal(imported(bytes.subarray(start)).data.call('GET', 'synced'), 'yes');
  const client = await node.client();
  await client.call('REPLCONF', 'listening-port', '6380');
  t.match(await client.call('SYNC'), { text: /does not feed Redis replicas/ });
  client.close();
});

t.test('a new node starts with the dump.rdb in its folder', { skip: REDIS_7.skip }, async (t) => {
  const redis = await started(t, REDIS_7);
  await redis.run([...everyType(20), ['SAVE']]);
  const single = await RealCluster.unformed(1);
  t.teardown(() => single.stop());
  const [node] = single.nodes;
  copyFileSync(path.join(redis.dir, 'dump.rdb'), path.join(node?.dir ?? '', 'dump.rdb'));
  await node?.call('RAFT.CLUSTER', 'INIT');
  await eventually(
    'it is loaded',
    async () => (await node?.info('persistence'))?.['loading'] === '0' || undefined,
  );
  t.match(await admin(['compare', redis.address, `127.0.0.1:${node?.port}`]), EQUAL);
  t.ok(
    readFileSync(path.join(node?.dir ?? '', 'dump.rdb')).equals(
      readFileSync(path.join(redis.dir, 'dump.rdb')),
    ),
  );
});
